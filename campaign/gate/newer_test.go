package gate

import (
	"slices"
	"strings"
	"testing"

	"soak/checkers"
)

// finding is a run with one violation of each "checker/kind".
func finding(kinds string) *checkers.Report {
	rep := &checkers.Report{Outcome: checkers.Violated}
	for word := range strings.FieldsSeq(kinds) {
		checker, kind, _ := strings.Cut(word, "/")
		at := slices.IndexFunc(rep.Verdicts, func(v checkers.Verdict) bool { return v.Checker == checker })
		if at < 0 {
			at, rep.Verdicts = len(rep.Verdicts), append(rep.Verdicts, checkers.Verdict{Checker: checker, Outcome: checkers.Violated})
		}
		rep.Verdicts[at].Violations = append(rep.Verdicts[at].Violations, checkers.Violation{Kind: kind, Place: "kill"})
	}
	return rep
}

func knowing(signatures ...string) string {
	text := "known_failures:\n"
	for _, s := range signatures {
		text += "  - {signature: " + s + ", after: unknown, owner: a, expires: 2030-01-01}\n"
	}
	return text
}

const (
	lacks = "replication/isr-lacks-committed"
	early = "replication/acked-early" // it came with 0.5.0, and does no worse harm
)

func TestSignaturesAcceptTheNewerKindsOfTheirFailure(t *testing.T) {
	const dropped, beyond = "producer-state/batch-dropped", "replication/read-beyond-limit" // of 0.5.0 too; the first is a loss
	for name, c := range map[string]struct {
		known, found string
		exit         int
		says         string
	}{
		"a newer kind":       {knowing(lacks), lacks + " " + early, 0, "accepted: isr-lacks-committed"},
		"an older kind":      {knowing(lacks), lacks + " " + early + " replication/logs-mismatch", 1, "no entry accepts replication/logs-mismatch @ kill"},
		"one that is as old": {knowing(lacks), lacks + " replication/last-copy-lost", 1, "no entry accepts replication/last-copy-lost @ kill"},
		"worse harm":         {knowing(lacks), lacks + " " + dropped, 1, "no entry accepts " + dropped},
		"a loss is known":    {knowing(lacks, "acked-records/lost-tail"), lacks + " acked-records/lost-tail " + dropped, 0, "accepted: "},
		"the author knew it": {knowing(lacks, early), lacks + " " + early + " " + beyond, 1, "no entry accepts " + beyond},
		"in another place":   {knowing(lacks, early+" @ pause"), lacks + " " + early, 1, "no entry accepts " + early + " @ kill"},
		"without the root":   {knowing(lacks), early, 1, "failure 1: unreplicated-ack occurred"},
		"another failure":    {knowing(lacks), lacks + " share-locks/lock-broken", 1, "failure 1: lock-broken occurred"},
	} {
		if r := gateOf(t, c.known, finding(c.found)); r.Exit != c.exit || !strings.Contains(r.Sentence, c.says) {
			t.Errorf("%s: exit %d: %s\nwant %d: %s", name, r.Exit, r.Sentence, c.exit, c.says)
		}
	}
}

func TestOnlyANewerKindMayHaveMoreViolationsThanAreKept(t *testing.T) {
	for many, exit := range map[string]int{"acked-early": 0, "isr-lacks-committed": 1, "last-copy-lost": 1} {
		rep := finding(lacks + " " + early)
		v := &rep.Verdicts[0]
		v.Measures = []checkers.Measure{{Name: "violations", Seen: 2002}}
		v.Totals = checkers.Totals{Violations: 2002, Kinds: map[string]int64{"acked-early": 1, "isr-lacks-committed": 1}}
		v.Totals.Kinds[many] += 2000
		if r := gateOf(t, knowing(lacks), rep); r.Exit != exit {
			t.Errorf("many of %s: exit %d: %s", many, r.Exit, r.Sentence)
		}
	}
}
