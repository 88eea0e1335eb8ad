package results

import (
	"errors"
	"syscall"

	"soak/internal/text/hinted"
)

// Problem is an error with what to do about it. Msg says what is wrong, Hint what to do ("" if
// nothing is known to help), and Err is the cause, if there is one.
type Problem = hinted.Problem

// DiskFull reports whether err says that the disk, or the user's quota on it, is full.
func DiskFull(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}
