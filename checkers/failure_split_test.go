package checkers

import (
	"strings"
	"testing"

	"soak/checkers/internal/judge"
	"soak/history"
)

func TestViolationsShareAFailureOnlyWithAnObjectAndInTime(t *testing.T) {
	in := func(topic string, partition int32) Violation {
		return Violation{Nodes: []int32{1}, Facts: Facts{Topic: topic, Partition: &partition}}
	}
	during := func(place string, v Violation) Violation {
		v.Place = place
		return v
	}
	ofProducer := func(id string, v Violation) Violation {
		v.Evidence = []string{`{"wire":{"producer":{"id":` + id + `,"epoch":0}}}`}
		return v
	}
	onNode := func(n int32) Violation { return Violation{Nodes: []int32{n}} }
	ofGroup := Violation{Nodes: []int32{1}, Facts: Facts{Group: "g"}}
	const loss, duplicate, reuse = "acked-records/lost-tail@1", "no-duplicates/duplicate@9", "producer-state/producer-id-reused@1"
	for name, c := range map[string]struct {
		cause, effect string
		of, to        Violation
		want          string
	}{
		"one partition":        {loss, duplicate, in("a", 0), in("a", 0), "records-lost*2"},
		"another partition":    {loss, duplicate, in("a", 0), in("a", 1), "records-lost*1 records-duplicated*1"},
		"a group":              {loss, "committed-offsets/offset-commit-lost@9", in("a", 0), ofGroup, "records-lost*1 offsets-lost*1"},
		"a coordinator's log":  {loss, "committed-offsets/offset-commit-lost@9", in(judge.OffsetsLog, 3), ofGroup, "records-lost*2"},
		"the reused id":        {reuse, duplicate, ofProducer("7", onNode(1)), ofProducer("7", in("a", 0)), "producer-id-reused*2"},
		"a writer without one": {reuse, loss, ofProducer("7", onNode(1)), in("a", 0), "records-lost*1 producer-id-reused*1"},
		"one node":             {"no-crash/panic@1", "no-crash/unasked-exit@1", onNode(1), onNode(1), "panic*2"},
		"another node":         {"no-crash/panic@1", "no-crash/unasked-exit@1", onNode(1), onNode(2), "panic*1 unasked-exit*1"},
		"the metadata":         {"single-leader-proposing/two-leaders@1", loss, onNode(2), in("a", 0), "two-leaders*2"},
		"one wrong response":   {"responses/wrong-response:InitProducerId@1", duplicate, onNode(1), in("a", 0), "records-duplicated*1 wrong-response:InitProducerId*1"},
		"after a fault":        {loss, "responses/wrong-response:DescribeProducers@9", during("steady", in("a", 0)), during("kill", in("a", 0)), "records-lost*2"},
		"before any fault": {
			loss, "responses/wrong-response:DescribeProducers@9", during("steady", in("a", 0)), during("steady", in("a", 0)),
			"records-lost*1 wrong-response:DescribeProducers*1",
		},
		"an offset that is given twice": {loss, "acked-records/inconsistent-offset:given twice@9", in("a", 0), in("a", 0), "records-lost*1 offset-given-twice*1"},
	} {
		r := reportOfViolations(t, c.cause, c.effect)
		places := []Violation{c.of, c.to}
		for _, verdict := range r.Verdicts {
			for i := range verdict.Violations {
				v, at := &verdict.Violations[i], places[0]
				at.Kind, at.Time, at.Facts.Symptom = v.Kind, v.Time, v.Facts.Symptom
				*v, places = at, places[1:]
			}
		}
		r.Verdicts = append(r.Verdicts, Verdict{Checker: Coverage, Measures: []Measure{{Name: "faults", Seen: 1}}})
		if got := strings.Join(identitiesOf(r), " "); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
		if all := r.Failures(); len(all) > 1 && (all[1].Broad == nil || all[1].Broad.Violations != 2) {
			t.Errorf("%s: the broad failure is %+v", name, all[1].Broad)
		}
	}
}

func TestFailuresAreRankedByWhatTheyDoToClients(t *testing.T) {
	search := Verdict{Checker: Sequences, Outcome: Violated}
	for _, text := range []string{"refused a none", "refused b unknown", "wrong-value c failure", "unguarded d failure", "refused e hang", "forgotten f ", "wrong-value g data"} {
		words := strings.Split(text, " ")
		finding := &history.SearchFinding{Harm: words[0], Signature: words[1], Impact: words[2]}
		search.Violations = append(search.Violations, Violation{Kind: finding.Harm, Facts: Facts{Symptom: finding.Signature, Sequence: finding}})
	}
	order := func(r *Report) string { return strings.ReplaceAll(strings.Join(identitiesOf(r), " "), "*1", "") }

	r := reportOfViolations(t, "balance/placement@1", "responses/fatal-error:JoinGroup X@100", "group-progress/group-stuck@1", "no-crash/panic@100")
	r.Verdicts = append(r.Verdicts, search)
	const want = "forgotten:f wrong-value:g panic group-stuck refused:e fatal-error:X wrong-value:c unguarded:d placement refused:b refused:a"
	r.Verdicts[1].Violations[0].Facts.Group, r.Verdicts[2].Violations[0].Facts.Group = "one", "another"
	if got := order(r); got != want {
		t.Errorf("with a load:\n got %s\nwant %s", got, want)
	}
	if got := order(&Report{Verdicts: []Verdict{search}}); got != "refused:a refused:b wrong-value:c unguarded:d refused:e forgotten:f wrong-value:g" {
		t.Errorf("a search alone has lost its order: %s", got)
	}
}

func TestAConsequenceNeverComesBeforeItsCause(t *testing.T) {
	for effect, want := range map[string]int{"read-committed/early-read@9": 1, "read-committed/early-read@1": 2} {
		r := reportOfViolations(t, "coordinator-state/timeout-missed@5", effect)
		if got := identitiesOf(r); len(got) != want {
			t.Errorf("%s gives %v", effect, got)
		}
	}
}
