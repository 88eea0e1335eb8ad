package search_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/testkit/longtest"
	"soak/protocol/search"
)

func withCoordinator(t *testing.T, flaw string) search.Options {
	o := options(t, nil)
	o.Server = newWithNewGroups(o.Server, flaw)
	return o
}

// searchGroups draws only sequences of KIP-848, until so many have been played or it has the
// finding.
func searchGroups(t *testing.T, flaw, signature string, sequences int) *search.Report {
	t.Helper()
	report, err := search.NewBench(t, withCoordinator(t, flaw)).SearchConsumerGroups(t.Context(), signature, sequences)
	if err != nil {
		t.Fatal(err)
	}
	return report
}

func TestACoordinatorThatKeepsTheRulesHasNoFinding(t *testing.T) {
	for habit, sequences := range map[string]int{
		"": 60, "spells states in capitals": 8, "drops members at a restart": 24, "answers a leave late": 12,
	} {
		r := searchGroups(t, habit, "", sequences)
		if len(r.Findings) > 0 || r.Unrepeated > 0 || r.Restarts == 0 && habit != "answers a leave late" {
			t.Errorf("%q: %d restarts, %d unrepeated: %+v", habit, r.Restarts, r.Unrepeated, r.Findings)
		}
	}
}

func TestASearchHasGroupsOfKIP848WhereTheServerHas(t *testing.T) {
	o := withCoordinator(t, "")
	o.Sequences = 30
	r := run(t, o)
	isJudged := func(v search.Tally) bool { return v.Request == "ConsumerGroupHeartbeat" && v.Compared > 0 }
	if len(harmful(r)) > 0 || !slices.ContainsFunc(r.Tallies, isJudged) {
		t.Errorf("no heartbeat was judged, or these were found: %+v", r.Findings)
	}
}

func TestEachFlawOfACoordinatorIsFoundShrunkAndRepeated(t *testing.T) {
	longtest.Medium(t)
	for flaw, signature := range map[string]string{
		"fences for good":                "ConsumerGroupHeartbeat:FENCED_MEMBER_EPOCH-for-rejoin",
		"takes any epoch":                "ConsumerGroupHeartbeat:NONE-for-later-epoch",
		"forgets members":                "ConsumerGroupHeartbeat:UNKNOWN_MEMBER_ID-for-member",
		"times out on leaving":           "ConsumerGroupHeartbeat:unserved",
		"never loads a group":            "ConsumerGroupHeartbeat:unserved",
		"does not wait for a revocation": "Assignment:two-owners",
		"misses new partitions":          "Assignment:unassigned",
		"keeps a regex":                  "Assignment:not-subscribed",
		"moves on a return":              "Assignment:moved",
		"describes groups twice":         "ConsumerGroupDescribe.Groups:count",
		"describes no instance id":       "ConsumerGroupDescribe.InstanceID",
		"lets anybody commit":            "OffsetCommit:NONE-for-later-epoch",
	} {
		t.Run(flaw, func(t *testing.T) {
			t.Parallel()
			const mostSteps = 8
			found := harmful(searchGroups(t, flaw, signature, 400))
			related := func(f search.Finding) bool { return f.Signature == signature }
			i := slices.IndexFunc(found, related)
			if i < 0 || len(found[i].Steps) > mostSteps || !found[i].ByRule {
				t.Fatalf("want %s in %d steps at most; got %+v", signature, mostSteps, found)
			}
			if got := found[i].Facts.Received; got != found[i].Got || !strings.HasPrefix(got, "{") {
				t.Errorf("its response is %q", got)
			}
			if title := found[i].Facts.Title; strings.Contains(title, signature) {
				t.Errorf("its title is %q", title)
			}
			again, sound := withCoordinator(t, flaw), withCoordinator(t, "")
			again.Steps, sound.Steps = found[i].Steps, found[i].Steps
			if got := harmful(run(t, again)); len(got) != 1 || got[0].Signature != signature {
				t.Errorf("its steps %q give %+v", again.Steps, got)
			}
			if r := run(t, sound); len(r.Findings) > 0 || r.Open > 0 {
				t.Errorf("without the flaw, its steps give %+v %q", r.Findings, r.Notes)
			}
		})
	}
}

func TestAWrongDescriptionHidesNoOtherFlaw(t *testing.T) {
	const describe = "ConsumerGroupDescribe v0 {Groups: [$g1, $g2]}"
	const join = "ConsumerGroupHeartbeat v1 as c1 {Group: $g1, MemberID: $memberId(c1), MemberEpoch: 0, SubscribedTopicNames: [$c], Topics: []}"
	const tooEarly = "ConsumerGroupHeartbeat v1 as c1 {Group: $g1, MemberID: $memberId(c1), MemberEpoch: $memberEpoch(c1)+1}"
	o := withCoordinator(t, "takes any epoch")
	o.Server.(*withNewGroups).describesTwice = true
	o.Steps = []string{join, describe, tooEarly}
	isBehind := func(f search.Finding) bool { return f.Signature == "ConsumerGroupHeartbeat:NONE-for-later-epoch" }
	if found := harmful(run(t, o)); !slices.ContainsFunc(found, isBehind) {
		t.Errorf("%+v", found)
	}
}

func TestOnlyATransactionOfKIP890MustBeginWithSequence0(t *testing.T) {
	const gap = `Produce v12 as p3 {TransactionID: $t1, Topics: [{Topic: $c, Partitions: [{Partition: 0, Records: ` +
		`{ProducerID: $producer(p3), ProducerEpoch: $producerEpoch(p3), Sequence: $sequence(p3)+1, Transactional: true, ` +
		`Records: [{Time: $time, Key: "k", Value: "v"}]}}]}]}`
	const enlist = `AddPartitionsToTxn v3 as p3 {TransactionalID: $t1, ProducerID: $producer(p3), ` +
		`ProducerEpoch: $producerEpoch(p3), Topics: [{Topic: $c, Partitions: [0]}]}`
	for findings, steps := range [][]string{
		{create, begin, enlist, strings.Replace(gap, "v12", "v11", 1)},
		{create, begin, gap},
	} {
		o := options(t, instead(kmsg.Produce, kerr.UnknownProducerID, success))
		o.Steps, o.Exact = steps, false
		if found := harmful(run(t, o)); len(found) != findings {
			t.Errorf("%q: %+v", steps, found)
		}
	}
}

func TestGroupsHaveTheNamesThatTheFirstStepChooses(t *testing.T) {
	for first, part := range map[string]string{
		"give groups and transactional ids odd names":  "ä:/../%s",
		"give groups and transactional ids long names": strings.Repeat("y", 300),
	} {
		o := options(t, func(_ *tampered, req kmsg.Request, _ kmsg.Response) error {
			if fetch, isFetch := req.(*kmsg.DescribeGroupsRequest); isFetch && strings.Contains(fetch.Groups[0], part) {
				return search.ErrClosed
			}
			return nil
		})
		o.Steps = []string{first, "DescribeGroups v5 {Groups: [$g1]}"}
		if found := harmful(run(t, o)); len(found) != 1 {
			t.Errorf("%s: %+v", first, found)
		}
	}
}
