package inspect

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestHealthyClusterHasNothingToFix(t *testing.T) {
	r := healthy().look(t)
	if len(r.Findings) > 0 || len(r.Gaps) > 0 {
		t.Errorf("findings %+v, gaps %+v", r.Findings, r.Gaps)
	}
	for got, want := range map[string]string{r.Size(): "Kafka 4.3, 3 brokers, 3 topics with 4 partitions", r.ControllerWords(): "controller 2 (of 1, 2, 3)",
		r.Verdict(): "nothing to fix"} {
		if got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
	if len(r.Moves.Partitions) > 0 {
		t.Errorf("moves %v", r.Moves)
	}
}

// Each cluster is healthy but for one thing. finding is its kind, and what has to be in its text.
func TestEachThingToFixIsFound(t *testing.T) {
	type lines = []string
	for _, tc := range []struct {
		name    string
		change  func(*fake)
		finding lines
	}{
		{"broker unavailable", func(f *fake) { f.topics = nil; f.topic("orders", "1,2,3 1,2", "2,3,1 1,2").gone(3) },
			lines{"under-replicated", "2 partitions are under-replicated", "orders-0", "orders-1", "Start broker 3."}},
		{"one copy left", func(f *fake) { f.own["o"] = settings{minISR: "1"}; f.topic("o", "1,2,3 2") },
			lines{"min-isr-topics under-replicated", "1 partition is under-replicated, 1 with one copy left", "Check log, disks and network of brokers 1, 3."}},
		{"no leader", func(f *fake) { f.topic("o", "4,5,6 ") },
			lines{"no-leader", "1 partition has no leader", "Start brokers 4, 5, 6.", "Do not force an election"}},
		{"writes refused", func(f *fake) { f.topic("o", "1,2,3 1") },
			lines{"writes-refused", "1 partition refuses writes", "NOT_ENOUGH_REPLICAS", "consumers get no new records"}},
		{"disk failed", func(f *fake) {
			f.dirs = []kmsg.DescribeLogDirsResponseDir{{Dir: "/data/2", ErrorCode: kerr.KafkaStorageError.Code}}
		}, lines{"disk-failed", "broker 1: /data/2"}},
		{"disk full", func(f *fake) {
			f.dirs = []kmsg.DescribeLogDirsResponseDir{{Dir: "/full", TotalBytes: 1000, UsableBytes: 99}, {Dir: "/roomy", TotalBytes: 1000, UsableBytes: 100}}
		}, lines{"disk-full", "1 disk is nearly full", "broker 1: /full has 9 % left"}},
		{"no answer", func(f *fake) {
			f.gone(3).topic("o", "3,1,2 3,1,2").silent = []silent{{3, errors.New("dial tcp kafka-3:9092: connection refused")}}
		},
			lines{"no-answer", "1 broker does not answer", "broker 3: dial tcp kafka-3:9092: connection refused", "o-0", "sent there for 1 partition,"}},
		{"no controller", func(f *fake) { f.open = map[kmsg.Key]bool{kmsg.DescribeQuorum: true} },
			lines{"no-controller", "the brokers reach no controller"}},
		{"controller away", func(f *fake) { f.voters[3] -= 60_000 },
			lines{"controller-away", "1 controller is unavailable: 3", "2 of 3 take part"}},

		{"unclean by default", func(f *fake) { f.setAll(unclean, "true") },
			lines{"unclean-default", "on by default, and 3 topics inherit this", "--entity-default --add-config unclean.leader.election.enable=false"}},
		{"unclean by default, but off for all topics", func(f *fake) {
			f.setAll(unclean, "true")
			for _, t := range f.topics {
				f.own[*t.Topic] = settings{unclean: "false", cleanup: "compact"}
			}
		}, lines{"unclean-default", "unclean elections are on by default\n"}},
		{"unclean topic", func(f *fake) { f.own["orders"] = settings{unclean: "true"} },
			lines{"unclean-topics", "1 topic", "orders", "--entity-name orders --add-config unclean.leader.election.enable=false"}},
		{"one replica", func(f *fake) { f.topic("logs", "2 2") },
			lines{"one-replica", "1 topic has one replica", "logs", "kafka-reassign-partitions.sh"}},
		{"min.insync.replicas by default", func(f *fake) { f.setAll(minISR, "1") },
			lines{"min-isr-default", "1 by default, and 3 topics inherit this", "--entity-default --add-config min.insync.replicas=2"}},
		{"min.insync.replicas of topics", func(f *fake) {
			f.own["orders"] = settings{minISR: "1"}
			f.topic("o", "1,2 1,2").own["o"] = settings{minISR: "1"}
		},
			lines{"min-isr-topics", "1 for 2 topics", "First give a third replica to 1 topic with two"}},
		{"one rack", func(f *fake) { f.racks("a", "a", "b"); f.topic("o", "1,2 1,2").own["o"] = settings{minISR: "1"} },
			lines{"min-isr-topics one-rack rack-quorum rack-stops", "1 partition has all replicas in one rack", "o-0"}},
		{"offsets deleted", func(f *fake) { f.own[offsetsTopic] = settings{cleanup: "compact,delete"} },
			lines{"offsets-deleted", offsetsTopic, "cleanup.policy=compact"}},
		{"new topics", func(f *fake) { f.setAll(newReplicas, "1"); f.setAll(offsetCopies, "1"); f.setAll(transCopies, "1") },
			lines{"new-topics", "default.replication.factor=1, transaction.state.log.replication.factor=1"}}, // __consumer_offsets exists
		{"brokers differ", func(f *fake) {
			f.defaults[2][minISR] = "3"
			f.defaults[3]["log.retention.ms"] = "60000"
			f.defaults[1]["log.retention.ms"] = ""
		},
			lines{"brokers-differ", "brokers differ in 2 settings", "min.insync.replicas: 2 on brokers 1, 3; 3 on broker 2"}},
		{"limits differ", func(f *fake) { f.setAll("message.max.bytes", "1000"); f.defaults[3]["message.max.bytes"] = "10" },
			lines{"limits-differ", "message.max.bytes: 1000 on brokers 1, 2; 10 on broker 3", "--entity-name 3"}},

		{"none to spare", func(f *fake) { f.own["orders"] = settings{minISR: "3"} },
			lines{"none-to-spare", "1 topic needs all replicas for each write", "orders"}},
		{"two replicas", func(f *fake) { f.topic("o", "1,2 1,2") },
			lines{"two-replicas", "1 topic has two replicas, and each write needs both"}},
		{"few brokers", func(f *fake) { f.setAll(transCopies, "4"); f.setAll(offsetCopies, "4") }, // __consumer_offsets exists
			lines{"few-brokers", "factor=4 with 3 brokers lets no transaction begin"}},
		{"one controller", func(f *fake) { f.voters = map[int32]int64{2: 1} },
			lines{"few-controllers", "there is only 1 controller", "the only copy of the cluster's metadata"}},
		{"throttle left", func(f *fake) { f.own["orders"] = settings{throttledTo: "0:1"} },
			lines{"throttled", "orders", "--delete-config leader.replication.throttled.replicas,follower"}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			f := healthy()
			tc.change(f)
			r := f.look(t)
			var kinds []string
			text := ""
			for _, found := range r.Findings {
				kinds = append(kinds, found.Kind)
				text += strings.Join([]string{found.Title, strings.Join(found.Details, ", "), strings.Join(found.Topics, " "),
					strings.Join(found.Partitions, " "), found.Why, found.Fix, strings.Join(found.Commands, "\n")}, "\n") + "\n"
			}
			slices.Sort(kinds)
			if got := strings.Join(kinds, " "); got != tc.finding[0] {
				t.Errorf("found %q, want %q:\n%s", got, tc.finding[0], text)
			}
			for _, want := range tc.finding[1:] {
				if !strings.Contains(text, want) {
					t.Errorf("%q is not in\n%s", want, text)
				}
			}
		})
	}
}

func (f *fake) setAll(name, value string) {
	for _, d := range f.defaults {
		d[name] = value
	}
}

func (f *fake) racks(names ...string) {
	for i := range f.brokers {
		f.brokers[i].Rack = names[i]
	}
}

func TestMostDangerousComesFirst(t *testing.T) {
	f := healthy().topic("single", "1 1").topic("refused", "1,2,3 1").topic("two", "1,2 1,2")
	r := f.look(t)
	var effects []Effect
	for _, found := range r.Findings {
		effects = append(effects, found.Effect)
	}
	if !slices.Equal(effects, []Effect{Now, Loss, Stop}) {
		t.Errorf("effects %v", effects)
	}
	if got, want := r.Verdict(), "3 things to fix: 1 broken now, 1 can lose acknowledged records, 1 can stop writes"; got != want {
		t.Errorf("verdict %q, want %q", got, want)
	}
	if got := r.Risks(); !slices.Equal(got, []string{"1 topic has one replica"}) {
		t.Errorf("risks %q", got)
	}
}

// A reassignment copies replicas: until it is done, they are not in sync, and a throttle is in place.
func TestReassignmentUnderWayIsNoFinding(t *testing.T) {
	f := healthy().topic("o", "1,2,3 1,2")
	f.own["o"] = settings{throttledTo: "0:3"}
	f.moving = []kmsg.ListPartitionReassignmentsResponseTopic{{Topic: "o",
		Partitions: []kmsg.ListPartitionReassignmentsResponseTopicPartition{{Partition: 0, Replicas: []int32{1, 2, 3}, AddingReplicas: []int32{3}}}}}
	if r := f.look(t); len(r.Findings) > 0 {
		t.Errorf("found %+v", r.Findings)
	}
}

// Before 3.7, brokers ask for as many in-sync replicas as the setting says, even if a topic has fewer.
func TestOldBrokersAskForMoreReplicasThanThereAre(t *testing.T) {
	look := func(release, min string) string {
		f := healthy().topic("single", "1 1")
		f.setAll(minISR, min)
		for i := range f.brokers {
			f.brokers[i].Release = release
		}
		text := ""
		for _, found := range f.look(t).Findings {
			text += found.Kind + ": " + found.Fix + "\n"
		}
		return text
	}
	const warning = "First give more replicas to 1 topic with one"
	if text := look("3.6", "1"); !strings.Contains(text, warning) {
		t.Errorf("the fix would stop writes, and there is no warning:\n%s", text)
	}
	if text := look("3.7", "1"); strings.Contains(text, warning) {
		t.Errorf("the fix is harmless:\n%s", text)
	}
	if text := look("3.6", "2"); !strings.Contains(text, "writes-refused: Give them more replicas") {
		t.Errorf("nobody can write to the topic:\n%s", text)
	}
	if text := look("3.7", "2"); strings.Contains(text, "writes-refused") {
		t.Errorf("the topic takes writes:\n%s", text)
	}
}

// With three replicas asked for, a single broker could create no topic.
func TestOneBrokerIsNotToldToWantThreeReplicas(t *testing.T) {
	f := healthy().gone(2).gone(3)
	f.topics = nil
	f.setAll(newReplicas, "1")
	found := f.look(t).Findings
	if i := slices.IndexFunc(found, func(f Finding) bool { return f.Kind == "new-topics" }); i < 0 || !strings.HasPrefix(found[i].Fix, "First run three brokers.") {
		t.Errorf("found %+v", found)
	}
}

// KRaft controllers before 3.9 never elect an out-of-sync replica by themselves, whatever the setting says.
func TestUncleanElectionsOfOldControllers(t *testing.T) {
	f := healthy()
	f.own["orders"] = settings{unclean: "true"}
	f.brokers[1].Release = "3.8" // the last to be upgraded
	if r := f.look(t); len(r.Findings) > 0 {
		t.Errorf("with KRaft: %+v", r.Findings)
	}
	f.unknown[kmsg.DescribeQuorum] = true
	if r := f.look(t); len(r.Findings) != 1 || r.Controller != 1 {
		t.Errorf("with ZooKeeper: controller %d, %+v", r.Controller, r.Findings)
	}
}

// What the user may not see is named, with the permission. What the user may see is judged.
func TestMissingPermissionsAreNamed(t *testing.T) {
	f := healthy().topic("single", "1 1")
	f.setAll(minISR, "1")
	for key, e := range map[kmsg.Key]*kerr.Error{
		kmsg.Metadata: kerr.TopicAuthorizationFailed, kmsg.DescribeConfigs: kerr.ClusterAuthorizationFailed, kmsg.DescribeQuorum: kerr.ClusterAuthorizationFailed,
		kmsg.ListPartitionReassignments: kerr.ClusterAuthorizationFailed, kmsg.DescribeLogDirs: kerr.ClusterAuthorizationFailed,
	} {
		f.refused[key] = e
	}
	r := f.look(t)
	var needs []string
	for _, g := range r.Gaps {
		needs = append(needs, g.Needs)
	}
	slices.Sort(needs)
	if want := []string{seeCluster, seeCluster, seeCluster, seeTopics, readTopics, readCluster}; !slices.Equal(slices.Compact(needs), slices.Compact(slices.Sorted(slices.Values(want)))) {
		t.Errorf("needs %q", needs)
	}
	if len(r.Findings) != 1 || r.Findings[0].Kind != "one-replica" || r.Controller != -1 {
		t.Errorf("controller %d, found %+v", r.Controller, r.Findings)
	}
}

// A question about a topic may create it: before version 4, and on servers that ignore "do not
// auto-create".
func TestNoTopicIsCreatedByAQuestion(t *testing.T) {
	for _, newest := range []int16{3, 0} {
		f := healthy()
		f.newest = newest
		f.look(t)
		if n := f.asked[kmsg.Metadata]; n != 1 {
			t.Errorf("Metadata was asked %d times, want once, for all topics", n)
		}
	}
}

func TestControllersOfTheirOwnAreNamed(t *testing.T) {
	f := healthy()
	f.voters, f.leader = map[int32]int64{101: 5, 102: 5, 103: 5}, 102
	r := f.look(t)
	if r.Controller != 102 || len(r.Gaps) != 1 || !strings.Contains(r.Gaps[0].What, "101, 102, 103") {
		t.Errorf("controller %d, gaps %+v", r.Controller, r.Gaps)
	}
}

func TestThousandsOfTopicsTakeFewQuestions(t *testing.T) {
	f := healthy()
	for i := range 5000 {
		f.topic(fmt.Sprintf("t%04d", i), "1 1")
	}
	r := f.look(t)
	if len(r.Findings) != 1 || len(r.Findings[0].Topics) != 5000 {
		t.Errorf("found %d", len(r.Findings))
	}
	if n := f.asked[kmsg.DescribeConfigs]; n != 3+6 { // each broker, and 5,003 topics
		t.Errorf("%d questions about settings", n)
	}
	load := map[int32]int{}
	for _, m := range r.Moves.Partitions {
		for _, id := range m.Replicas {
			load[id]++
		}
	}
	if len(r.Moves.Partitions) != 5000 || load[1] != 5000 || load[2] != 5000 || load[3] != 5000 {
		t.Errorf("%d moves, load %v", len(r.Moves.Partitions), load)
	}
}

func TestMovesSpreadReplicas(t *testing.T) {
	f := healthy()
	f.brokers = append(f.brokers, Broker{ID: 4}, Broker{ID: 5})
	f.racks("a", "a", "a", "b", "b")
	f.topics = nil
	f.topic("one", "1 1", "2 2").topic("rack", "1,2,3 1,2,3").topic("fine", "1,2,4 1,2,4")
	got := fmt.Sprint(f.look(t).Moves.Partitions)
	if want := "[{one 0 [1 5 3]} {one 1 [2 4 5]} {rack 0 [1 2 4]}]"; got != want {
		t.Errorf("moves %s, want %s", got, want)
	}
}
