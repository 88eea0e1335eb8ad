package failure

import "testing"

func TestWhichFindingsAreTheSameFailure(t *testing.T) {
	named := func(id string, change func(*Finding)) *Finding {
		f := &Finding{Name: Name{ID: id}, Rank: Hang}
		change(f)
		return f
	}
	plain := func(id string) *Finding { return named(id, func(*Finding) {}) }
	ranked := func(rank Rank) *Finding { return named("a", func(f *Finding) { f.Rank = rank }) }
	after := func(cause Cause) *Finding { return named("a", func(f *Finding) { f.Cause = cause }) }
	failing := func(request string) *Finding { return named("a", func(f *Finding) { f.Request = request }) }
	thrown := func(id, place string) *Finding { return named(id, func(f *Finding) { f.Facts.Place = place }) }
	bug := func(id, bug string) *Finding { return named(id, func(f *Finding) { f.KnownBug = bug }) }
	in := func(versions ...int16) *Finding { return named("a", func(f *Finding) { f.Versions = versions }) }
	wrong := func(id string, rank Rank, facts Facts) *Finding {
		return named(id, func(f *Finding) { f.Rank, f.Facts = rank, facts })
	}
	offset := Facts{Request: "OffsetFetch", Field: "Offset"}
	type answers struct{ covers, shows, resembles bool }
	same, possible, alike, other := answers{true, true, true}, answers{false, true, true}, answers{resembles: true}, answers{}
	for name, c := range map[string]struct {
		found, sought *Finding
		want          answers
	}{
		"one name":             {plain("a"), plain("a"), same},
		"two names":            {plain("a"), plain("b"), other},
		"a former name":        {named("b", func(f *Finding) { f.Aliases = []string{"a"} }), plain("a"), same},
		"more harm":            {ranked(Crash), ranked(Hang), same},
		"less harm":            {ranked(Hang), ranked(Crash), alike},
		"another fault":        {after("kill"), after("pause"), alike},
		"a certain fault":      {after("kill"), after("kill or pause"), same},
		"an open fault":        {after("kill or pause"), after("kill"), possible},
		"another request":      {failing("Fetch"), failing("Produce"), alike},
		"one place":            {thrown("a", "A.b"), thrown("b", "A.b"), same},
		"another place":        {thrown("a", "A.b"), thrown("a", "A.c"), other},
		"one known bug":        {bug("a", "KAFKA-1"), bug("b", "KAFKA-1"), same},
		"a known bug's name":   {bug("a", "KAFKA-1"), plain("a"), other},
		"some of the versions": {in(4), in(4, 5), possible},
		"another version":      {in(4), in(5), alike},
		"one wrong field":      {wrong("a", Hang, offset), wrong("b", Hang, offset), alike},
		"another field":        {wrong("a", Hang, offset), wrong("b", Hang, Facts{Request: "OffsetFetch", Field: "Metadata"}), other},
		"only one is a loss":   {wrong("a", Loss, offset), wrong("b", Hang, offset), other},
		"only one is odd":      {wrong("a", Hang, offset), wrong("b", Hang, Facts{Request: "OffsetFetch", Field: "Offset", Odd: "v1"}), other},
	} {
		if got := (answers{Covers(c.found, c.sought), Shows(c.found, c.sought), Resembles(c.found, c.sought)}); got != c.want {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}

func TestARunBesideOtherFailuresIsCleanOnlyIfItCouldHaveShownTheSoughtOne(t *testing.T) {
	lost, stopped := Signature{Checker: "acked-records", Kind: "lost"}, Signature{Checker: "liveness", Kind: "stopped"}
	sought := Finding{Name: Name{ID: "records-lost", Cause: "kill"}, Checker: lost.Checker, Signatures: []Signature{lost}}
	failed := Observation{Judged: Scope{Schedule: "default run", MissedMinimums: map[string]int64{"aborts": 4}, Faults: []string{"kill"}}}
	frequent := Finding{Name: Name{ID: "frequent"}, Incomplete: true, Signatures: []Signature{lost, {Checker: lost.Checker}}}
	beside := func(other Finding) func(*Observation) {
		return func(o *Observation) { o.Findings = []Finding{other} }
	}
	for name, c := range map[string]struct {
		change func(*Observation)
		want   Answer
	}{
		"as far":                   {func(*Observation) {}, Clean},
		"another schedule":         {func(o *Observation) { o.Judged.Schedule = "upgrade" }, Unjudged},
		"fewer faults":             {func(o *Observation) { o.Judged.MissedMinimums = map[string]int64{"faults": 9} }, Unjudged},
		"stopped earlier":          {func(o *Observation) { o.Judged.MissedMinimums = map[string]int64{"aborts": 1} }, Unjudged},
		"its kill has failed":      {func(o *Observation) { o.Judged.Faults = nil }, Unjudged},
		"without idempotence":      {func(o *Observation) { o.Gaps = []Gap{{Name: "idempotence"}} }, Unjudged},
		"its checker is undecided": {func(o *Observation) { o.Judged.Decided = nil }, Unjudged},
		"an unrelated failure":     {beside(Finding{Name: Name{ID: "stop"}, Signatures: []Signature{stopped}}), Clean},
		"a loss of another cause":  {beside(Finding{Name: Name{ID: sought.ID, Cause: "pause"}}), Clean},
		"as a consequence":         {beside(Finding{Name: Name{ID: "stop"}, Signatures: []Signature{stopped, lost}}), Unjudged},
		"among dropped violations": {beside(frequent), Unjudged},
		"each symptom was kept": {func(o *Observation) {
			o.Findings, o.Judged.WithEachSymptom = []Finding{frequent}, []string{lost.Checker}
		}, Clean},
		"as a known bug": {beside(Finding{Name: Name{ID: sought.ID, KnownBug: "KAFKA-1"}}), Unjudged},
	} {
		o := failed
		o.Judged.Decided = []string{lost.Checker}
		if c.change(&o); o.SaysBeside(&failed, &sought) != c.want {
			t.Errorf("%s: the answer is %d, want %d", name, o.SaysBeside(&failed, &sought), c.want)
		}
	}
}

func TestAnErrorThatValidRequestsGetIsOneDefectInEveryCheck(t *testing.T) {
	refused := func(check, due string) *Finding {
		return &Finding{Name: OfCheck(check), Facts: Facts{Request: "Produce", Got: "NOT_ENOUGH_REPLICAS_AFTER_APPEND", Due: due}}
	}
	keyless := refused("keyless-record", "INVALID_RECORD")
	if !Resembles(refused("acks-all", "NONE"), keyless) {
		t.Error("the error of a valid write is another defect")
	}
	if Resembles(refused("bad-checksum", "CORRUPT_MESSAGE"), keyless) {
		t.Error("two checks that each get a wrong error are one defect")
	}
}
