package compare

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"soak/history"
	"soak/results/internal/serverlog"
	"soak/results/measure"
)

// logging is a run on a profile whose node wrote a log.
func logging(t *testing.T, memory int64, log string) *Run {
	r := shape{seed: 1, latency: time.Millisecond, memory: memory, noMemory: memory == 0, runner: 1 << 20, seconds: 60,
		change: func(r *history.Run) { r.Server = &history.Server{} }}.make(t, t.TempDir())
	os.MkdirAll(filepath.Join(r.Folder, "logs"), 0o755)
	if err := os.WriteFile(filepath.Join(r.Folder, "logs", "n1.log"), []byte(log), 0o644); err != nil {
		t.Fatal(err)
	}
	r.Log = serverlog.Read(r.Folder, r.Run)
	return r
}

func TestNewErrorsAreShownAndChangeNoOutcome(t *testing.T) {
	old := []*Run{logging(t, 1, "WARN slow 1\n"), logging(t, 1, "ERROR rare\n")}
	now := []*Run{logging(t, 1, "WARN slow 2\nERROR rare\nERROR <b>|lost 3\n"), logging(t, 1, "ERROR <b>|lost 4\nERROR <b>|lost 5\n")}
	r := Compare(old, now, Options{Threshold: 0.10})
	if l := r.JSON(0).Logs; len(l.New) != 1 || l.New[0].Example != "ERROR <b>|lost 3" || r.Outcome() != Fine {
		t.Errorf("%s; logs %+v", r.Sentence(), l)
	}
	if row := `| error | 3 | 2 of 2 | &lt;b>\|lost \* |`; !strings.Contains(string(r.Markdown()), row) {
		t.Errorf("no row %s in\n%s", row, r.Markdown())
	}
	old[0].Log, old[1].Log = nil, nil
	if l := Compare(old, now, Options{}).Logs; l.Compared || len(l.New) > 0 {
		t.Errorf("against runs without logs: %+v", l)
	}
}

func TestMemoryOfAProfileIsNoRegression(t *testing.T) {
	for memory, want := range map[int64]Status{100 << 20: Shown, 0: Apart} { // 0: an older run
		r := Compare([]*Run{logging(t, memory, "")}, []*Run{logging(t, 500<<20, "")}, Options{Threshold: 0.10})
		for _, row := range r.Rows {
			if row.Measure.Name == measure.NodeMemoryMax && row.Status != want {
				t.Errorf("from %d bytes: %s, want %s; %s", memory, row.Status, want, r.Sentence())
			}
		}
	}
}
