//go:build !unix

package guard

import "syscall"

func ofItsOwn() *syscall.SysProcAttr { return nil }
