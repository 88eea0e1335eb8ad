package swarm

import (
	"fmt"
	"slices"
	"testing"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/internal/testkit/longtest"
	"soak/workloads/catalogue"
)

// undrawnWorkloads says why no seed chooses them.
var undrawnWorkloads = map[string]string{
	"timeouts":     "it enumerates its states, so the default run reaches them all",
	"autocreate":   "only the reference broker with its events runs it",
	"user-clients": "it has a user's properties",
	"tiered":       "it follows a tiered topic, which is drawn as an extra",
	"rounds":       "it needs 25 s without faults, and boots that last; the default run has it",
}

// wantedValues has each value of a shape as a scenario shows it.
var wantedValues = []string{
	"1 nodes", "2 nodes", "3 nodes", "4 nodes", "5 nodes",
	"1 replicas", "2 replicas", "3 replicas",
	"minimum ISR 1", "minimum ISR 2", "minimum ISR 3",
	"0 controllers", "1 controllers", "3 controllers", "dynamic quorum true", "dynamic quorum false",
	"coordinators with 1 partitions", "coordinators with 5 partitions",
	"coordinators with 1 replicas", "coordinators with 2 replicas", "coordinators with 3 replicas",
	"retention true", "retention false", "compacted logs true", "compacted logs false", "old levels true", "old levels false",
}

func valuesOf(s *scenario.Scenario) []string {
	first := s.Topics[0]
	return []string{
		fmt.Sprint(s.Nodes, " nodes"),
		fmt.Sprint(first.Replication, " replicas"),
		fmt.Sprint("minimum ISR ", first.MinInsyncReplicas),
		fmt.Sprint(s.Controllers, " controllers"),
		fmt.Sprint("dynamic quorum ", s.DynamicQuorum),
		fmt.Sprintf("coordinators with %s partitions", s.Settings[coordinatorPartitionKeys[0]]),
		fmt.Sprintf("coordinators with %d replicas", s.CoordinatorReplication),
		fmt.Sprint("retention ", first.Retention > 0),
		fmt.Sprint("compacted logs ", s.Draw.Thresholds),
		fmt.Sprint("old levels ", slices.Contains(s.FaultKinds(), chaos.RaiseFeatures)),
	}
}

func newestKafka(t *testing.T) Server {
	t.Helper()
	server := kafka(t)
	server.Offers = Offers{
		Groups: true, Transactions: true, Shares: true, Administered: true, Tiered: true, LogDirs: true, OldLevels: true, DynamicQuorum: true,
	}
	return server
}

// missingPairs counts those of a workload and a value over some seeds.
func missingPairs(server Server, first, last uint64, values []string) (missing []string) {
	met := map[string]bool{}
	for seed := first; seed <= last; seed++ {
		s := Draw(seed, server)
		for _, w := range s.Workloads.Active() {
			for _, value := range valuesOf(s) {
				met[w.Name+" with "+value] = true
			}
		}
	}
	for _, k := range catalogue.Kinds() {
		for _, value := range values {
			if pair := k.Name + " with " + value; !met[pair] && undrawnWorkloads[k.Name] == "" {
				missing = append(missing, pair)
			}
		}
	}
	return missing
}

func TestTwelveSeedsHaveEachWorkloadOnOneReplicaTwoAndThree(t *testing.T) {
	for _, first := range []uint64{1, 1 + seedsPerArray, 1 + 2*seedsPerArray} {
		if missing := missingPairs(newestKafka(t), first, first+11, []string{"1 replicas", "2 replicas", "3 replicas"}); missing != nil {
			t.Errorf("twelve seeds from %d lack %q", first, missing)
		}
	}
}

func TestSixtySeedsHaveEachPairOfAWorkloadAndAValue(t *testing.T) {
	for _, first := range []uint64{1, 1 + seedsPerArray} {
		if missing := missingPairs(newestKafka(t), first, first+seedsPerArray-1, wantedValues); missing != nil {
			t.Errorf("sixty seeds from %d lack %q", first, missing)
		}
	}
}

func TestOneCopyMeetsNoFaultThatMayLoseIt(t *testing.T) {
	longtest.Medium(t)
	losing := append([]string{chaos.LogDirFailure, chaos.SyncError, chaos.DiskFull, chaos.ReadError}, chaos.PowerLoss, chaos.DiskLoss)
	withLosses := 0
	for seed := range uint64(2 * seedsPerArray) {
		s := Draw(seed, newestKafka(t))
		hasOneCopy := s.Topics[0].MinInsyncReplicas == 1 || s.CoordinatorReplication == 1
		at := slices.IndexFunc(s.Faults, func(f scenario.Fault) bool { return slices.Contains(losing, f.Kind) })
		if at >= 0 && hasOneCopy {
			t.Errorf("seed %d has %s:\n%s", seed, s.Faults[at].Kind, s.YAML())
		}
		if at >= 0 {
			withLosses++
		}
		if _, err := scenario.Parse("drawn.yaml", s.YAML()); err != nil {
			t.Fatalf("seed %d: %v\n%s", seed, err, s.YAML())
		}
	}
	if withLosses < seedsPerArray/4 {
		t.Errorf("only %d seeds have a fault that loses data", withLosses)
	}
}

func TestOtherServersKeepThreeNodesAndAMajority(t *testing.T) {
	longtest.Medium(t)
	for seed := range uint64(seedsPerArray) {
		s := Draw(seed, testServers(t)["plain"])
		first := s.Topics[0]
		if s.Nodes < 3 || first.MinInsyncReplicas < min(2, first.Replication) || s.CoordinatorReplication != 0 || s.Settings != nil {
			t.Fatalf("seed %d:\n%s", seed, s.YAML())
		}
	}
}
