package search

import (
	"context"
	"fmt"
	"slices"
)

// replaying waits long for a response, as a sequence that is cut short proves nothing. A difference
// gets its patience when it is confirmed.
var replaying = pace{response: confirming.response, lag: searching.lag, pause: confirming.pause}

// replay plays the given steps. It goes past differences, as a server may have many defects.
func (s *searcher) replay(ctx context.Context) error {
	steps, err := parseSequence(s.Steps)
	if err != nil {
		return err
	}
	if err := s.checkDisruptions(steps); err != nil {
		return err
	}
	second := s.newPlay(s.second, steps, confirming)
	second.goesOn = true
	plays, err := s.play(ctx, []*play{second}, replaying, nil)
	s.report.Sequences++
	if err != nil {
		return err
	}
	p := plays[0]
	done := len(steps[:len(p.results)].sent(p.results))
	if s.testsStop() {
		p.found = nil // other defects must not keep its test red
		if err := s.repeatUntilStop(ctx, steps); err != nil {
			return err
		}
	} else if s.Finding != "" && done == len(steps) {
		s.passOverOthers(p)
	}
	harmful := slices.ContainsFunc(p.found, func(f sighting) bool { return f.harm != Harmless })
	if done < len(steps) && !harmful && s.stop == nil && s.Server.Crashed() == nil {
		s.report.Open++
		s.note(fmt.Sprintf("the servers could be compared for only %d of the %d steps", done, len(steps)))
	}
	return s.examine(ctx, plays)
}

// passOverOthers makes the differences on the way to a finding's last step no violations. They
// are other defects, and must not keep the finding's test red.
func (s *searcher) passOverOthers(p *play) {
	for _, seen := range p.found {
		onTheWay := len(seen.steps) < len(p.steps)
		if onTheWay && seen.harm != Harmless && seen.signature() != s.Finding {
			seen.harm, seen.consequence = Harmless, harmless("it is not the finding that these steps test")
			s.note("passed over, as it is another finding: " + seen.sentence())
		}
	}
}

func (s *searcher) checkDisruptions(steps sequence) error {
	down := false
	for i, next := range steps {
		if !next.stopsOrStarts() {
			continue
		}
		d := next.disruption
		ofOneNode := d != killAll && d != restartAll
		outOfTurn := d != killAll && down != (d == startOne)
		unsupported := !s.Restarts || ofOneNode && !s.Outages
		if unsupported || outOfTurn {
			return fmt.Errorf("step %d: these nodes cannot %s here", i+1, d)
		}
		down = d == stopOne || d == killOne
	}
	return nil
}
