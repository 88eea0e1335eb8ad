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
	sightings []seenFailure
	anomalies []huntreport.Finding // as a baseline
	// repeated has the keys of the hunted findings whose repeats this build has failed.
	repeated map[string]bool
	// runsBySchedule counts the runs under faults that have a verdict. See Plan.scheduleOf.
	runsBySchedule map[string]int
	// passes counts the probes in which a check has passed, by its name and version. A check that is
	// not offered has no version.
	passes        map[string]map[int16]int
	untested      []string // the checks that the last probe could not make
	probes        int      // as a baseline
	working       []string // the checks that the last probe has passed in all versions
	searches      int
	hadDefaultRun bool
}

// seenFailure is a failure with one name, cause and harm, and with the versions of a check.
type seenFailure struct {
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
		b.byIdentity[identity] = &buildMemory{
			identity: identity, repeated: map[string]bool{}, runsBySchedule: map[string]int{}, passes: map[string]map[int16]int{},
		}
	}
	return b.byIdentity[identity]
}

func (m *buildMemory) take(t *Task, o *Outcome, schedule string) {
	m.runsBySchedule[schedule] += btoi(schedule != "" && o.isJudged())
	m.version = cmp.Or(m.version, o.Version)
	m.hadDefaultRun = m.hadDefaultRun || (t.kind() == defaultPart && o.isJudged())
	m.searches += btoi(t.kind() == searchPart && !t.Quick)
	for _, found := range o.Findings {
		m.see(found)
		if t.Repeat != nil && mayBeSame(&found, t.Repeat) {
			m.repeated[t.Repeat.Key()] = true
		}
	}
	if t.OnBaseline {
		m.anomalies = append(m.anomalies, o.Anomalies...)
	}
	for key, isShown := range o.ShownBeside {
		m.repeated[key] = m.repeated[key] || isShown
	}
	if t.kind() != probePart || (!o.isJudged() && o.Verdict != huntreport.Inconclusive) {
		return
	}
	m.working, m.untested = o.Working, o.Untested
	m.probes += btoi(t.OnBaseline)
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
	at := slices.IndexFunc(m.sightings, func(s seenFailure) bool {
		return s.found.Key() == found.Key() && s.found.Rank == found.Rank && slices.Equal(s.found.Versions, found.Versions)
	})
	if at < 0 {
		at = len(m.sightings)
		m.sightings = append(m.sightings, seenFailure{found: found})
	}
	m.sightings[at].runs++
}

// mayBeSame reports whether a finding has the name of another, a cause in common, and no less harm.
func mayBeSame(found, sought *huntreport.Finding) bool {
	hasName := found.ID == sought.ID && found.KnownBug == sought.KnownBug
	hasCause := sought.Cause == "" || shareFault(found.Cause, sought.Cause)
	return hasName && hasCause && found.Rank >= sought.Rank
}

// runsThatShowed counts those with the same failure, and no less harm. A loss that may have another
// cause counts only once the failure's own schedule has lost records here.
func (m *buildMemory) runsThatShowed(f *huntreport.Finding) (runs int) {
	for _, s := range m.sightings {
		isCertain := f.Cause == "" || hasOnlyFaultsOf(s.found.Cause, f.Cause) || m.repeated[f.Key()]
		if isCertain && mayBeSame(&s.found, f) {
			runs += s.runs
		}
	}
	return runs
}

// failuresUnderFaults counts those that no few steps repeat.
func (m *buildMemory) failuresUnderFaults() (count int) {
	for _, s := range m.sightings {
		count += btoi(!hasSteps(&s.found) && !strings.HasPrefix(s.found.ID, probePrefix))
	}
	return count
}

// probesOf counts those that have had a check's wrong result in one version, and those that have
// passed there or done less harm.
func (m *buildMemory) probesOf(f *huntreport.Finding, version int16) (failed, clean int) {
	clean = m.passes[strings.TrimPrefix(f.ID, probePrefix)][version]
	for _, s := range m.sightings {
		switch {
		case s.found.ID != f.ID || !slices.Contains(s.found.Versions, version):
		case mayBeSame(&s.found, f):
			failed += s.runs
		default:
			clean += s.runs
		}
	}
	return failed, clean
}

// mayHaveSkipped reports whether the last probe may have left a check out. A probe that skips
// several does not name them.
func (m *buildMemory) mayHaveSkipped(check string) bool {
	_, wasReached := m.passes[check]
	return slices.Contains(m.untested, check) || (len(m.untested) > 0 && !wasReached)
}
