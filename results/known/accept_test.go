package known

import (
	"strings"
	"testing"

	"soak/checkers"
	"soak/history/failure"
)

func lossAfter(cause failure.Cause) *failure.Finding {
	return &failure.Finding{
		Name: failure.Name{ID: "records-lost", Cause: cause}, Rank: failure.Loss, Facts: failure.Facts{Place: "Log.read"},
		Damage:     failure.Damage{Violations: 1, Lost: 10, Losses: 10},
		Signatures: []failure.Signature{{Checker: "acked-records", Kind: "lost-tail", Place: "kill", Rank: failure.Loss}},
	}
}

func wrongCheck(check string, rank failure.Rank, versions ...int16) *failure.Finding {
	return &failure.Finding{Name: failure.OfCheck(check), Rank: rank, Versions: versions, Facts: failure.Facts{Request: "Fetch", Field: "Offset"}}
}

func TestALossIsAcceptedOnlyAfterTheFaultOfItsEntry(t *testing.T) {
	for _, entry := range []string{
		"failure: records-lost", "signature: acked-records/lost-tail", "failure: isr-lacks-committed, kinds: [acked-records/lost-tail]",
		"failure: panic, facts: {rank: loss, place: Log.read}",
	} {
		for _, c := range []struct {
			after, cause failure.Cause
			refused      string
		}{
			{"kill", "kill", ""},
			{"kill", "kill or pause", ""},
			{"pause or kill", "kill or pause", ""},
			{"unknown", "unknown", ""},
			{"kill or pause", "kill", "only after kill or pause"},
			{"power-loss", "kill", "only after power-loss"},
			{"kill", "unknown", "only after kill"},
			{"unknown", "kill", "only for an unknown reason"},
			{"", "power-loss", ", after: power-loss, "},
		} {
			x := lossAfter(c.cause)
			x.Broad = &failure.Finding{Name: failure.Name{ID: "isr-lacks-committed"}, Rank: failure.Loss, Damage: x.Damage}
			d := fileOf(t, entry+", after: "+string(c.after)+" ").AcceptAlike(x, "", today)
			if (d.By == "") != (c.refused != "") || !strings.Contains(d.Refused, c.refused) {
				t.Errorf("%s, after: %s: a loss after %s gives %+v", entry, c.after, c.cause, d)
			}
		}
	}
}

func TestWhatAnEntryAccepts(t *testing.T) {
	signed, unmeasured := lossAfter(""), lossAfter("kill")
	signed.KnownBug, unmeasured.Damage = "KAFKA-19690", failure.Damage{}
	const fatal = "fatal-error:UNKNOWN_SERVER_ERROR"
	ofProduce := &failure.Finding{Name: failure.Name{ID: fatal, Request: "Produce"}, Rank: failure.FailingRequest}
	const check = "probe: fetch, versions: [0, 1], harm: hang"
	const alike = `failure: "wrong-response:x", facts: {rank: hang, request: Fetch, field: Offset}`
	for name, c := range map[string]struct {
		entry string
		x     *failure.Finding
		want  bool
	}{
		"a known bug needs no cause":     {"known_bug: all", signed, true},
		"a known bug is not that loss":   {"failure: records-lost, after: power-loss", signed, false},
		"unknown damage, and no limit":   {"failure: records-lost, after: kill", unmeasured, true},
		"unknown damage, and max_lost":   {"failure: records-lost, after: kill, max_lost: 9", unmeasured, false},
		"unknown damage, and violations": {`failure: "` + fatal + `", max_violations: 9`, ofProduce, false},
		"any request":                    {`failure: "` + fatal + `", max_lost: 0`, ofProduce, true},
		"its request":                    {`failure: "` + fatal + `", request: Produce`, ofProduce, true},
		"another request":                {`failure: "` + fatal + `", request: DescribeGroups`, ofProduce, false},
		"a check":                        {check, wrongCheck("fetch", failure.Hang, 0, 1), true},
		"a check with less harm":         {check, wrongCheck("fetch", failure.FailingRequest, 1), true},
		"a check in a further version":   {check, wrongCheck("fetch", failure.Hang, 1, 12), false},
		"a check with worse harm":        {check, wrongCheck("fetch", failure.Crash, 1), false},
		"another check":                  {check, wrongCheck("acks-0", failure.Hang, 1), false},
		"a check by facts":               {alike, wrongCheck("fetch", failure.Hang, 4), true},
		"worse than the facts":           {alike, wrongCheck("fetch", failure.WrongData, 4), false},
		"facts of a scenario":            {alike + ", scenario: kill", wrongCheck("fetch", failure.Hang, 4), false},
		"facts of its own entry":         {check + ", facts: {rank: hang, request: Fetch, field: Offset}", wrongCheck("fetch", failure.Hang, 4), false},
	} {
		if d := fileOf(t, c.entry).AcceptAlike(c.x, "kill", today); (d.By != "") != c.want {
			t.Errorf("%s: %+v", name, d)
		}
		if d := fileOf(t, c.entry).AcceptAlike(c.x, "kill", today.AddDate(1, 0, 0)); d.By != "" {
			t.Errorf("%s, after the last day: %+v", name, d)
		}
		if d := (*File)(nil).AcceptAlike(c.x, "kill", today); d.By != "" {
			t.Errorf("%s, without a file: %+v", name, d)
		}
	}
}

func TestFactsCoverOnlyTheSameDefectWithNoWorseHarm(t *testing.T) {
	offset := failure.Facts{Request: "Fetch", Field: "Offset"}
	at := func(place string) failure.Facts {
		return failure.Facts{Request: "Fetch", Field: "Offset", Place: place}
	}
	with := func(facts failure.Facts, rank failure.Rank, aliases ...string) failure.Finding {
		return failure.Finding{Facts: facts, Rank: rank, Aliases: aliases}
	}
	for name, c := range map[string]struct {
		accepted, found failure.Finding
		want            bool
	}{
		"the same field":            {with(offset, failure.Hang), with(offset, failure.Hang), true},
		"less harm":                 {with(offset, failure.Hang), with(offset, failure.Slow), true},
		"worse harm":                {with(offset, failure.Hang), with(offset, failure.BrokenInvariant), false},
		"no rank":                   {with(offset, failure.Hang), with(offset, 0), false},
		"another field":             {with(offset, failure.Hang), with(failure.Facts{Request: "Fetch", Field: "Key"}, failure.Hang), false},
		"no facts":                  {with(failure.Facts{}, failure.Hang), with(failure.Facts{}, failure.Hang), false},
		"a loss by its field":       {with(offset, failure.Loss), with(offset, failure.Loss), false},
		"a loss by its place":       {with(at("Log.read"), failure.Loss), with(at("Log.read"), failure.Loss), true},
		"a new loss at the place":   {with(at("Log.read"), failure.Crash), with(at("Log.read"), failure.Loss), false},
		"another place":             {with(at("Log.read"), failure.Crash), with(at("Log.roll"), failure.Crash), false},
		"an alias":                  {with(failure.Facts{}, failure.Hang, "a"), with(offset, failure.Hang, "b", "a"), true},
		"an alias with worse harm":  {with(failure.Facts{}, failure.Hang, "a"), with(offset, failure.Crash, "a"), false},
		"an alias at another place": {with(at("Log.read"), failure.Hang, "a"), with(at("Log.roll"), failure.Hang, "a"), false},
	} {
		c.found.ID = "wrong-response:x"
		if got := (&Entry{Defect: &c.accepted}).resembles(&c.found); got != c.want {
			t.Errorf("%s: covered is %v", name, got)
		}
	}
}

func TestAWrittenEntryAcceptsItsFinding(t *testing.T) {
	signed, unmeasured := lossAfter(""), lossAfter("unknown")
	signed.KnownBug, unmeasured.Damage = "KAFKA-19690", failure.Damage{}
	ofSearch := &failure.Finding{Name: failure.Name{ID: "wrong-response:<x>"}, Checker: checkers.Sequences, Aliases: []string{"null"}, Rank: failure.Hang}
	for want, x := range map[string]*failure.Finding{
		`failure: records-lost, after: "kill or pause", max_lost: 20, max_violations: 10, rank: loss`: lossAfter("kill or pause"),
		`failure: records-lost, after: unknown, rank: loss`:                                           unmeasured,
		`known_bug: "KAFKA-19690", max_lost: 20, max_violations: 10, rank: loss`:                      signed,
		`failure: "wrong-response:\x3cx>", max_lost: 0, rank: hang`:                                   ofSearch,
		`failure: "fatal-error:X", request: Fetch, max_lost: 0`:                                       {Name: failure.Name{ID: "fatal-error:X", Request: "Fetch"}},
		`probe: fetch, versions: [0, 1], harm: hang`:                                                  wrongCheck("fetch", failure.Hang, 0, 1),
	} {
		entry := EntryFor(x, "kill", today)
		if entry.KnownBug == "" {
			entry.Defect = DefectOf(x)
		}
		f, err := Parse("known.yaml", []byte("known_failures: ["+entry.String()+"]"), today)
		if err != nil || entry.Subject() != want || f.Accept(x, "kill", today).By == "" || f.Entries[0].String() != entry.String() {
			t.Errorf("%s: %v", entry, err)
		}
	}
}

func TestASuggestedEntryDoesNotAcceptTheLossOfEverything(t *testing.T) {
	for _, c := range []struct{ lost, acked, limit int64 }{{100, 27_505, 200}, {14_800, 27_505, 27_504}, {50, 50, 50}, {50, 0, 100}} {
		if got := lossLimit(failure.Damage{Lost: c.lost, Losses: c.lost, Acked: c.acked}); got != c.limit {
			t.Errorf("%d of %d records lost give max_lost: %d, want %d", c.lost, c.acked, got, c.limit)
		}
	}
}
