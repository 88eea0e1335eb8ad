//go:build !linux

package cluster

import (
	"errors"
	"syscall"
)

// Missing refuses other systems before any of these is called.

func keeperAttributes() *syscall.SysProcAttr { return nil }
func nodeAttributes() *syscall.SysProcAttr   { return nil }
func furnish(folder) error                   { return errors.ErrUnsupported }
