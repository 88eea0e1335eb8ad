package usage

import (
	"fmt"
	"os"
	"strings"
	"syscall"
)

// FileLimit is the limit of open files of this process, which Go has raised as far as it may; 0 if
// it is not known.
func FileLimit() int64 {
	var l syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &l) != nil {
		return 0
	}
	return int64(min(l.Cur, 1<<62))
}

// FileLimits are the limits of open files of a process. They are 0 without Linux's /proc.
func FileLimits(pid int) (soft, hard int64) {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/limits", pid))
	_, numbers, _ := strings.Cut(string(text), "Max open files")
	_, _ = fmt.Sscan(numbers, &soft, &hard)
	return soft, hard
}

// Number is what a file such as /proc/sys/vm/max_map_count holds; 0 if it cannot be read.
func Number(file string) (n int64) {
	text, _ := os.ReadFile(file)
	_, _ = fmt.Sscan(string(text), &n)
	return n
}
