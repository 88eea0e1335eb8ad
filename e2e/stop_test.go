package e2e

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"soak/history"
	"soak/internal/testkit/longtest"
)

// busyClients have requests open at any moment. The duration ends with the fault, so that
// there is something to heal and to recover from.
const busyClients = `name: stopped
election_interval: 1s
session_timeout: 3s
intervals: 10
duration: 12s
steady: 4
topics: [{name: orders, partitions: 3}]
workloads:
  produce: {rate: 100, idempotent: true}
  metadata: {rate: 5}
  consume: {readers: 1}
  groups: {flavours: [cooperative], members: 2}
  transactions: {producers: 2, partitions: 3, pause: 100ms}
faults:
  - {kind: kill, target: raft-leader, at: 4, for: 8s}
`

func TestLongARunThatIsStoppedInAnyPhaseAccusesNobody(t *testing.T) {
	longtest.Mark(t)
	t.Parallel()
	file := filepath.Join(t.TempDir(), "stopped.yaml")
	if err := os.WriteFile(file, []byte(busyClients), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, phase := range []string{"start", "steady", "faults", "heal", "recover", "drain"} {
		t.Run(phase, func(t *testing.T) {
			b := startRun(t, os.Environ(), file, "--driver", "process", "--seed", "1")
			described, _ := filepath.Glob(filepath.Join(b.out, "*"+b.id, "run.json"))
			dir := filepath.Dir(described[0])
			eventually(t, patience, "the phase "+phase, func() bool {
				run, err := history.ReadRun(dir)
				return err == nil && run.Phase(phase).Name != "" && (phase != "steady" || transacts(dir))
			})
			_ = b.cmd.Process.Signal(syscall.SIGTERM) // an error means that it has ended
			_ = b.cmd.Wait()
			// The last phases are short, so the run may end by itself first.
			if code := b.cmd.ProcessState.ExitCode(); code == 1 || code == 2 || code == 4 {
				summary, _ := os.ReadFile(filepath.Join(dir, "summary.md"))
				t.Errorf("exit code %d, want 143\n%s", code, summary)
			}
		})
	}
}

// transacts reports whether a run has recorded a transaction.
func transacts(dir string) (found bool) {
	_, _ = history.ReadFolder(dir, history.Handler{Operation: func(op *history.Operation) error { // it is being written
		_, is := op.Payload().(*history.TransactionOp)
		found = found || is
		return nil
	}})
	return found
}
