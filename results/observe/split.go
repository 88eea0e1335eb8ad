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

// split makes a copy of a finding for each share. If there are several, each copy takes its words
// and facts from its share's first violation.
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

// byCause has a share for each kind of fault that is blamed for a loss. Losses without a blame have
// the cause "unknown".
func byCause(faults faultsByRound, r *checkers.Report, f *checkers.Failure) []share {
	shares := causesOfViolations(faults, violationsOf(r, f))
	if len(shares) == 0 || hasUnkeptLosses(r, f) {
		shares = append(shares, share{cause: failure.UnknownCause, first: f.Worst})
	}
	return distinctCauses(shares)
}

// causesOfViolations has a share for each violation that blames a fault. It adds each loss that
// does not, if its checker has blamed others. Any other checker has only seen a consequence.
func causesOfViolations(faults faultsByRound, violations []checkers.Sighting) (shares []share) {
	hasBlamed := map[string]bool{} // by checker
	var unblamed []checkers.Sighting
	for _, v := range violations {
		if cause := faults.causeOf(v.Violation); cause != "" {
			shares = append(shares, share{cause: cause, first: v})
			hasBlamed[v.Checker] = true
		} else {
			unblamed = append(unblamed, v)
		}
	}
	for _, v := range unblamed {
		if hasBlamed[v.Checker] && v.Harm() == checkers.HarmLoss {
			shares = append(shares, share{cause: failure.UnknownCause, first: v})
		}
	}
	return shares
}

// distinctCauses keeps one share for each kind of fault. A fault that is certain in one violation
// explains those that leave it open, so "kill" takes the place of "kill or pause".
func distinctCauses(shares []share) (distinct []share) {
	slices.SortStableFunc(shares, func(a, b share) int { return cmp.Compare(len(a.cause.Faults()), len(b.cause.Faults())) })
	var explained []string
	for _, s := range shares {
		isExplained := slices.ContainsFunc(s.cause.Faults(), func(kind string) bool { return slices.Contains(explained, kind) })
		if !isExplained {
			distinct = append(distinct, s)
			explained = append(explained, s.cause.Faults()...)
		}
	}
	return distinct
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
