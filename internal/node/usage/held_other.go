//go:build !linux

package usage

import (
	"errors"
	"iter"
	"time"
)

// Of needs Linux's /proc.
func Of(pid, clientPort int) (Held, error) { return Held{}, errors.ErrUnsupported }

// OfMany needs Linux's /proc.
func OfMany(int, int, time.Duration) (Held, error) { return Held{}, errors.ErrUnsupported }

// Become needs Linux's /proc.
func Become(pid int) error { return errors.ErrUnsupported }

// family needs Linux's /proc.
func family(int) []int { return nil }

// ofEachThread needs Linux's /proc.
func ofEachThread(int, string) iter.Seq2[string, string] { return func(func(string, string) bool) {} }
