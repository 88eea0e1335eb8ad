package process

import (
	"context"
	"debug/buildinfo"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

var errNoThreadDump = errors.New("only programs in Go or Java print their threads")

// quit sends SIGQUIT to those processes of a node that print their threads for it. Any other
// program could write a core file.
func quit(cmd *exec.Cmd) error {
	err := errNoThreadDump
	for pid, program := range programsInGroup(cmd) {
		if dumpsThreads(program) && syscall.Kill(pid, syscall.SIGQUIT) == nil {
			err = nil
		}
	}
	return err
}

// allJavaThreads asks the node's JVM for all its threads, with the jcmd of that JVM's own JDK. It
// returns nil if that fails, as in a JRE.
func allJavaThreads(ctx context.Context, cmd *exec.Cmd) []byte {
	dir, err := os.MkdirTemp("", "soak-threads-")
	if err != nil {
		return nil
	}
	defer os.RemoveAll(dir)
	file := filepath.Join(dir, "dump")
	for pid, program := range programsInGroup(cmd) {
		java, err := filepath.EvalSymlinks(program)
		if err != nil || !isJava(java) {
			continue
		}
		jcmd := filepath.Join(filepath.Dir(java), "jcmd")
		// The file shows whether it has worked. The quotes keep a path with spaces in one piece.
		_ = exec.CommandContext(ctx, jcmd, strconv.Itoa(pid), "Thread.dump_to_file", `"`+file+`"`).Run()
		if dump, err := os.ReadFile(file); err == nil {
			return dump
		}
	}
	return nil
}

// programsInGroup maps the process ids of a node to their files. Without /proc, it knows only the
// process that the driver has started.
func programsInGroup(cmd *exec.Cmd) map[int]string {
	programs := map[int]string{cmd.Process.Pid: cmd.Path}
	links, _ := filepath.Glob("/proc/[0-9]*/exe") // the pattern is well-formed
	for _, link := range links {
		pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(link)))
		if group, err := unix.Getpgid(pid); err == nil && group == cmd.Process.Pid {
			programs[pid] = link
		}
	}
	return programs
}

func dumpsThreads(program string) bool {
	target, _ := os.Readlink(program) // it may be no link
	if isJava(program) || isJava(target) {
		return true
	}
	_, err := buildinfo.ReadFile(program)
	return err == nil
}
