package campaign

import "soak/campaign/internal/journal"

// JournalFile is the name of a campaign's journal in its folder.
const JournalFile = journal.File

// UnderWay reports whether a campaign or hunt is running in a folder.
func UnderWay(dir string) bool { return journal.InUse(dir) }

// Header is the first line of a journal: what its seeds were run with. Only a campaign with the
// same header may continue it.
type Header = journal.Header

func (o *Options) stored() Header {
	h := o.Header
	h.Shard = o.Shard.String()
	return h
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
