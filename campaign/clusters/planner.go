package clusters

import (
	"slices"
	"time"

	"soak/campaign"
	"soak/campaign/internal/swarm"
	"soak/history"
	"soak/internal/input/shard"
	"soak/internal/kafka/extreme"
)

// Step is one run of a campaign whose caller keeps the journal, as a hunt does. It has all that a
// machine needs for that run, and travels as JSON.
type Step struct {
	Survey  bool           `json:"survey,omitempty"`
	Seed    uint64         `json:"seed,omitempty"`
	Offers  swarm.Offers   `json:"offers,omitzero"`
	Points  []trial        `json:"points,omitempty"`
	Trial   *extreme.Trial `json:"trial,omitempty"`
	Without []string       `json:"without,omitempty"` // parts of a trial's load
}

// Learned is what the run of a Step has shown.
type Learned struct {
	Entry entry    `json:"entry"`
	Kinds []string `json:"kinds,omitempty"` // of fault that a sweep of crash points can have there
}

// Planner chooses steps. Unlike a campaign's journal, it outlasts a build of the server: it
// remembers values and points by their names, and not by their seeds.
type Planner struct {
	part     shard.Part
	survey   *survey
	points   *sweep // nil unless the survey was one of crash points
	underWay map[uint64]Step
	// tries counts the trials that had a value. One with an outcome counts as mostTries.
	tries map[string]int

	trials    []extreme.Trial
	dealtFrom *survey // the one that trials belong to
}

// NewPlanner plans for a shard. The survey that it learns decides what kind of campaign it plans.
func NewPlanner(part shard.Part) *Planner {
	return &Planner{part: part, underWay: map[uint64]Step{}, tries: map[string]int{}}
}

// HasTransactions reports whether a survey has shown them.
func (p *Planner) HasTransactions() bool { return p.survey.offers().Transactions }

// Next chooses what a seed tries. A batch of crash points takes about as long as length. Next
// changes nothing: Begin does.
func (p *Planner) Next(seed uint64, length time.Duration) (s Step, found bool) {
	s = Step{Seed: seed, Offers: p.survey.offers()}
	switch catalogue := p.survey.catalogue(); {
	case p.points != nil:
		trials := p.points.next(func(uint64) bool { return true }).Trials
		fitting := max(1, int((length-aroundPoints)/faultTakes))
		s.Points = trials[:min(len(trials), fitting)]
		return s, len(trials) > 0
	case catalogue != nil:
		s.Trial, s.Without = p.nextTrial(), catalogue.Without
		return s, s.Trial != nil
	}
	return s, true
}

// aroundPoints is how long a run of crash points takes without any: its start, and its last stops.
const aroundPoints = 100 * time.Second

// ownTrials returns the shard's part of one pass over all values. Dealing them is slow, and a hunt
// asks after every run.
func (p *Planner) ownTrials() []extreme.Trial {
	if p.dealtFrom == p.survey {
		return p.trials
	}
	p.dealtFrom, p.trials = p.survey, nil
	for position, t := range p.survey.catalogue().Pass(0) {
		if p.part.Takes(uint64(position)) {
			p.trials = append(p.trials, t)
		}
	}
	return p.trials
}

// nextTrial is the first one with values that are still to try, and has only those; nil if there
// is none.
func (p *Planner) nextTrial() *extreme.Trial {
	isTaken := func(v extreme.Value) bool {
		for _, s := range p.underWay {
			if s.Trial != nil && slices.Contains(s.Trial.Values, v) {
				return true
			}
		}
		return p.tries[v.String()] >= mostTries
	}
	for _, t := range p.ownTrials() {
		t.Values = slices.DeleteFunc(slices.Clone(t.Values), isTaken)
		if len(t.Values) > 0 {
			return &t
		}
	}
	return nil
}

// Begin keeps the values or points of a step from other steps, until End.
func (p *Planner) Begin(s Step) {
	p.underWay[s.Seed] = s
	if p.points != nil && !s.Survey {
		p.points.begin(&batch{s.Seed, s.Points})
	}
}

// End takes what a step has shown. Without anything learned, all that it had is still to try. So
// are the values that an interrupted step has not come to.
func (p *Planner) End(s Step, learned *Learned, interrupted bool) {
	delete(p.underWay, s.Seed)
	switch {
	case learned != nil && learned.Entry.Survey != nil:
		p.takeSurvey(learned)
	case p.points != nil && (learned == nil || interrupted):
		delete(p.points.open, s.Seed)
	case p.points != nil:
		p.points.take(learned.Entry)
	case s.Trial != nil:
		p.countValues(s.Trial.Values, learned, interrupted)
	}
}

func (p *Planner) takeSurvey(learned *Learned) {
	p.survey = learned.Entry.Survey
	if learned.Kinds != nil {
		p.points = newSweep(CrashPoints{Kinds: learned.Kinds}, p.part, campaign.Known{})
		p.points.take(learned.Entry)
	}
}

func (p *Planner) countValues(asked []extreme.Value, learned *Learned, interrupted bool) {
	if !interrupted {
		for _, v := range asked {
			p.tries[v.String()]++
		}
	}
	if learned == nil || learned.Entry.Result == nil {
		return
	}
	for _, v := range learned.Entry.Result.Values {
		if v.Outcome != history.ValueUntried {
			p.tries[v.Step] = mostTries
		}
	}
}

// Left counts the values or points that are still to try. finite is false for random scenarios, and
// before the survey.
func (p *Planner) Left() (left int, finite bool) {
	if p.points != nil {
		return p.points.summary().Left, true
	}
	if p.survey.catalogue() == nil {
		return 0, false
	}
	for _, t := range p.ownTrials() {
		for _, v := range t.Values {
			if p.tries[v.String()] < mostTries {
				left++
			}
		}
	}
	return left, true
}

// Tried counts the values that have an outcome, or the points that were hit.
func (l *Learned) Tried() (n int) {
	if l == nil || l.Entry.Result == nil {
		return 0
	}
	for _, v := range l.Entry.Result.Values {
		if v.Outcome != history.ValueUntried {
			n++
		}
	}
	for _, a := range l.Entry.Result.Aimed {
		if a.Hit {
			n++
		}
	}
	return n
}
