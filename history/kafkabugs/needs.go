package kafkabugs

import (
	"slices"
	"strings"
)

// Need is what a cluster must use, or go through, to meet a bug. Its value says that in words.
type Need string

// These are features that a cluster may lack.
const (
	Transactions  Need = "transactions"
	KIP848Groups  Need = "KIP-848 groups"
	ShareGroups   Need = "share groups"
	TieredStorage Need = "tiered storage"
	SeveralDisks  Need = "several log directories"
	SCRAM         Need = "SCRAM"
	TLS           Need = "TLS"
)

// These are events that any cluster may go through.
const (
	Failover       Need = "a failover"
	Reassignment   Need = "a reassignment"
	TopicDeletion  Need = "a deleted topic"
	RecordDeletion Need = "DeleteRecords"
	ClockStep      Need = "a clock that is set back"
	DiskLoss       Need = "a power loss or a lost disk"
	Upgrade        Need = "a rolling upgrade"
	LastEpoch      Need = "a transactional id with 32,766 epochs"
)

// No ordinary cluster has these.
const (
	OddRequest   Need = "a request that no ordinary client sends"
	ExtremeValue Need = "an extreme value of a setting"
)

// needs has the ids of the bugs with each need. A bug that it lacks needs only a failover, unless
// its command shows that it needs an odd request or an extreme value.
var needs = map[Need]string{
	Transactions: `KAFKA-17754 KAFKA-14884 KAFKA-15653 KAFKA-16692 KAFKA-17801 KAFKA-18202 KAFKA-19163
		KAFKA-19367 KAFKA-19446 KAFKA-19690 KAFKA-20090 KAFKA-20310 KAFKA-20322 KAFKA-20734 zombie-commit
		exhausted-init late-copy early-abort pending-fence pending-unload`,
	KIP848Groups:  "KAFKA-19195 KAFKA-19233 KAFKA-21566 static-rejoin early-conversion",
	ShareGroups:   "KAFKA-20505 KAFKA-20742 unstored-start evicted-locks share-delete-race",
	TieredStorage: "KAFKA-17801 KAFKA-20732",
	SeveralDisks:  "KAFKA-16234 removed-dir-move",
	SCRAM:         "lost-credential",
	TLS:           "KAFKA-20025",

	Reassignment:   "KAFKA-15665 KAFKA-19975 overridden-move stale-removal",
	TopicDeletion:  "KAFKA-14337 KAFKA-14616 revived-watermark revived-configs blocking-deletion share-delete-race",
	RecordDeletion: "one-segment-searched split-batch sunken-watermark",
	ClockStep:      "KAFKA-19888 clock-stall broker-clock-stall",
	DiskLoss:       "KIP-966 KAFKA-14617 half-rolled",
	Upgrade:        "KAFKA-16692 KAFKA-19851 KAFKA-20322",
	LastEpoch:      "KAFKA-19367 KAFKA-20090 KAFKA-20310 exhausted-init",

	OddRequest:   "KAFKA-19246",
	ExtremeValue: "full-index",
}

// regressions are the bugs for which there is evidence that the releases before their first one
// lack them: the change or the feature that brought each is known. For all others, the first
// release is only the oldest that was tried.
const regressions = `KAFKA-15653 KAFKA-16234 KAFKA-16692 KAFKA-18202 KAFKA-19163 KAFKA-19195 KAFKA-19233
	KAFKA-19367 KAFKA-19427 KAFKA-19851 KAFKA-19888 KAFKA-20090 KAFKA-20322 KAFKA-20505 KAFKA-20634
	KAFKA-20734 KAFKA-20742 full-index`

func (b Bug) isAmong(ids string) bool { return slices.Contains(strings.Fields(ids), b.ID) }

// Needs lists all that a cluster needs to meet the bug.
func (b Bug) Needs() (all []Need) {
	for need, ids := range needs {
		if b.isAmong(ids) {
			all = append(all, need)
		}
	}
	slices.Sort(all)
	switch {
	case all != nil:
		return all
	case b.scenario == allRequests:
		return []Need{OddRequest}
	case strings.HasPrefix(b.command, sweep):
		return []Need{ExtremeValue}
	}
	return []Need{Failover}
}

// canMeet reports whether a cluster with these features can meet the bug in ordinary operation.
func (b Bug) canMeet(uses []Need) bool {
	optional := []Need{
		Transactions, KIP848Groups, ShareGroups, TieredStorage, SeveralDisks, SCRAM, TLS, OddRequest, ExtremeValue,
	}
	isLacking := func(need Need) bool { return slices.Contains(optional, need) && !slices.Contains(uses, need) }
	return !slices.ContainsFunc(b.Needs(), isLacking)
}
