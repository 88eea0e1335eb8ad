package checkers

import (
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/checkers/internal/judge"
	"soak/history"
	"soak/history/failure"
	"soak/history/traffic"
)

func TestEachFailureHasATitle(t *testing.T) {
	for _, name := range FailureNames() {
		if name, _, _ = strings.Cut(name, ":"); defectTitles[name] == "" {
			t.Errorf("give %s a title in defect_titles.go", name)
		}
	}
	for _, e := range shipped {
		for kind := range e.Kinds {
			facts := reportOfViolations(t, e.ID+"/"+kind+"@1").Failures()[0].Facts()
			if strings.ContainsAny(facts.Title, "{}") || strings.HasSuffix(facts.Title, ": ") || facts.Request != kmsgName(facts.Request) {
				t.Errorf("%s has %+v", kind, facts)
			}
		}
	}
}

func TestFactsNameTheRequestAndWhatWasWrong(t *testing.T) {
	for found, want := range map[string]failure.Facts{
		"producer-state/sequence-ignored":        {Request: "Produce", Got: "NONE", Due: "OUT_OF_ORDER_SEQUENCE_NUMBER"},
		"epoch-monotonic/stale-epoch-served":     {Request: "Fetch", Got: "NONE", Due: "FENCED_LEADER_EPOCH"},
		"members-fenced/stale-commit-accepted":   {Request: "OffsetCommit", Got: "NONE", Due: "ILLEGAL_GENERATION"},
		"producers-fenced/fenced-commit":         {Request: "EndTxn", Got: "NONE", Due: "PRODUCER_FENCED"},
		"committed-offsets/offset-not-committed": {Request: "OffsetFetch", Field: "Offset"},
		"committed-offsets/offset-commit-lost":   {Request: "OffsetFetch"},

		"responses/fatal-error:InitProducerId PRODUCER_FENCED": {Request: "InitProducerID", Got: "PRODUCER_FENCED", Due: "NONE"},
	} {
		got := reportOfViolations(t, found+"@1").Failures()[0].Facts()
		if got.Title = ""; got != want {
			t.Errorf("%s:\n got %+v\nwant %+v", found, got, want)
		}
	}
}

func TestFactsShowOneRequestWithItsResponse(t *testing.T) {
	r := reportOfViolations(t, "responses/wrong-response:Metadata@1")
	x := traffic.Exchange{Request: traffic.Request(kmsg.Metadata), Version: 12, Mismatches: []traffic.Mismatch{{What: "is another"}, {What: "has a leader outside the ISR"}}}
	v := &r.Verdicts[0].Violations[0]
	v.Sentence = "the response of n1 has a leader outside the ISR"
	v.Facts.Field, v.Facts.Topic, v.Evidence = "ISR", "a", []string{string((&traffic.Record{Exchange: &x}).Line())}
	want := failure.Facts{
		Title: "Metadata returns a wrong ISR", Request: "Metadata", Field: "ISR", Object: "a",
		Sent: "Metadata v12", Received: "the response has a leader outside the ISR",
	}
	if got := r.Failures()[0].Facts(); got != want {
		t.Errorf("got %+v", got)
	}

	r = reportOfViolations(t, "linearizable-metadata/not-linearizable@1")
	for i, kind := range []string{history.MetaDescribe, history.MetaCreate} {
		op := &history.Operation{ID: "m", Invoke: 1, Complete: 1e9 - int64(i), Outcome: history.OK, Meta: &history.MetaOp{Kind: kind, Name: "a"}}
		r.Verdicts[0].Violations[0].Evidence = append(r.Verdicts[0].Violations[0].Evidence, judge.OperationLine(op))
	}
	if got := r.Failures()[0].Facts(); got.Request != "Metadata" || got.Sent != "Metadata: is there a topic a?" || got.Received != "there is none" {
		t.Errorf("got %+v", got)
	}

	stop := reportOfViolations(t, "progress/stopped-serving:all@1")
	stop.Verdicts[0].Violations[0].Evidence = r.Verdicts[0].Violations[0].Evidence
	if got := stop.Failures()[0].Facts(); got.Request != "" || got.Sent != "" {
		t.Errorf("a stop blames an earlier request: %+v", got)
	}
}

func TestTheTitleOfAWrongResponseSaysWhatIsWrong(t *testing.T) {
	for kind, want := range map[traffic.MismatchKind]string{
		traffic.Withheld: "Fetch returns no records, although there are some",
		traffic.Early:    "Fetch returns empty before its maximum wait is over",
		"":               "Fetch succeeds, although the broker's own state forbids that",
	} {
		r := reportOfViolations(t, "responses/wrong-response:Fetch@1")
		x := traffic.Exchange{Request: traffic.Request(kmsg.Fetch), Version: 12}
		if kind != "" {
			x.Mismatches = []traffic.Mismatch{{Kind: kind, What: "is empty"}}
		}
		v := &r.Verdicts[0].Violations[0]
		v.Sentence = "the response of n1 is empty"
		v.Evidence = []string{string((&traffic.Record{Exchange: &x}).Line())}
		if got := r.Failures()[0].Facts().Title; got != want {
			t.Errorf("%q: %s", kind, got)
		}
	}
}

func TestAnOlderFindingHasItsRequestAndField(t *testing.T) {
	r := reportOfViolations(t, "sequences/wrong-value:x@0")
	r.Verdicts[0].Violations[0].Facts.Sequence = &history.SearchFinding{Request: "Fetch", Field: "Topics.Partitions.HighWatermark", Sentence: "x"}
	if got := r.Failures()[0].Facts(); got != (failure.Facts{Title: "x", Request: "Fetch", Field: "HighWatermark"}) {
		t.Errorf("got %+v", got)
	}
}

func TestAnExceptionAndItsResponseAreOneFailure(t *testing.T) {
	const apart = "logged-bug:NullPointerException-in-A.b*1 fatal-error:UNKNOWN_SERVER_ERROR*1"
	for name, c := range map[string]struct {
		logged judge.Logging
		want   string
	}{
		"at once":      {judge.Logging{Node: 1, Time: 100e9}, "logged-bug:NullPointerException-in-A.b*2"},
		"another node": {judge.Logging{Node: 2, Time: 100e9}, apart},
		"long before":  {judge.Logging{Node: 1, Time: 60e9}, apart},
		"later":        {judge.Logging{Node: 1, Time: 110e9}, apart},
	} {
		r := reportOfViolations(t, "no-crash/logged-bug:NullPointerException in A.b@5", "responses/fatal-error:Produce UNKNOWN_SERVER_ERROR@100")
		bug := &r.Verdicts[0].Violations[0].Facts
		bug.CodePlace, bug.Logged = "A.b", []judge.Logging{c.logged}
		r.Verdicts[1].Violations[0].Nodes = []int32{1}
		if got := strings.Join(identitiesOf(r), " "); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
		facts := r.Failures()[0].Facts()
		if c.want != apart && (facts.Place != "A.b" || facts.Title != "Produce fails with UNKNOWN_SERVER_ERROR: NullPointerException in A.b") {
			t.Errorf("%s: got %+v", name, facts)
		}
	}
}

func TestTheWorstEffectGivesTheRank(t *testing.T) {
	r := reportOfViolations(t, "no-crash/logged-bug:x@1", "acked-records/inconsistent-offset@2", "zero-proposal-errors/cannot-log@3")
	r.Verdicts[0].Violations[0].Facts.ControllerFault = true
	r.Verdicts[1].Violations[0].Facts = Facts{Overwritten: true, Records: 9}
	r.Verdicts[1].Violations = append(r.Verdicts[1].Violations, Violation{Kind: KindInconsistent, Facts: Facts{Overwritten: true, Records: 40}})
	var ranks []failure.Rank
	for _, f := range r.Failures() {
		ranks = append(ranks, f.Rank)
	}
	if !slices.Equal(ranks, []failure.Rank{failure.Loss, failure.Crash, failure.BrokenInvariant}) || r.Failures()[0].Lost != 49 {
		t.Errorf("got %v, and %d lost records", ranks, r.Failures()[0].Lost)
	}
}

func TestAFailureHidesAnotherOnlyOnItsObject(t *testing.T) {
	partition := Facts{Topic: "a", Partition: new(int32(0))}
	read := Facts{Topic: "a", Partition: new(int32(0)), Group: "g"}
	const offset, config = "admin-state/state-invented:OffsetFetch@1", "admin-state/state-invented:DescribeConfigs@2"
	for name, c := range map[string]struct {
		first, second string
		of, to        Facts
		want          int
	}{
		"a group and a topic":           {offset, config, Facts{Group: "g"}, Facts{Topic: "a"}, 2},
		"one group":                     {offset, "admin-state/state-invented:DescribeGroups@2", Facts{Group: "g"}, Facts{Group: "g"}, 1},
		"a group and the cluster":       {offset, "admin-state/state-invented:DescribeCluster@2", Facts{Group: "g"}, Facts{}, 2},
		"a loss and two owners":         {"acked-records/lost-tail@1", "one-owner/two-owners@2", partition, read, 2},
		"a changed read and two owners": {"group-delivery/delivery-wrong@1", "one-owner/two-owners@2", read, read, 2},
		"the coordinator's log":         {"acked-records/lost-tail@1", "one-owner/two-owners@2", Facts{Topic: judge.OffsetsLog}, read, 1},
		"two functions":                 {"no-crash/panic:x in a.B@1", "no-crash/unasked-exit:in a.C@9", Facts{CodePlace: "a.B"}, Facts{CodePlace: "a.C"}, 2},
		"one function":                  {"no-crash/panic:x in a.B@1", "no-crash/unasked-exit:in a.B@1", Facts{CodePlace: "a.B"}, Facts{CodePlace: "a.B"}, 1},
	} {
		r := reportOfViolations(t, c.first, c.second)
		facts := []Facts{c.of, c.to}
		for _, verdict := range r.Verdicts {
			for i := range verdict.Violations {
				v := &verdict.Violations[i]
				facts[0].Symptom = v.Facts.Symptom
				v.Facts, v.Nodes, facts = facts[0], []int32{1}, facts[1:]
			}
		}
		if all := r.Failures(); len(all) != c.want || (c.want == 2 && all[1].Broad == nil) {
			t.Errorf("%s: got %v", name, identitiesOf(r))
		}
	}
}

func TestARenamedFailureKeepsItsOldName(t *testing.T) {
	r := reportOfViolations(t, "no-crash/logged-bug:panic in src/log.rs no entry@1", "no-crash/unasked-exit:in Log.load@2")
	r.Verdicts[0].Violations[0].Facts.FormerSymptom = "panic in src/log.rs:42"
	var aliases []string
	for _, f := range r.Failures() {
		aliases = append(aliases, f.Aliases()...)
	}
	if !slices.Equal(aliases, []string{"unasked-exit", "logged-bug:panic-in-src/log.rs:42"}) {
		t.Errorf("got %v", aliases)
	}
}

func TestAnExceptionElsewhereTakesNoKnownBugFromItsResponses(t *testing.T) {
	for place, want := range map[string]string{"": "KAFKA-15653", "Other.place": ""} {
		f := Failure{
			Root:  Sighting{Violation: &Violation{Kind: judge.KindLoggedBug, Facts: Facts{CodePlace: place}}},
			Worst: Sighting{Violation: &Violation{Facts: Facts{KnownFlaw: "KAFKA-15653"}}},
		}
		if got := f.KnownBug(); got != want {
			t.Errorf("in %q it is named %q", place, got)
		}
	}
}
