package observe

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"

	"soak/checkers"
	"soak/history"
	"soak/history/failure"
	"soak/internal/night"
	"soak/results/narrate"
	"soak/results/report"
	"soak/results/words"
)

// This file splits a failure whose ID many bugs share.

// share is the violations of a failure that have one cause, or one request.
type share struct {
	cause   failure.Cause
	request string
	first   checkers.Sighting
}

// split gives each share a finding. If there are several, each tells its own first violation.
func split(whole failure.Finding, shares []share) (all []failure.Finding) {
	if len(shares) == 0 {
		return []failure.Finding{whole}
	}
	for _, s := range shares {
		found := whole
		found.Cause, found.Request = s.cause, s.request
		if len(shares) > 1 {
			own := (&checkers.Failure{ID: whole.ID, Root: s.first}).Facts()
			found.Sentence = words.Shorten(narrate.Deed(s.first.Violation), sentenceLength)
			found.Facts.Object, found.Facts.Sent, found.Facts.Received = own.Object, own.Sent, own.Received
			if s.request != "" {
				found.Facts = own
			}
		}
		all = append(all, found)
	}
	return all
}

// byRequest has a share for each request that gets the error in a failure's ID. It has none if the
// ID names no error, or names the request too.
func byRequest(r *checkers.Report, f *checkers.Failure) (shares []share) {
	for _, v := range violationsOf(r, f) {
		request, code, isError := strings.Cut(v.Facts.Symptom, " ")
		isInID := isError && v.Checker == checkers.Responses && strings.HasSuffix(f.ID, ":"+code)
		isListed := slices.ContainsFunc(shares, func(s share) bool { return s.request == request })
		if isInID && !isListed {
			shares = append(shares, share{request: request, first: v})
		}
	}
	return shares
}

// byCause has a share for each kind of fault that is blamed for a loss, and one for the losses
// without a blame.
func byCause(faults faultsByRound, r *checkers.Report, f *checkers.Failure) (shares []share) {
	var blamed, unblamed []share
	for _, v := range violationsOf(r, f) {
		if cause := faults.causeOf(v.Violation); cause != "" {
			blamed = append(blamed, share{cause: cause, first: v})
		} else if v.Harm() == checkers.HarmLoss {
			unblamed = append(unblamed, share{cause: failure.UnknownCause, first: v})
		}
	}
	unknown := share{cause: failure.UnknownCause, first: f.Worst}
	if blamed == nil {
		return []share{unknown}
	}
	for _, s := range unblamed {
		// A checker that blames no fault has only seen a consequence.
		if slices.ContainsFunc(blamed, func(other share) bool { return other.first.Checker == s.first.Checker }) {
			blamed = append(blamed, s)
		}
	}
	if hasUnkeptLosses(r, f) {
		blamed = append(blamed, unknown)
	}
	// A fault that is certain in one violation explains those that leave it open.
	slices.SortStableFunc(blamed, func(a, b share) int { return cmp.Compare(len(a.cause.Faults()), len(b.cause.Faults())) })
	var explained []string
	for _, s := range blamed {
		if !slices.ContainsFunc(s.cause.Faults(), func(kind string) bool { return slices.Contains(explained, kind) }) {
			shares = append(shares, s)
			explained = append(explained, s.cause.Faults()...)
		}
	}
	return shares
}

// hasUnkeptLosses reports whether the verdict has only counted some, so that their causes are
// unknown.
func hasUnkeptLosses(r *checkers.Report, f *checkers.Failure) bool {
	return slices.ContainsFunc(signaturesOf(r, f), func(s failure.Signature) bool { return s.HasMore && s.Rank == failure.Loss })
}

// faultsByRound reads the faults of a run, or those of a night's rounds, when they are needed. A
// plain run is round 0.
type faultsByRound struct {
	dir  string
	read map[int][]history.Fault
}

func faultsIn(dir string) faultsByRound {
	return faultsByRound{dir: dir, read: map[int][]history.Fault{}}
}

// causeOf is "" if the violation blames no fault.
func (f faultsByRound) causeOf(v *checkers.Violation) failure.Cause {
	round := v.Facts.Round
	if _, isRead := f.read[round]; !isRead {
		f.read[round] = readFaults(f.dir, round)
	}
	var kinds []string
	for _, fault := range f.read[round] {
		if v.Facts.Blames(fault.ID) {
			kinds = append(kinds, fault.Kind)
		}
	}
	return failure.CauseOf(kinds)
}

// readFaults has none if the records are gone.
func readFaults(dir string, round int) []history.Fault {
	if dir == "" {
		return nil
	}
	if round == 0 {
		return report.ReadFaults(dir)
	}
	journal, err := night.Read(dir)
	if err != nil {
		return nil
	}
	for i := range journal.Done {
		if kept := &journal.Done[i]; kept.Number == round && kept.Kept(dir) != "" {
			return report.ReadFaults(filepath.Join(dir, kept.Kept(dir)))
		}
	}
	return nil
}
