package scenario

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"soak/chaos"
	"soak/servers"
)

func TestAScenarioForAServerFromOutside(t *testing.T) {
	quick, err := Load("quick")
	if err != nil {
		t.Fatal(err)
	}
	s, notes := quick.ForProfile(servers.Profile{Session: 3 * time.Second}, chaos.Capabilities{chaos.Kill: "", chaos.Pause: "", chaos.Stop: "", chaos.Partition: "not here"})
	if len(notes) != 2 || !strings.HasSuffix(notes[0], ": link-delay, partition") {
		t.Errorf("it notes %q", notes)
	}
	if len(s.Faults) != 7 || s.SessionTimeout != 3*time.Second || s.Workloads.Metadata != outsideMetadata || s.Workloads.Consume.StaleEpochs {
		t.Errorf("it is %+v", s)
	}
	for _, topic := range s.Topics {
		if topic.SegmentBytes > 0 && topic.SegmentBytes < leastSegment {
			t.Errorf("%s has segments of %d bytes", topic.Name, topic.SegmentBytes)
		}
	}
	if _, err := Parse("again.yaml", s.YAML()); err != nil {
		t.Errorf("its file is refused: %v", err)
	}
	if len(quick.Faults) != 11 || quick.Workloads.Metadata.Rate == 0 {
		t.Error("the scenario itself was changed")
	}
}

// A server's settings say how topics are made that do not say it themselves.
func TestTopicsByAServersDefaults(t *testing.T) {
	const text = "nodes: 4\ntopics: [{name: a}, {name: b, min_insync_replicas: 3}, {name: c, replication: 4}]"
	path := filepath.Join(t.TempDir(), "mine.yaml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	by := Defaults{MinISR: 1, Replication: 3}
	s, err := LoadBy(path, by)
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []struct{ copies, inSync int16 }{{3, 1}, {3, 3}, {4, 1}} {
		if got := s.Topics[i]; got.Replication != want.copies || got.MinInsyncReplicas != want.inSync {
			t.Errorf("%s has %d replicas, at least %d in sync; want %v", got.Name, got.Replication, got.MinInsyncReplicas, want)
		}
	}
	if c := s.Contract(); c.MinISR != 1 || c.Unclean {
		t.Errorf("it guarantees %+v", c)
	}
	// What was executed is done again, with the same settings or without them.
	if err := os.WriteFile(path, s.YAML(), 0o600); err != nil {
		t.Fatal(err)
	}
	if again, err := LoadBy(path, by); err != nil || again.Topics[0].Replication != 3 || again.Topics[2].Replication != 4 {
		t.Errorf("%+v, %v", again, err)
	}
	if again, err := Load(path); err != nil || again.Topics[0].Replication != 3 {
		t.Errorf("%+v, %v", again, err)
	}
	wide, err := s.Resolve(Flags{Nodes: 5})
	if err != nil || wide.CopiesBy(by).Topics[2].Replication != 3 || wide.CopiesBy(by).Topics[1].MinInsyncReplicas != 3 {
		t.Errorf("%+v, %v", wide, err)
	}
}

func TestLengthen(t *testing.T) {
	for _, c := range []struct {
		is, want Scenario
	}{
		{Scenario{ElectionInterval: 2 * time.Second, Intervals: 10}, Scenario{ElectionInterval: 2 * time.Second, Intervals: 13}},
		{Scenario{ElectionInterval: 2 * time.Second, Intervals: 20}, Scenario{ElectionInterval: 2 * time.Second, Intervals: 20}},
		{Scenario{ElectionInterval: 2 * time.Second, Duration: 20 * time.Second}, Scenario{ElectionInterval: 2 * time.Second, Duration: 25 * time.Second}},
	} {
		got := c.is
		changed := got.Lengthen(25 * time.Second)
		if got.Intervals != c.want.Intervals || got.Duration != c.want.Duration || changed != (c.is.Intervals != got.Intervals || c.is.Duration != got.Duration) {
			t.Errorf("%+v became %+v, changed: %v", c.is, got, changed)
		}
	}
}
