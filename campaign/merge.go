package campaign

import (
	"maps"
	"slices"

	"soak/campaign/internal/journal"
	"soak/results/listing"
)

// Merger takes answers into a campaign's journal, in any order and from any machine, and counts
// each seed once. It is not safe for concurrent use.
type Merger struct {
	o       Options
	journal *journal.Journal[Answer]
	tally   *Tally
	failed  map[uint64]bool // accepted or not
	// cutShort are the answers that wait for a whole run of their seed. Close counts those that no
	// run with a failure has replaced.
	cutShort map[uint64]*Answer
}

// Merge opens the journal in o.Dir, and counts what it holds of o's seeds. A *scenario.Error says
// that the journal is damaged, is another campaign's, or is open already.
func Merge(o Options) (m *Merger, err error) {
	m = &Merger{o: o, tally: NewTally(o.Kinds), failed: map[uint64]bool{}, cutShort: map[uint64]*Answer{}}
	m.tally.Known = o.Known
	m.journal, err = journal.Open(o.Dir, o.stored(), func(a *Answer) error {
		if m.isNews(a) {
			m.take(a)
		}
		return nil
	})
	return m, err
}

// isNews reports whether an answer adds to what is known of a seed of this campaign. The seed's
// first answer does, and so does its first violation, even if an earlier run held. Answers that
// were cut short and wait for a whole run are kept apart, and only a seed's first one is news.
func (m *Merger) isNews(a *Answer) bool {
	switch {
	case !m.o.seedRange().Contains(a.Seed):
		return false
	case m.o.needsWholeRun(a):
		return m.cutShort[a.Seed] == nil
	case !m.Has(a.Seed): // this is its first answer
		return true
	}
	isViolated := m.o.Known.Judge(a.observed()).Verdict == listing.Violated
	return isViolated && m.tally.VerdictOf(a.Seed) != listing.Violated
}

// take counts an answer in the tally. One that was cut short is set aside instead, because a whole
// run of its seed is to replace it.
func (m *Merger) take(a *Answer) {
	if m.o.needsWholeRun(a) {
		m.cutShort[a.Seed] = a
		return
	}
	m.tally.Add(a)
	if len(a.Findings) > 0 || len(a.Failures) > 0 {
		m.failed[a.Seed] = true
	}
}

// Add writes an answer to the journal and counts it, unless it says nothing new.
func (m *Merger) Add(a *Answer) (added bool, err error) {
	if !m.isNews(a) {
		return false, nil
	}
	if err := m.journal.Add(a); err != nil {
		return false, err
	}
	m.take(a)
	return true, nil
}

// Has reports whether a seed of the campaign needs no further run.
func (m *Merger) Has(seed uint64) bool { return m.tally.VerdictOf(seed) != "" }

// Failed reports whether a seed has a failure, accepted or not.
func (m *Merger) Failed(seed uint64) bool { return m.failed[seed] }

// Tally is the sum so far. Close completes it.
func (m *Merger) Tally() *Tally { return m.tally }

// Close closes the journal.
func (m *Merger) Close() error {
	for _, seed := range slices.Sorted(maps.Keys(m.cutShort)) {
		if !m.failed[seed] {
			m.tally.Add(m.cutShort[seed])
		}
	}
	return m.journal.Close()
}
