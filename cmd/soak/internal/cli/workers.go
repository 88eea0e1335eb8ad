package cli

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"syscall"

	"github.com/spf13/cobra"

	"soak/campaign"
	"soak/campaign/child"
)

// simWorkerCommand simulates what it is told on its standard input.
func simWorkerCommand(e *env) *cobra.Command {
	return e.inner("sim-worker", func(_ []string, stdin io.Reader, stdout, stderr io.Writer) int {
		runtime.MemProfileRate = 0 // only a broker serves that profile
		if err := campaign.Serve(stdin, stdout); err != nil {
			fmt.Fprintf(stderr, "error: simulating: %v\n", err)
			return exitHarness
		}
		return exitHolds
	})
}

// newPool makes n worker processes of this program. A terminal's Ctrl-C is not theirs: they end
// when their input does.
func (e *env) newPool(n int) *campaign.Pool {
	return campaign.NewPool(n, func() *exec.Cmd {
		cmd := exec.Command(self(), "sim-worker")
		// A simulation has one goroutine. A second processor only makes the collector dearer.
		cmd.Env = append(os.Environ(), "GOMAXPROCS=1", "GOGC="+strconv.Itoa(simGC), "GOMEMLIMIT=220MiB")
		cmd.Stderr = e.stderr
		ownGroup(cmd)
		return cmd
	})
}

// childRuns makes runs in processes of this program, with their folders in out. Signals must be
// taken already.
func (e *env) childRuns(out string) child.Runner {
	return child.Runner{Program: self(), Out: out, Signal: e.stop.signal}
}

// self is this program's file, or the name that it was called by where the system does not tell.
func self() string {
	path, err := os.Executable()
	if err != nil {
		return os.Args[0]
	}
	return path
}

// ownGroup keeps a terminal's signals from a worker.
func ownGroup(cmd *exec.Cmd) { cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} }

// ownSession makes a process outlive this one and its terminal.
func ownSession(cmd *exec.Cmd) { cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} }
