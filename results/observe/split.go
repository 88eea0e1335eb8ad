package observe

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"

	"soak/checkers"
	"soak/history"
	"soak/history/failure"
	"soak/internal/input/night"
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

// split makes a copy of a finding for each share, with that share's cause or request. If there are
// several, each copy describes the first violation of its own share.
func split(whole failure.Finding, shares []share) (all []failure.Finding) {
	if len(shares) == 0 {
		return []failure.Finding{whole}
	}
	for _, s := range shares {
		part := whole
		part.Cause, part.Request = s.cause, s.request
		if len(shares) > 1 {
			s.describeIn(&part)
		}
		all = append(all, part)
	}
	return all
}

// describeIn overwrites a finding's sentence and facts with those of the share's first violation.
// Another request has wholly other facts. Another cause of a loss differs only in the example.
func (s share) describeIn(x *failure.Finding) {
	x.Sentence = words.Shorten(narrate.Deed(s.first.Violation), sentenceLength)
	firstAlone := checkers.Failure{ID: x.ID, Root: s.first}
	facts := firstAlone.Facts()
	if s.request != "" {
		x.Facts = facts
		return
	}
	x.Facts.Object, x.Facts.Sent, x.Facts.Received = facts.Object, facts.Sent, facts.Received
}

// sharesByRequest groups a failure's violations by the request that got an error. It does so only
// for a failure whose ID ends in ":ERROR_CODE", and so does not tell the requests apart.
func sharesByRequest(r *checkers.Report, f *checkers.Failure) (shares []share) {
	for _, v := range violationsOf(r, f) {
		request, code, hasCode := strings.Cut(v.Facts.Symptom, " ") // "REQUEST ERROR_CODE"
		isErrorOfID := hasCode && v.Checker == checkers.Responses && strings.HasSuffix(f.ID, ":"+code)
		isListed := slices.ContainsFunc(shares, func(s share) bool { return s.request == request })
		if isErrorOfID && !isListed {
			shares = append(shares, share{request: request, first: v})
		}
	}
	return shares
}

// sharesByCause groups the violations of a loss by the kind of fault that is blamed for them. It
// adds the cause "unknown" if no fault is blamed, or if some losses were only counted.
func sharesByCause(faults faultsByRound, r *checkers.Report, f *checkers.Failure) []share {
	shares := causesOfViolations(faults, violationsOf(r, f))
	if len(shares) == 0 || hasUnkeptLosses(r, f) {
		shares = append(shares, share{cause: failure.UnknownCause, first: f.Worst})
	}
	return distinctCauses(shares)
}

// causesOfViolations returns a share for each violation that blames a fault. A loss that blames
// none gets the cause "unknown", but only if its checker blames faults elsewhere. A checker that
// never does has only seen a consequence of another checker's loss.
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

// distinctCauses drops each share whose cause has a kind of fault in common with one that is kept.
// It prefers precise causes, so it keeps "kill" and drops "kill or pause". It reorders shares.
func distinctCauses(shares []share) (distinct []share) {
	fewestFaultsFirst := func(a, b share) int { return cmp.Compare(len(a.cause.Faults()), len(b.cause.Faults())) }
	slices.SortStableFunc(shares, fewestFaultsFirst)
	var keptKinds []string
	isKept := func(kind string) bool { return slices.Contains(keptKinds, kind) }
	for _, s := range shares {
		kinds := s.cause.Faults()
		if !slices.ContainsFunc(kinds, isKept) {
			distinct = append(distinct, s)
			keptKinds = append(keptKinds, kinds...)
		}
	}
	return distinct
}

// hasUnkeptLosses reports whether the report has counted more losses of a failure than it has kept.
// The causes of those are unknown.
func hasUnkeptLosses(r *checkers.Report, f *checkers.Failure) bool {
	return slices.ContainsFunc(signaturesOf(r, f), func(s failure.Signature) bool { return s.HasMore && s.Rank == failure.Loss })
}

// faultsByRound reads the faults of a run, or those of a night's rounds, when they are needed. A
// plain run is round 0.
type faultsByRound struct {
	dir  string
	read map[int][]history.Fault
}

// faultsIn returns the faults of the run or night in dir. They are read on first use.
func faultsIn(dir string) faultsByRound {
	return faultsByRound{dir: dir, read: map[int][]history.Fault{}}
}

// givenFaults holds the faults of a plain run, which is round 0, so that no folder is read.
func givenFaults(faults []history.Fault) faultsByRound {
	return faultsByRound{read: map[int][]history.Fault{0: faults}}
}

// causeOf returns the kinds of the faults that a violation blames; "" if it blames none. It reads
// and caches the faults of the violation's round.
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

// readFaults reads the faults of the plain run in dir, if round is 0. Otherwise dir has a night,
// which is a series of runs, and it reads those of that round. It returns nil if the files are
// gone.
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
		done := &journal.Done[i]
		if done.Number != round {
			continue
		}
		if keptFolder := done.Kept(dir); keptFolder != "" {
			return report.ReadFaults(filepath.Join(dir, keptFolder))
		}
	}
	return nil
}
