package checkers

import "soak/internal/triage"

// Facts describe the failure as a list needs it.
func (f *Failure) Facts() triage.Facts {
	if finding := f.Root.Facts.Sequence; finding != nil {
		return finding.Facts
	}
	return triage.Facts{}
}
