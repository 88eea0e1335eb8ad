package report

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"soak/history"
)

// The lines are Kafka's. Its controller n4 is no broker, and its clock shows the local time.
func TestPlainLogsAreToldInAnyTimeZone(t *testing.T) {
	for _, zone := range []time.Duration{0, -8 * time.Hour, 345 * time.Minute} {
		in := lose(t)
		in.Run.Server = &history.Server{Software: "Kafka"}
		line := func(at int64, text string) string {
			return fmt.Sprintf("[%s] %s (kafka.cluster.Partition)\n", time.Unix(0, base+at*second).UTC().Add(zone).Format("2006-01-02 15:04:05,000"), text)
		}
		log := "Formatting\n" + line(3, "INFO Loaded orders-0") + line(20, "WARN <b>slow</b>") + line(21, "INFO Truncating partition old-orders-0") +
			line(22, "INFO Truncating partition orders-01") + line(33, "INFO [UnifiedLog partition=orders-0, dir=/d] Truncating to offset 100")
		if err := os.MkdirAll(filepath.Join(in.Dir, "logs"), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(in.Dir, "logs", "n4.log"), []byte(log), 0o644); err != nil {
			t.Fatal(err)
		}
		want := []Moment{{At: "20.000 s", Text: "n4 WARN <b>slow</b>"}, {At: "33.000 s", Text: "n4 INFO [UnifiedLog partition=orders-0, dir=/d] Truncating to offset 100"}}
		if got := Explain(in).Log; !slices.Equal(got, want) {
			t.Errorf("zone %s: got %v, want %v", zone, got, want)
		}
		if !strings.Contains(draw(t, in), "WARN &lt;b&gt;slow") {
			t.Error("the page does not show the line as text")
		}
	}
}

func TestExplainShowsTheRareLineAmongRoutineWarnings(t *testing.T) {
	in := lose(t)
	in.Run.Server = &history.Server{Software: "Tektite"}
	line := func(at int64, text string) string {
		return time.Unix(0, base+at).UTC().Format("2006-01-02 15:04:05.000") + "\tWARN\t" + text + "\n"
	}
	log := line(12*second, "unknown topic 7 in a write")
	for i := range int64(30) {
		log += line(20*second+i*1e6, fmt.Sprintf("retry %d of orders-0", i))
	}
	if err := os.MkdirAll(filepath.Join(in.Dir, "logs"), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(in.Dir, "logs", "n1.log"), []byte(log), 0o644); err != nil {
		t.Fatal(err)
	}
	got := Explain(in).Log
	if len(got) != 2 || got[0].Text != "n1 WARN unknown topic 7 in a write" || !strings.HasSuffix(got[1].Text, "of orders-0 (and 29 like it)") {
		t.Errorf("got %+v", got)
	}
}
