package campaign

// Merger takes answers into a campaign's journal, in any order and from any machine, and counts
// each seed once. It is not safe for concurrent use.
type Merger struct {
	o       Options
	journal *Journal
	tally   *Tally
	done    *doneSet
	failed  map[uint64]bool
	open    map[uint64]*Shortfall // of the inconclusive seeds: another run of one may yet fail
}

// Merge opens the journal in o.Dir, and counts what it holds of o's seeds.
func Merge(o Options) (*Merger, error) {
	m := &Merger{o: o, tally: NewTally(o.Kinds), done: &doneSet{above: map[uint64]bool{}, next: o.From}, failed: map[uint64]bool{}, open: map[uint64]*Shortfall{}}
	var err error
	m.journal, err = openJournal(o.Dir, o.stored(), func(a *Answer) {
		if m.news(a) {
			m.count(a)
		}
	})
	return m, err
}

// news reports whether an answer counts. A failure does even if another run of its seed held.
func (m *Merger) news(a *Answer) bool {
	newFailure := len(a.Failures) > 0 && !m.failed[a.Seed]
	return m.o.seedRange().Contains(a.Seed) && (!m.done.has(a.Seed) || newFailure)
}

func (m *Merger) count(a *Answer) {
	if m.done.add(a.Seed) {
		m.tally.Add(a)
	} else {
		m.tally.addFailures(a)
	}
	if r := m.open[a.Seed]; r != nil {
		r.Seeds--
		delete(m.open, a.Seed)
	}
	if a.inconclusive() {
		m.open[a.Seed] = m.tally.reasons[a.gap().sort()]
	}
	if len(a.Failures) > 0 {
		m.failed[a.Seed] = true
	}
}

// Add writes an answer to the journal and counts it, unless it says nothing new.
func (m *Merger) Add(a *Answer) (added bool, err error) {
	if !m.news(a) {
		return false, nil
	}
	if err := m.journal.Add(a); err != nil {
		return false, err
	}
	m.count(a)
	return true, nil
}

// Has reports whether the journal has an answer for a seed of the campaign.
func (m *Merger) Has(seed uint64) bool { return m.done.has(seed) }

// Failed reports whether that answer has a failure.
func (m *Merger) Failed(seed uint64) bool { return m.failed[seed] }

// Tally is the sum so far.
func (m *Merger) Tally() *Tally { return m.tally }

// Close closes the journal.
func (m *Merger) Close() error { return m.journal.Close() }
