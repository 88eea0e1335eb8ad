package inspect

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// inRacks has five brokers, and controllers of their own.
func inRacks(names ...string) *fake {
	f := healthy()
	for id := int32(4); id <= 5; id++ {
		f.brokers, f.defaults[id] = append(f.brokers, Broker{ID: id, Release: "4.3"}), f.defaults[1]
	}
	f.racks(names...)
	f.topics, f.voters, f.leader = nil, map[int32]int64{7: 1, 8: 1, 9: 1}, 7
	return f
}

func TestWhatOneFailureWouldDo(t *testing.T) {
	disks := healthy().topic("single", "1 1")
	disks.dirs = []kmsg.DescribeLogDirsResponseDir{{Dir: "/a"}, {Dir: "/b", Topics: []kmsg.DescribeLogDirsResponseDirTopic{
		{Topic: "single", Partitions: []kmsg.DescribeLogDirsResponseDirTopicPartition{{}}},
	}}}
	for want, f := range map[string]*fake{
		"[]": inRacks("a", "b", "c", "a", "b").topic("o", "1,2,3 1,2,3"),
		"[rack a: 1 partition refuses writes rack b: 1 partition refuses writes]":                                                inRacks("a", "b", "a", "b", "a").topic("o", "1,2,3 1,2,3", "2,3,4 2,3,4"),
		"[broker 1: 1 partition refuses writes broker 2: 1 partition refuses writes]":                                            healthy().topic("o", "1,2,3 1,2"),
		"[broker 1: 1 partition loses its only in-sync replica disk /b of broker 1: 1 partition loses its only in-sync replica]": disks,
	} {
		if got := fmt.Sprint(f.look(t).Domains); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

func TestARackThatStopsWritesIsAFinding(t *testing.T) {
	for racks, want := range map[string]string{"a b a b a": "third rack", "a b a b c": "Spread the replicas"} {
		r := inRacks(strings.Fields(racks)...).topic("o", "1,2,3 1,2,3").look(t)
		if len(r.Findings) != 1 || r.Findings[0].Kind != "rack-stops" || !strings.Contains(r.Findings[0].Fix, want) {
			t.Errorf("racks %s: %+v", racks, r.Findings)
		}
		if moved := r.Moves.Partitions; want != "third rack" && (len(moved) != 1 || !slices.Equal(moved[0].Replicas, []int32{1, 2, 5})) {
			t.Errorf("racks %s: moves %v", racks, moved)
		}
	}
}

func TestADedicatedControllersDefaultIsAskedFor(t *testing.T) {
	f := inRacks("", "", "", "", "")
	f.validates = 1
	if r := f.look(t); len(r.Findings) != 1 || r.Findings[0].Kind != "new-topics" {
		t.Errorf("%+v", r.Findings)
	}
}

func TestControllersThatOnlyObserveAreNamed(t *testing.T) {
	f := healthy()
	f.voters, f.observers = map[int32]int64{2: 1}, []int32{1, 3, 8, 9}
	r := f.look(t)
	if text := fmt.Sprint(r.Findings); !strings.Contains(text, "8, 9") || !strings.Contains(text, "add-controller") {
		t.Error(text)
	}
}

func TestARetiredBrokerIsNoController(t *testing.T) {
	f := healthy()
	f.voters, f.observers, f.observerAge = map[int32]int64{2: 60_000}, []int32{4}, 3000
	if text := fmt.Sprint(f.look(t).Findings); strings.Contains(text, "observer") {
		t.Error(text)
	}
}

func TestAFileIsJudgedAsItsClusterWouldBe(t *testing.T) {
	const safe = minISR + "=2 " + newReplicas + "=3 "
	for file, want := range map[string]string{ // settings and the scenarios that show their harm
		safe:                       "",
		safe + minISR + "=1":       "min.insync.replicas=1 last-replica,",
		safe + unclean + "=TRUE":   "unclean.leader.election.enable=true stale-replica,",
		safe + offsetCopies + "=1": "offsets.topic.replication.factor=1 groups,",
		safe + minISR + "=3":       "min.insync.replicas=3 rolling,min.insync.replicas=3 groups,",
		"":                         "default.replication.factor=1 rolling,min.insync.replicas=1 last-replica,",
	} {
		values, got := map[string]string{}, ""
		for pair := range strings.FieldsSeq(file) {
			key, value, _ := strings.Cut(pair, "=")
			values[key] = value
		}
		for _, u := range (Deployment{Controllers: 3}).judgeFile(values) {
			got += u.Setting + " " + u.Scenario + ","
		}
		if got != want {
			t.Errorf("%s: %q, want %q", file, got, want)
		}
	}
}

func TestReplicasThatTheServerDoesNotListAreAGap(t *testing.T) {
	f := healthy().topic("hub", "1 1")
	p := &f.topics[len(f.topics)-1].Partitions[0]
	p.Replicas, p.ISR = nil, nil
	if r := f.look(t); len(r.Findings) > 0 || !strings.Contains(fmt.Sprint(r.Gaps), "the replicas of 1 topic") {
		t.Errorf("findings %+v, gaps %+v", r.Findings, r.Gaps)
	}
}
