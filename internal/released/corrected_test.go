package released

// correction is a verdict of a release that was wrong, and that a later version gives otherwise.
type correction struct {
	run     string   // a name in runs, whose outcome and findings are the corrected ones
	changes []string // as soak check words them: "group-progress: was HOLDS, is VIOLATED"
	why     string
}

// corrections are the only differences that a stored verdict may have from today's. One that no
// longer shows fails the test, too.
var corrections = []correction{
	{"compressed", []string{"progress: was NOT JUDGED, is HOLDS"}, "progress also judges the time without faults; the run's outcome stays"},
	{
		"torn", []string{"txn-atomic/txn-offset-aborted @ faults: is found, was not"},
		"a stable fetch had the offsets of T4.67, whose records were never committed; the run's outcome stays",
	},
}

func corrected(run string) (changes []string) {
	for _, c := range corrections {
		if c.run == run {
			changes = append(changes, c.changes...)
		}
	}
	return changes
}
