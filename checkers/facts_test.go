package checkers

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"soak/chaos"
	"soak/history"
)

// factsOfKinds lists, by their names in JSON, the facts that every violation of a kind carries.
var factsOfKinds = map[string][]string{
	"group":                           {KindNoGeneration},
	"group partition":                 {KindOffsetWentBack, KindTwoOwners},
	"group partition offsets":         {KindOffsetLost, KindOffsetUncommitted, KindStaleCommit, KindDeliveryOrder},
	"group partition offsets records": {KindNotDelivered, KindDeliveryWrong, KindDeliveryCorrupt},
	"group partition bound took":      {KindGroupStuck, KindGroupRefused, KindUnassigned},

	"transaction": {
		KindTorn, KindCommitLost, KindAbortedVisible, KindTxnDuplicate, KindTxnPhantom, KindTxnOffsetLost,
		KindAbortedRead, KindEarlyRead, KindCommittedGone, KindCommitSkipped, KindFencedCommit, KindProducerEpochBack,
	},
	"topic partition":         {KindTxnOffsetAborted, KindTxnCorrupt, KindTxnReadCorrupt, KindCopiedTwice, KindNotCopied, KindCopiedAhead},
	"partition offsets bound": {KindHanging, KindTxnOverdue, KindReaderStuck},

	"at_fault partition offsets": {KindRecordSurvived, KindNotFromZero, KindIncarnationLost},
	"offsets partition":          {KindIncarnationForked},
	"at_fault topic":             {KindOffsetSurvived},
	"topic bound took":           {KindIncarnationStuck},

	"":                                   {KindFailingInQuiet, KindUnexpected, KindUnknownMember, KindUnknownProducer},
	"at_fault":                           {KindExit, KindPanic, KindFatal, KindDataRace, KindBusy, KindGrowth, KindLeak, KindCannotLog, KindClaimEarly},
	"at_fault index":                     {KindClaimUnborn},
	"at_fault term":                      {KindCheckByOther, KindProposalByOther, KindCannotPropose},
	"at_fault term index":                {KindForeignProposer},
	"at_fault partition":                 {KindNotPreferred},
	"at_fault partition offsets records": {KindHole, KindCorrupt, KindMisrouted, KindForeign, KindRetainedTooShort},
	"at_fault partition offsets records producer": {KindPhantom, KindFailedVisible},
	"at_fault partition leader_epoch":             {KindEpochOfOldBoot, KindStaleEpochServed},
	"at_fault partition leader_epoch offsets":     {KindHighBack, KindHighBeyondEnd, KindStartAbove, KindStartBack},
	"at_fault partition leader_epoch bound took":  {KindNeverLed, KindNeverFollowed},
	"term":                       {KindTwoLeaders},
	"index":                      {KindEntriesDiffer, KindChangesDiffer, KindStatesDiffer},
	"topic":                      {KindNotLinearizable},
	"topic index":                {KindPlacement, KindAnswerUnfit},
	"partition":                  {KindReadCorrupt},
	"partition term index":       {KindTwiceElected},
	"partition offsets":          {KindReplicasDiffer, KindReadSkipped, KindStaleRead},
	"partition records producer": {KindAnswerOrder, "lost-tail", "lost-middle"},
	"partition offsets records producer": {
		"lost-prefix", "lost-overwritten", KindInconsistent, KindDuplicate, KindReadGone, KindReadChanged,
		KindSendOrder, KindRealTime, KindWithinBatch, KindSequenceGap,
	},
	"partition offsets records producer truncation": {"lost-truncated"},
	"partition leader_epoch":                        {KindEpochBack, KindEpochLeaders, KindMoveBelowMinISR},
	"partition leader_epoch offsets":                {KindLeaderShort},
	"partition leader_epoch index":                  {KindStaleApplied, KindLeaderOutside, KindElectedTooMuch},
	"bound took":                                    {KindSlowInQuiet, KindCoreNotServing, KindUnrecovered},
	"partition bound took":                          {KindLeftOut, KindMoveStuck, KindStandstill},
	"partition bound took cause":                    {KindFailoverLate, KindWriteLate, KindISRLate, KindNoWrites, KindAnswerLate},
}

// TestMain checks the facts of every violation that any test of this package provokes.
func TestMain(m *testing.M) {
	inMemoryUpTo = -1
	required := map[string][]string{}
	for names, kinds := range factsOfKinds {
		for _, kind := range kinds {
			required[kind] = strings.Fields(names)
		}
	}
	var defects sync.Map
	builtIn := map[string]bool{}
	for _, c := range catalogue() {
		builtIn[c.ID] = true
	}
	inspect = func(checker string, v Violation) {
		if why := factsDefect(v, required); why != "" && builtIn[checker] {
			defects.LoadOrStore(v.Kind+" "+why, v.Sentence)
		}
	}
	code := m.Run()
	for defect, sentence := range defects.Range {
		fmt.Printf("FAIL: a violation of the kind %s: %s\n", defect, sentence)
		code = 1
	}
	os.Exit(code)
}

func factsDefect(v Violation, required map[string][]string) string {
	names, known := required[v.Kind]
	if !known {
		return "is not in factsOfKinds"
	}
	if v.Facts.Term == 0 && strings.Contains(v.Sentence, "in term 0 ") {
		v.Facts.Term = 1 // JSON leaves out the term before the first election
	}
	data, _ := json.Marshal(v.Facts)
	for _, name := range names {
		if !strings.Contains(string(data), `"`+name+`":`) {
			return "lacks the fact " + name
		}
	}
	if v.Facts.Took < v.Facts.Bound {
		return "took less than its bound"
	}
	return ""
}

// losing has n1 acknowledge sends of two records, each by another producer. No replica holds any.
func losing(sends int) *story {
	s := newStory()
	s.run.RecordTopics = []history.TopicInfo{{Name: "orders", Partitions: 1, Replicas: []int32{2}}}
	for i := range int64(sends) {
		s.op(history.Operation{Node: 1, Produce: &history.ProduceOp{
			Topic: "orders", Producer: uint32(i + 1), Incarnation: 1, Count: 2, Acks: -1, Offsets: []int64{2 * i, 2*i + 1},
		}})
	}
	s.op(history.Operation{Node: 2, Drain: &history.DrainOp{Topic: "orders", Replica: 2, End: true}})
	return s
}

func TestALossNamesTheKillThatFollowedItsAcknowledgement(t *testing.T) {
	s := losing(1)
	s.faults = []*history.Fault{
		{ID: 1, Kind: chaos.Kill, Nodes: []int32{1}, Asked: 1, HealAsked: 2, Healed: 3},
		{ID: 2, Kind: chaos.Pause, Nodes: []int32{3}, Asked: 4},
		{ID: 3, Kind: chaos.Kill, Nodes: []int32{1}, Asked: s.tick(), HealAsked: s.tick()},
	}
	took := s.event(2, &history.Partition{Topic: "orders", Role: "leader", LeaderEpoch: 1})
	s.faults = append(s.faults, &history.Fault{ID: 4, Kind: chaos.Kill, Nodes: []int32{1}, Asked: s.tick()})
	want := Facts{
		AtFault: []int32{1}, Cause: new(3), Topic: "orders", Partition: new(int32(0)), Offsets: &Range{0, 1}, Records: 2,
		Producer: &Producer{ID: 1, Incarnation: 1, LastSeq: 1}, Takeover: &LogChange{Node: 2, Time: took.Time, LeaderEpoch: 1},
	}
	check := func(when string) {
		t.Helper()
		if d := cmp.Diff(want, feed(alone(&s.run).records(), s).Violations[0].Facts); d != "" {
			t.Errorf("%s: %s", when, d)
		}
	}
	check("with a takeover")
	s.events, want.Takeover = nil, nil
	check("without events")
	s.faults, want.Cause = s.faults[:2], nil
	check("without a later fault")
}

func TestANewLeaderThatReusesOffsetsIsNotAtFault(t *testing.T) {
	for second, want := range map[int32][]int32{1: {1}, 2: nil} {
		s := losing(2)
		s.ops[0].Produce.Offsets, s.ops[1].Node = []int64{8, 9}, second
		if d := cmp.Diff(want, feed(newRecordOrder(alone(&s.run)), s).Violations[0].Facts.AtFault); d != "" {
			t.Errorf("n1, then n%d: %s", second, d)
		}
	}
}

func TestTotalsCountBeyondTheViolationsThatAreKept(t *testing.T) {
	const sends = maxViolations + 5
	s := losing(sends)
	want := Totals{
		Violations: sends, Kinds: map[string]int64{"lost-tail": sends},
		Lost: Lost{Records: 2 * sends, Partitions: []string{"orders-0"}, From: s.ops[0].Complete, To: s.ops[sends-1].Complete},
	}
	if d := cmp.Diff(want, feed(alone(&s.run).records(), s).Totals); d != "" {
		t.Error(d)
	}
}
