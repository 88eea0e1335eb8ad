package kafka_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// One broker of three may lose its disk or its power, and no record is lost with it. Any outage
// may stop both producers, so the six seconds before it have twice the records that a run needs.
func TestKafkaSurvivesALostDiskAndAPowerLoss(t *testing.T) {
	besideAnother(t)
	run := onFreshNodes(t, `
name: losses
controllers: 1
election_interval: 2s
intervals: 7
steady: 2
topics: [{name: orders, partitions: 3}]
workloads: {produce: {rate: 400, producers: 2, batch: 20}, consume: {readers: 1}}
faults:
  - {kind: disk-loss, target: n2, at: 3, for: 1s, brief: true}
  - {kind: power-loss, target: n1, at: 5, for: 1s, brief: true}
`)
	run.holds(t)
	for file, wants := range map[string][]string{
		"faults.jsonl": {"n1 lost its power", " of orders-", "n2 lost its disk"},
		"logs/n1.log":  {"no clean shutdown file was found"},
	} {
		for _, want := range wants {
			if !strings.Contains(run.read(file), want) {
				t.Errorf("%s does not say %q", file, want)
			}
		}
	}
	if formats := strings.Count(run.read("logs/n2.log"), "Formatting "); formats < 2 {
		t.Errorf("the disk of n2 was formatted %d times, want once more after its loss", formats)
	}
}

// Kafka truncates the segment at the damaged batch, and copies the rest from the new leader.
func TestKafkaRepairsAFlippedBit(t *testing.T) {
	if !*known {
		t.Skip("it is for -known")
	}
	run := onFreshNodes(t, `
name: rot
controllers: 1
election_interval: 2s
intervals: 7
steady: 2
topics: [{name: orders, partitions: 3}]
workloads: {produce: {rate: 400, producers: 2, batch: 20}, consume: {readers: 1}}
faults:
  - {kind: bit-rot, target: n2, files: segment, at: 5, for: 1s, brief: true}
`)
	run.holds(t)
	for file, want := range map[string]string{"faults.jsonl": "n2 has started with the flipped bit", "logs/n2.log": "Found invalid messages"} {
		if !strings.Contains(run.read(file), want) {
			t.Errorf("%s does not say %q", file, want)
		}
	}
}

// Unclean elections lose records even with a minimum of two. The same file without them is the
// control.
func TestAStaleReplicaLeadsOnlyByAnUncleanElection(t *testing.T) {
	if !*known {
		t.Skip("it is for -known")
	}
	for unclean, want := range map[string]string{"true": "violated", "false": "holds"} {
		t.Run(unclean, func(t *testing.T) {
			run := onRelease(t, *version, "stale-replica", "--config", safeBut(t, "unclean.leader.election.enable="+unclean))
			run.end(t)
			if outcome, of := run.verdict(t); outcome != want || of["acked-records"] != want {
				t.Errorf("%s %v", outcome, of)
			}
		})
	}
}

// Eligible leader replicas (KIP-966) are what keeps records when the last replica loses its power.
// A broker that syncs each write is the control: nothing that it acknowledged may be taken.
func TestTheLastReplicaLosesItsPower(t *testing.T) {
	if !*known {
		t.Skip("it is for -known")
	}
	for _, c := range []struct{ version, setting, records string }{
		{"3.9.2", "", "violated"},
		{"4.3.1", "", "holds"},
		{"4.3.1", "min.insync.replicas=1", "violated"},
		{"3.9.2", "min.insync.replicas=1\nlog.flush.interval.messages=1", "holds"},
	} {
		t.Run(c.version+" "+c.setting, func(t *testing.T) {
			dir := folder(t)
			release(t, dir, "kafka", c.version)
			args := []string{"run", "last-replica", "--profile", "kafka", "--set", "home=kafka"}
			if c.setting != "" {
				if err := os.WriteFile(filepath.Join(dir, "mine.properties"), []byte(c.setting), 0o644); err != nil {
					t.Fatal(err)
				}
				args = append(args, "--config", "mine.properties")
			}
			run := soakIn(t, dir, args...)
			run.end(t)
			outcome, of := run.verdict(t)
			if of["acked-records"] != c.records || (c.setting == "" && outcome != c.records) { // the settings are unsafe
				t.Errorf("%s %v", outcome, of)
			}
			if named := strings.Contains(run.out.String(), "KIP-966"); named != (c.records == "violated") {
				t.Errorf("the end names KIP-966: %v", named)
			}
		})
	}
}
