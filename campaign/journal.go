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

func (o *Options) stored() journal.Header {
	return journal.Header{Version: o.Version, Commit: o.Commit, Build: o.Build, Bugs: o.Bugs, Scenario: o.Scenario, Shard: o.Shard.String()}
}

// Done lists the seeds that need no further run, by the journal in o.Dir. It locks and changes
// nothing.
func Done(o Options) (map[uint64]bool, error) {
	done := map[uint64]bool{}
	return done, journal.Read(o.Dir, o.stored(), func(a *Answer) error {
		done[a.Seed] = done[a.Seed] || !o.needsWholeRun(a)
		return nil
	})
}
