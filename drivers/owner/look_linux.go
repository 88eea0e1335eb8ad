package owner

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"syscall"

	"github.com/prometheus/procfs"
)

// look reads a process's start time and state from proc(5). Start times count from the machine's boot, so the boot's
// id is part of it.
func look(pid int) (start string, state State, err error) {
	var stat procfs.ProcStat
	process, err := procfs.NewProc(pid)
	if err == nil {
		stat, err = process.Stat()
	}
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ESRCH) {
		return "", Other, errGone
	}
	if err != nil {
		return "", Other, err
	}
	boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return "", Other, err
	}
	switch stat.State {
	case "T":
		state = Stopped
	case "Z", "X":
		state = Zombie
	}
	return fmt.Sprintf("%d@%s", stat.Starttime, strings.TrimSpace(string(boot))), state, nil
}
