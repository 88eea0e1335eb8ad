package groups

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"soak/history"
)

var (
	p0   = history.TopicPartition{Topic: "orders", Partition: 0}
	p1   = history.TopicPartition{Topic: "orders", Partition: 1}
	both = []history.TopicPartition{p0, p1}
)

// polled is the tenure of a poll during which nothing happens.
func polled(t *tenures, p history.TopicPartition) int64 { return t.of(p, t.mark()) }

func wantRising(t *testing.T, tenures ...int64) {
	t.Helper()
	if !slices.IsSorted(tenures) || len(slices.Compact(slices.Clone(tenures))) != len(tenures) {
		t.Errorf("the tenures %v do not rise", tenures)
	}
}

func TestAPartitionThatIsKeptKeepsItsTenure(t *testing.T) {
	ts := newTenures()
	ts.give(both)
	kept, moved := polled(ts, p0), polled(ts, p1)
	mark := ts.mark()
	ts.take(both[1:])
	ts.give(both[1:])
	if got := ts.of(p0, mark); got != kept || !ts.holds(p0, kept) {
		t.Errorf("the kept partition went from tenure %d to %d", kept, got)
	}
	again := polled(ts, p1)
	wantRising(t, moved, again)
	if ts.holds(p1, moved) || !ts.holds(p1, again) {
		t.Error("only the new tenure may be committed")
	}
}

func TestAPollThatOverlapsAnAssignmentHasATenureOfItsOwn(t *testing.T) {
	ts := newTenures()
	ts.give(both)
	before, mark := polled(ts, p0), ts.mark()
	ts.give(both)
	overlapping := ts.of(p0, mark)
	after := polled(ts, p0)
	wantRising(t, before, overlapping, after)
	if polled(ts, p0) != after {
		t.Error("the tenure goes on changing")
	}
	if !ts.holds(p0, overlapping) {
		t.Error("the records may be the partition's last, and must be committed")
	}
}

func TestTheReadersQueueIsNotTakenForTheNewGeneration(t *testing.T) {
	ts := newTenures()
	log := generations{ts, both}
	log.Printf(logSynced)
	log.Printf(logSubscribed)
	old := polled(ts, p0)
	log.Printf("initializing kafka reader for partition %d of %s starting at offset %d")
	log.Printf(logEnded)
	if queued := polled(ts, p0); queued != old || ts.holds(p0, queued) {
		t.Errorf("a queued record has tenure %d, want %d and no commit", queued, old)
	}
	log.Printf(logSynced)
	log.Printf(logNoOffsets)
	log.Printf(logSynced)
	perhapsOld, perhapsNew := polled(ts, p0), polled(ts, p0)
	log.Printf(logSubscribed)
	fresh := polled(ts, p0)
	wantRising(t, old, perhapsOld, perhapsNew, fresh)
	if polled(ts, p0) != fresh || !ts.holds(p0, fresh) {
		t.Error("the new generation has no lasting tenure")
	}
}

// A release of kafka-go that words its log otherwise would make members seem to read backwards.
func TestKafkaGoLogsWhatTenuresRestOn(t *testing.T) {
	dir, err := exec.Command("go", "list", "-m", "-f", "{{.Dir}}", "github.com/segmentio/kafka-go").Output()
	if err != nil {
		t.Fatal(err)
	}
	var source string
	for _, file := range []string{"reader.go", "consumergroup.go"} {
		text, err := os.ReadFile(filepath.Join(strings.TrimSpace(string(dir)), file))
		if err != nil {
			t.Fatal(err)
		}
		source += string(text)
	}
	for _, format := range []string{logSynced, logNoOffsets, logSubscribed, logEnded} {
		if n := strings.Count(source, "Printf("+strconv.Quote(format)); n != 1 {
			t.Errorf("kafka-go logs %q in %d places", format, n)
		}
	}
}
