package gate

import (
	"slices"
	"time"

	"soak/checkers"
	"soak/history/failure"
	"soak/internal/yamlfile"
)

// The parts of a hunt give one defect different names. This file lets an entry accept its failure
// under another name, by the facts that `soak accept` has written down. Gates use only the names.

// defectFacts identify a failure without its name.
type defectFacts struct {
	failure.Facts
	rank    failure.Rank
	aliases []string // the other names of a finding of the search
}

func (k *Known) readFacts(o *yamlfile.Object) {
	d := &defectFacts{}
	var rank string
	o.Text("rank", &rank, "")
	o.Text("request", &d.Request, "")
	o.Text("field", &d.Field, "")
	o.Text("got", &d.Got, "")
	o.Text("due", &d.Due, "")
	o.Text("place", &d.Place, "")
	o.Text("odd", &d.Odd, "")
	yamlfile.Values(o, "aliases", &d.aliases, func(name string) (string, error) { return name, nil })
	_ = d.rank.UnmarshalText([]byte(rank)) // an unknown name gives no rank
	if d.rank == 0 {
		o.Fail("rank", "soak accept writes the facts", "want the rank of the worst harm to accept, such as failing-request")
	}
	k.facts = d
}

// covers reports whether a finding is the accepted defect, and does no worse harm.
func (d *defectFacts) covers(found *defectFacts) bool {
	if found.rank == 0 || found.rank > d.rank {
		return false
	}
	havePlaces := d.Place != "" && found.Place != ""
	isShared := func(name string) bool { return slices.Contains(found.aliases, name) }
	if !havePlaces && slices.ContainsFunc(d.aliases, isShared) {
		return true
	}
	if found.rank == failure.Loss && !havePlaces { // many losses show in the same field
		return false
	}
	return d.SameDefect(d.rank, &found.Facts, found.rank)
}

// acceptByFacts returns the words of the first entry that covers a finding; "" if none does.
func acceptByFacts(entries []Known, id string, found *defectFacts, now time.Time) string {
	for _, k := range entries {
		if k.facts != nil && k.facts.covers(found) && now.Before(k.Until) {
			use := FailureUse{ID: id, AcceptedAs: k.Signature()}
			return k.Words() + use.otherName()
		}
	}
	return ""
}

// acceptAlike returns the words of an entry that has a run's failure under another name. A failure
// that has exceeded the limits of its own entry stays unaccepted.
func (p *Plan) acceptAlike(f *checkers.Failure, scenario string, now time.Time) string {
	hasOwnEntry := slices.ContainsFunc(p.Known, func(k Known) bool { return k.names(f, now) })
	if hasOwnEntry || f.Unsure || knownBugOf(f) != "" {
		return ""
	}
	entries := slices.Concat(p.Known, p.KnownOfProbe)
	entries = slices.DeleteFunc(entries, func(k Known) bool { return k.beyond(scenario, f) != "" })
	found := &defectFacts{Facts: f.Facts(), rank: f.Rank, aliases: append([]string{f.ID}, f.Aliases()...)}
	return acceptByFacts(entries, f.ID, found, now)
}

// AcceptedCheck says who answers for a check of the probe in a hunt. It is "" unless entries accept
// each wrong result of that check. The facts describe only one result, so they count only if the
// check has no other, and no entry of its own.
func (p *Plan) AcceptedCheck(check string, wrong []ProbeResult, facts failure.Facts, now time.Time) (owner string) {
	wrong = slices.DeleteFunc(slices.Clone(wrong), func(r ProbeResult) bool { return r.Name != check })
	hasOwnEntry := slices.ContainsFunc(p.KnownOfProbe, func(k Known) bool { return k.Failure == check })
	if !hasOwnEntry && len(wrong) == 1 {
		entries := slices.Concat(p.Known, p.KnownOfProbe)
		entries = slices.DeleteFunc(entries, func(k Known) bool { return k.Scenario != "" })
		return acceptByFacts(entries, check, &defectFacts{Facts: facts, rank: wrong[0].Harm.Triage()}, now)
	}
	for _, result := range wrong {
		at := slices.IndexFunc(p.KnownOfProbe, func(k Known) bool { return k.Accepts(result) })
		if at < 0 {
			return ""
		}
		owner = p.KnownOfProbe[at].Words()
	}
	return owner
}
