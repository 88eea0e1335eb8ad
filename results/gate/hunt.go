package gate

import (
	"time"

	"soak/checkers"
	"soak/history/failure"
	"soak/internal/clientharm"
	"soak/results/known"
	"soak/results/observe"
)

// This file serves package hunt until that uses package known.

// ProbeResult is a wrong result of the probe.
type ProbeResult struct {
	Name     string
	Versions []int16
	Harm     clientharm.Harm
}

// LoadKnown reads only known_failures.
func LoadKnown(path string, now time.Time) (*Plan, error) { return planOf(known.Load(path, now)) }

// ParseKnown is LoadKnown for a text.
func ParseKnown(name string, src []byte, now time.Time) (*Plan, error) {
	return planOf(known.Parse(name, src, now))
}

func planOf(file *known.File, err error) (*Plan, error) {
	return &Plan{Known: known.File{Entries: file.All()}}, err
}

// Accepted says who answers for each failure of a run, by the failure's ID.
func (p *Plan) Accepted(scenario string, rep *checkers.Report, now time.Time) map[string]string {
	owners := map[string]string{}
	for _, x := range observe.Run("", nil, rep).Findings {
		owners[x.ID] = p.Known.AcceptAlike(&x, scenario, now).By
	}
	return owners
}

// AcceptedCheck is "" unless entries accept each wrong result of a check.
func (p *Plan) AcceptedCheck(check string, wrong []ProbeResult, facts failure.Facts, now time.Time) (owner string) {
	for _, r := range wrong {
		if r.Name != check {
			continue
		}
		x := failure.Finding{Name: failure.OfCheck(check), Rank: r.Harm.Triage(), Versions: r.Versions, Facts: facts}
		owner = p.Known.AcceptAlike(&x, "", now).By
		if owner == "" {
			break
		}
	}
	return owner
}

// AcceptedGap says who answers for a gap.
func (p *Plan) AcceptedGap(name, scenario string, now time.Time) string {
	return p.Known.AcceptGap(name, scenario, now)
}
