package campaign

import "soak/campaign/internal/journal"

// JournalFile is the name of a campaign's journal in its folder.
const JournalFile = journal.File

// UnderWay reports whether a campaign or hunt is running in a folder.
func UnderWay(dir string) bool { return journal.InUse(dir) }

// Header is the first line of a journal: what its seeds were run with. Only a campaign with the
// same header may continue it.
type Header struct {
	Format   int      `json:"format"`
	Version  string   `json:"version"`
	Commit   string   `json:"commit"`
	Bugs     []string `json:"bugs,omitempty"`
	Scenario string   `json:"scenario,omitempty"` // YAML that every seed runs; "": what it draws
	Build    string   `json:"build,omitempty"`    // the checksum of the program that simulates
}

func (h Header) stored() journal.Header {
	return journal.Header{Version: h.Version, Commit: h.Commit, Build: h.Build, Bugs: h.Bugs, Scenario: h.Scenario}
}

// Done reports which of o's seeds the journal in o.Dir holds. It locks and changes nothing.
func Done(o Options) (has func(seed uint64) bool, err error) {
	done := &doneSet{above: map[uint64]bool{}, next: o.From}
	return done.has, journal.Read(o.Dir, o.stored(), func(a *Answer) error {
		if o.seedRange().Contains(a.Seed) {
			done.add(a.Seed)
		}
		return nil
	})
}

// Journal keeps the answers of a campaign, one line a seed, so that one that was interrupted goes on where it was.
type Journal struct {
	file *journal.Journal[Answer]
}

// OpenJournal opens the journal in dir, creates it if need be, and passes each stored answer to
// each. An incomplete last line is removed: its seed is run again. A *scenario.Error says that the
// journal is damaged, is another campaign's, or is open already.
func OpenJournal(dir string, h Header, each func(*Answer)) (*Journal, error) {
	return openJournal(dir, h.stored(), each)
}

func openJournal(dir string, h journal.Header, each func(*Answer)) (*Journal, error) {
	file, err := journal.Open(dir, h, func(a *Answer) error {
		each(a)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return &Journal{file}, nil
}

// Add writes an answer. After an error nothing more may be added; what was added before is
// complete.
func (j *Journal) Add(a *Answer) error { return j.file.Add(a) }

// Close closes the file.
func (j *Journal) Close() error { return j.file.Close() }
