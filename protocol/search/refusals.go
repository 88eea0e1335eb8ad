package search

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Servers build their refusals for each version apart, and there are thousands of pairs of a
// version and a reason. A refused request leaves its objects as they were, so its variants follow
// it at the cost of one request each.

const (
	mostVariants = 8
	// novel is how often a pair is tried first. Another reason may refuse it at times, and a harmless
	// difference is reported only from its second sequence on.
	novel = 5
)

// followUp comes after a step. It gives a variant of that step, or else queues the reads.
func (g *generator) followUp(s *step, a aim, sent []string) read {
	return func() *step {
		next, tag := g.variant(s, a, sent)
		if next == nil {
			g.queue = append(g.readsAfter(s, a), g.queue...)
			return nil
		}
		g.tried.note(next)
		g.queue = append([]read{g.followUp(next, a, append(sent, tag))}, g.queue...)
		return next
	}
}

// variant has another odd value than the step, or seeks the step's refusal in another version. It
// is nil if the search has tried enough of those. sent are the tags of the variants so far.
func (g *generator) variant(s *step, a aim, sent []string) (_ *step, tag string) {
	const tries = 8
	refusal := g.latest.view.refusal()
	if len(sent) == mostVariants || s.oddity == "" && refusal == 0 || !g.leftAsItWas(s, refusal) {
		return nil, ""
	}
	if s.changes() && len(sent) == 0 && g.rand.OneIn(5) { // a variant may overwrite what a refused step has done
		return nil, ""
	}
	for range tries {
		next := g.draw(s.kind.key, a, s.oddity != "")
		if next == nil {
			continue
		}
		if tag = next.oddity; s.oddity == "" {
			tag = fmt.Sprintf("%s v%d for %s", s.kind.name(), next.version, refusal)
			next.tags = append(next.tags, tag)
		}
		if tag != "" && g.tried.drawn[tag] < novel && !slices.Contains(sent, tag) {
			return next, tag
		}
	}
	return nil, ""
}

// leftAsItWas is true if the latest step has ended, and has had no effect on any lawful server.
func (g *generator) leftAsItWas(s *step, refusal code) bool {
	if s.is(kmsg.Fetch) && s.mayWait() || g.world.ticking() {
		return false
	}
	if !s.changes() {
		return true
	}
	for _, p := range g.world.producers {
		if p.doubtful {
			return false
		}
	}
	return refusal != 0 && refusal != code(kerr.MemberIDRequired.Code)
}
