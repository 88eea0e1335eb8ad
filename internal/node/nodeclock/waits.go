package nodeclock

import (
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"time"
)

// Some builds of the library end a timed wait on the monotonic clock at once, so a JVM spins. Soak
// has no C code that could load the library, so a program of the machine times such a wait.

// wantedWait is the wait in the programs below.
const wantedWait = 200 * time.Millisecond

// waitInPython and waitInJava call pthread_cond_timedwait, and print the nanoseconds that it took.
const (
	waitInPython = `
import ctypes as c, time
libc = c.CDLL(None)
attr, cond, mutex = (c.create_string_buffer(128) for _ in range(3))
libc.pthread_condattr_init(attr)
libc.pthread_condattr_setclock(attr, time.CLOCK_MONOTONIC)
libc.pthread_cond_init(cond, attr)
libc.pthread_mutex_lock(mutex)
begin = time.monotonic_ns()
libc.pthread_cond_timedwait(cond, mutex, (c.c_long * 2)(*divmod(begin + 200000000, 10**9)))
print(time.monotonic_ns() - begin)
`
	waitInJava = `
class Wait {
	public static void main(String[] args) {
		long begin = System.nanoTime();
		java.util.concurrent.locks.LockSupport.parkNanos(200000000L);
		System.out.println(System.nanoTime() - begin);
	}
}
`
)

// WaitCommand times a wait wherever Python is. JudgeWait reads what it prints.
func WaitCommand() []string { return []string{"python3", "-I", "-c", waitInPython} }

// JudgeWait says why the library must not be loaded on an architecture, nil if it may. Without a
// timed wait, only amd64 passes: there the library's variables are known to keep waits whole.
func JudgeWait(printed []byte, arch string) error {
	nanoseconds, err := strconv.ParseInt(strings.TrimSpace(string(printed)), 10, 64)
	took := time.Duration(nanoseconds)
	switch {
	case err != nil && arch != "amd64":
		return fmt.Errorf("%s breaks timed waits on %s, and there is no python3 to check this build", Package, arch)
	case err == nil && took < wantedWait*9/10:
		return fmt.Errorf("%s breaks timed waits: one of %v ended after %v", Package, wantedWait, took.Round(time.Millisecond))
	}
	return nil
}

// checkedWaits has the result of checkWaits for each library, as a check starts a program.
var checkedWaits sync.Map

// CheckWaits times a wait under a library of this machine, and judges it.
func CheckWaits(library string) error {
	once := sync.OnceValue(func() error { return checkWaits(library, nil) })
	stored, _ := checkedWaits.LoadOrStore(library, once)
	check, _ := stored.(func() error)
	return check()
}

// checkWaits lets more variables replace those of Env.
func checkWaits(library string, more map[string]string) error {
	dir, err := os.MkdirTemp("", "soak-clock-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	offset, source := filepath.Join(dir, "offset"), filepath.Join(dir, "Wait.java")
	if err := Write(offset, 0); err != nil {
		return err
	}
	if err := os.WriteFile(source, []byte(waitInJava), 0o600); err != nil {
		return err
	}
	env := Env(library, offset, "")
	maps.Copy(env, more)
	printed, err := runWith(env, WaitCommand())
	if err != nil {
		printed, _ = runWith(env, []string{"java", source}) // JudgeWait knows what no output means
	}
	return JudgeWait(printed, runtime.GOARCH)
}

func runWith(env map[string]string, words []string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, words[0], words[1:]...)
	cmd.Env = os.Environ()
	for name, value := range env {
		cmd.Env = append(cmd.Env, name+"="+value)
	}
	printed, err := cmd.Output()
	if cmd.Process != nil {
		CleanAfter(cmd.Process.Pid)
	}
	return printed, err
}
