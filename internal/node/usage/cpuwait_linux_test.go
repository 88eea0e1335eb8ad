package usage

import (
	"os"
	"os/exec"
	"runtime"
	"testing"
	"time"
)

// More busy loops than processors must wait. Their idle parent counts them, and a sleeper that
// stands beside them does not wait.
func TestOnlyWhoWantsAProcessorWaitsForOne(t *testing.T) {
	if _, err := os.Stat("/proc/self/schedstat"); err != nil {
		t.Skip("this kernel does not tell how long threads wait")
	}
	start := func(script string) int {
		cmd := exec.CommandContext(t.Context(), "sh", "-c", script)
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = cmd.Wait() }) // the context has killed it
		return cmd.Process.Pid
	}
	sleeper := start("exec sleep 60")
	for range min(runtime.NumCPU()+2, maxFamily-1) {
		start("while :; do :; done")
	}
	var idle, busy CPUWait
	if idle.Percent(sleeper) != nil || busy.Percent(os.Getpid()) != nil {
		t.Error("the first call has nothing to compare with")
	}
	for range 100 {
		time.Sleep(50 * time.Millisecond)
		own, loops := idle.Percent(sleeper), busy.Percent(os.Getpid())
		if own != nil && *own == 0 && loops != nil && (*loops >= 100 || runtime.NumCPU()+2 >= maxFamily) {
			return
		}
	}
	t.Error("the sleeper always waited, or the loops never did")
}
