//go:build !linux || !(amd64 || arm64)

package nodedisk

import (
	"errors"
	"os"
)

var errNoWatch = errors.New("seeing a server's syncs needs Linux on amd64 or arm64; --driver docker has that")

// Watch fails on this system.
func Watch(string) error { return errNoWatch }

// WatchCalls fails on this system.
func WatchCalls(string) (*Orders, error) {
	o := newOrders()
	o.broken = errNoWatch.Error()
	return o, errNoWatch
}

// WatchWithUndo fails on this system.
func WatchWithUndo(dir, _ string) (*Orders, error) { return WatchCalls(dir) }

// CanListen says that this system has no watch.
func CanListen() error { return errNoWatch }

func watchContainer(dir string, _ bool, _ string) (*Orders, error) { return WatchCalls(dir) }

func (Job) undo() (Loss, error) { return Loss{}, errNoWatch }

// MarkAllSynced fails on this system.
func MarkAllSynced(string) error { return errNoWatch }

func watched(string) error                 { return errNoWatch }
func markSynced(string) error              { return errNoWatch }
func syncedLength(*os.File) (int64, error) { return 0, errNoWatch }

func writtenLength(_ *os.File, size int64) int64 { return size }

func onMainThread() bool { return false }
