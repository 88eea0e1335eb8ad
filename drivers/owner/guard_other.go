//go:build !unix

package owner

import "syscall"

func ofItsOwn() *syscall.SysProcAttr { return nil }
