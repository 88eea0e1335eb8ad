package known

import (
	"cmp"
	"strings"
	"testing"

	"soak/history/failure"
)

// lateTimeout is a broken invariant, with so many violations of these consequences.
func lateTimeout(rank failure.Rank, violations int64, consequences ...string) *failure.Finding {
	return &failure.Finding{
		Name: failure.Name{ID: "timeout-missed"}, Rank: rank, OwnRank: failure.BrokenInvariant,
		Kinds: []string{"coordinator-state/timeout-missed"}, Consequences: consequences, Damage: failure.Damage{Violations: violations},
	}
}

// lossAfterKill is a loss of ten records, with so many violations of these consequences.
func lossAfterKill(violations int64, consequences ...string) *failure.Finding {
	return &failure.Finding{
		Name: failure.Name{ID: "records-lost", Cause: "kill"}, Rank: failure.Loss, OwnRank: failure.Loss,
		Kinds: []string{"acked-records/lost-tail"}, Consequences: consequences,
		Damage: failure.Damage{Violations: violations, Lost: 10, Losses: 10},
	}
}

func TestAnEntryAcceptsOnlyWhatItWasWrittenFor(t *testing.T) {
	const hang, read, twice = "txn-hanging/txn-overdue", "read-committed/early-read", "exactly-once/copied-twice"
	const lacks = "replication/isr-lacks-committed"
	written := func(x *failure.Finding) string { return new(EntryFor(x, "", today)).Subject() }
	mild, hanging := lateTimeout(failure.BrokenInvariant, 1), lateTimeout(failure.BrokenInvariant, 2, hang)
	dirty := lateTimeout(failure.WrongData, 5, read)
	splitOff := &failure.Finding{Name: failure.Name{ID: "uncommitted-read"}, Rank: failure.WrongData, Broad: dirty}
	ofBug := &failure.Finding{Name: failure.Name{ID: "transaction-broken", KnownBug: "KAFKA-17754"}, Rank: failure.Loss}
	ofBug.Damage = failure.Damage{Violations: 46, Losses: 46}
	otherInvariant := &failure.Finding{Name: failure.Name{ID: "isr-lacks-committed"}, Rank: failure.BrokenInvariant, Broad: mild}
	const oldLoss, changed = "failure: records-lost, after: kill, max_lost: 20", "phantom-read/read-then-changed"
	loss := lossAfterKill(5, changed)
	besideLoss := &failure.Finding{Name: failure.Name{ID: "reads-changed"}, Rank: failure.WrongData, Broad: loss}
	for name, c := range map[string]struct {
		entries []string
		x       *failure.Finding
		refused string
	}{
		"itself":                          {[]string{written(dirty)}, dirty, ""},
		"less":                            {[]string{written(dirty)}, mild, ""},
		"worse harm":                      {[]string{written(mild)}, dirty, "this is wrong data"},
		"another kind":                    {[]string{written(mild)}, hanging, "not for " + hang},
		"another kind of that harm":       {[]string{written(dirty)}, lateTimeout(failure.WrongData, 5, twice), "not for " + twice},
		"far more wrong data":             {[]string{written(dirty)}, lateTimeout(failure.WrongData, 51, read), "max_violations is 50"},
		"two entries add up":              {[]string{written(hanging), written(dirty)}, lateTimeout(failure.WrongData, 5, hang, read), ""},
		"a name, with less harm":          {[]string{"failure: timeout-missed"}, hanging, ""},
		"a name, with worse harm":         {[]string{"failure: timeout-missed, max_lost: 0"}, dirty, "this is wrong data"},
		"a name with a rank":              {[]string{"failure: timeout-missed, rank: wrong-data"}, dirty, ""},
		"wrong data that split off":       {[]string{"failure: timeout-missed, rank: loss"}, splitOff, "no entry"},
		"an invariant that split off":     {[]string{"failure: timeout-missed"}, otherInvariant, "no entry"},
		"a name, and another invariant":   {[]string{"failure: timeout-missed"}, lateTimeout(failure.BrokenInvariant, 2, lacks), "not for " + lacks},
		"an older loss":                   {[]string{oldLoss}, loss, ""},
		"an older loss, and dirty reads":  {[]string{oldLoss}, lossAfterKill(5, changed, read), "not for " + read},
		"a loss with far more wrong data": {[]string{written(loss)}, lossAfterKill(51, changed), "max_violations is 50"},
		"wrong data beside a loss":        {[]string{written(loss)}, besideLoss, "no entry"},
		"all bugs, by a user":             {[]string{"known_bug: all"}, ofBug, ""},
		"all bugs, by an older Soak":      {[]string{"known_bug: all, why: Kafka itself has them"}, ofBug, "max_lost is 0"},
	} {
		d := fileOf(t, c.entries...).AcceptAlike(c.x, "", today)
		if (d.By == "") != (c.refused != "") || !strings.Contains(cmp.Or(d.Refused, "no entry"), c.refused) {
			t.Errorf("%s: %+v, want the refusal %q", name, d, c.refused)
		}
	}
}
