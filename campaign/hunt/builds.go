package hunt

import (
	"cmp"
	"slices"
	"strings"

	"soak/results/huntreport"
)

// buildBook remembers what each build has shown, as any of them may be a later hunt's baseline.
type buildBook struct {
	byIdentity map[string]*buildMemory
	// Those of the last hunt. Without an identity, as in pods, one forgets all at the next hunt.
	hunted, baseline *buildMemory
}

// buildMemory is what all runs on one build have shown.
type buildMemory struct {
	identity  string
	version   string
	sightings []sighting
	// passes counts the probes in which a check has passed, by its name and version.
	passes        map[string]map[int16]int
	untested      []string // the checks that the last probe could not make
	probes        int      // as a baseline
	working       []string // the checks that the last probe has passed in all versions
	hadDefaultRun bool
}

// sighting is a failure with one name, cause and harm, and with the versions of a check.
type sighting struct {
	found huntreport.Finding
	runs  int
}

func (b *buildBook) beginHunt(hunted, baseline string) {
	if b.byIdentity == nil {
		b.byIdentity = map[string]*buildMemory{}
	}
	delete(b.byIdentity, "")
	b.hunted, b.baseline = b.memoryOf(hunted), b.memoryOf(baseline)
}

func (b *buildBook) memoryOf(identity string) *buildMemory {
	if b.byIdentity[identity] == nil {
		b.byIdentity[identity] = &buildMemory{identity: identity, passes: map[string]map[int16]int{}}
	}
	return b.byIdentity[identity]
}

func (m *buildMemory) take(t *Task, o *Outcome) {
	m.version = cmp.Or(m.version, o.Version)
	m.hadDefaultRun = m.hadDefaultRun || (t.kind() == defaultPart && o.isJudged())
	for _, found := range o.Findings {
		m.see(found)
	}
	if t.kind() != probePart || (!o.isJudged() && o.Verdict != huntreport.Inconclusive) {
		return
	}
	m.working = o.Working
	if !t.OnBaseline {
		return
	}
	m.probes++
	m.untested = o.Untested
	for check, versions := range o.Passed {
		if m.passes[check] == nil {
			m.passes[check] = map[int16]int{}
		}
		for _, version := range versions {
			m.passes[check][version]++
		}
	}
}

func (m *buildMemory) see(found huntreport.Finding) {
	at := slices.IndexFunc(m.sightings, func(s sighting) bool {
		return s.found.Key() == found.Key() && s.found.Rank == found.Rank && slices.Equal(s.found.Versions, found.Versions)
	})
	if at < 0 {
		at = len(m.sightings)
		m.sightings = append(m.sightings, sighting{found: found})
	}
	m.sightings[at].runs++
}

// sightingsOf are those of the same failure, with no less harm.
func (m *buildMemory) sightingsOf(f *huntreport.Finding) (same []sighting) {
	for _, s := range m.sightings {
		hasName := s.found.ID == f.ID && s.found.KnownBug == f.KnownBug
		hasCause := f.Cause == "" || shareFault(s.found.Cause, f.Cause)
		if hasName && hasCause && s.found.Rank >= f.Rank {
			same = append(same, s)
		}
	}
	return same
}

func (m *buildMemory) runsThatShowed(f *huntreport.Finding) (runs int) {
	for _, s := range m.sightingsOf(f) {
		runs += s.runs
	}
	return runs
}

// cleanProbes counts those that have not had a check's wrong result, in the version with the most.
// A version in which the build has shown it does not count.
func (m *buildMemory) cleanProbes(f *huntreport.Finding) (clean int) {
	same := m.sightingsOf(f)
	for _, version := range f.Versions {
		hasVersion := func(s sighting) bool { return slices.Contains(s.found.Versions, version) }
		if slices.ContainsFunc(same, hasVersion) {
			continue
		}
		runs := m.passes[strings.TrimPrefix(f.ID, probePrefix)][version]
		for _, s := range m.sightings {
			if s.found.ID == f.ID && hasVersion(s) { // with less harm
				runs += s.runs
			}
		}
		clean = max(clean, runs)
	}
	return clean
}
