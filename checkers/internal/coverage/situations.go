package coverage

import (
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"soak/chaos/situation"
	"soak/checkers/internal/judge"
	"soak/history"
)

// situations is the part of coverage that looks for the situations which the scenario exists for.
// It does not trust the run loop, which waited for them: only the history counts.
type situations struct {
	of       *judge.Shared
	timeline situation.Timeline
}

func (s *situations) see(e *history.Event) {
	if len(s.of.Run.Situations) > 0 {
		s.timeline.Nodes, s.timeline.Topics = s.of.Run.Nodes, s.of.Run.RecordTopics
		s.timeline.Event(e)
	}
}

// sightings is the result of the search.
type sightings struct {
	rows    []judge.Measure
	shown   []string // what happened
	missing []string // what did not, and what to do
}

// holds is the reason of a coverage that holds.
func (s sightings) holds() string {
	return strings.TrimSuffix("the run saw enough: "+strings.Join(s.shown, "; "), ": ")
}

func (s *situations) search() (found sightings) {
	run, t := s.of.Run, &s.timeline
	t.Bounds = judge.SituationBounds(run)
	t.Controllers = run.Controllers()
	t.Nodes, t.Faults, t.Now, t.Writes = run.Nodes, s.of.Faults(), s.of.LoadEnd(), s.writes
	t.Unclean = s.uncleanTopics()
	var absent []history.Situation
	for i, name := range run.Situations {
		d, known := situation.Of(name)
		if !known {
			found.missing = append(found.missing, fmt.Sprintf("this version of Soak does not know the situation %q", name))
			continue
		}
		sentence, ok := s.first(d)
		found.rows = append(found.rows, judge.Measure{Name: string(name), Seen: int64(judge.Btoi(ok)), Needed: 1})
		follows := i > 0 && run.Situations[i-1] == d.After
		switch {
		case ok && follows && len(found.shown) > 0: // its sentence tells both
			found.shown[len(found.shown)-1] = sentence
		case ok:
			found.shown = append(found.shown, sentence)
		case !slices.Contains(absent, d.After):
			found.missing = append(found.missing, fmt.Sprintf("the situation %s never came about (%s): %s", name, d.Means, s.advice(d)))
			fallthrough
		default:
			absent = append(absent, name)
		}
	}
	if sentence := struck(s.of.Faults()); sentence != "" && found.missing == nil {
		found.shown = append(found.shown, sentence)
	}
	return found
}

func (s *situations) first(d situation.Definition) (string, bool) {
	for _, f := range s.of.Faults() {
		if !f.Proven() {
			continue
		}
		if sentence, ok := d.Shown(&s.timeline, f); ok {
			return sentence, true
		}
	}
	return "", false
}

// UncleanTopics are the record topics with unclean elections, by their own or the brokers' setting.
func (s *situations) uncleanTopics() (out []string) {
	t := s.of.Traits()
	for _, topic := range s.of.Run.RecordTopics {
		switchedOff := slices.ContainsFunc(t.Settings, func(d history.SettingDifference) bool {
			return d.Kind == history.SettingOfTopic && d.Detail == topic.Name && strings.EqualFold(d.Tested, "false")
		})
		if slices.Contains(t.UncleanTopics, topic.Name) || slices.Contains(t.UncleanTopics, history.AllTopics) && !switchedOff {
			out = append(out, topic.Name)
		}
	}
	return out
}

// lacksOnlyAnElection reports whether a situation would have come about without unclean elections.
func (s *situations) lacksOnlyAnElection(d situation.Definition) bool {
	clean := *s
	clean.timeline.Unclean = nil
	_, shown := clean.first(d)
	return shown
}

func (s *situations) advice(d situation.Definition) string {
	if s.lacksOnlyAnElection(d) {
		return "unclean elections are on, but the server made none; test a release that obeys the setting, or switch it off"
	}
	if limit := time.Duration(s.of.Run.Duration); limit > 0 {
		return fmt.Sprintf("run for longer than %s, or without --duration", limit)
	}
	return "run the whole scenario; it takes " + d.Needs
}

func (s *situations) writes(p situation.Partition) iter.Seq[*history.Operation] {
	return func(yield func(*history.Operation) bool) {
		for _, op := range s.of.Operations().Sends(judge.Partition{Topic: p.Topic, Partition: p.Number}).All() {
			if !op.Sticky() && !op.HasWeakAcks() && !yield(op) {
				return
			}
		}
	}
}
