package search

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/clientharm"
)

// After a parting, the server's state is no longer the second server's, and a search ends its
// sequence. A young server parts early in most tests, so a test goes on: its later responses accuse
// nobody, but two builds that have parted at the same step must agree in them.

// firstOfEachSignature bounds the symptoms of one response, which may lack a hundred records.
func firstOfEachSignature(found []*difference) (kept []*difference) {
	isKept := map[string]bool{}
	for _, d := range found {
		if signature := d.signature(); !d.mayVary() && !isKept[signature] {
			isKept[signature] = true
			kept = append(kept, d)
		}
	}
	return kept
}

// goesOnAfterParting is false if nothing is left to compare: the server may still apply a request
// without a response, and each step needs the test's topics.
func (p *play) goesOnAfterParting(s *step, got outcome) bool {
	lacksTopic := s.is(kmsg.CreateTopics) && got.view.refusal() != 0
	return p.isTest && got.lost == "" && !lacksTopic
}

// part ends a play after step i, or lets a test go on with less patience.
func (p *play) part(i int, s *step, got outcome) {
	if !p.goesOnAfterParting(s, got) {
		p.ended = true
	} else if p.partedAfter == 0 {
		p.partedAfter = i + 1
		p.pace.response /= 2
	}
}

// hasParted reports whether the current step comes after a parting.
func (p *play) hasParted() bool { return p.partedAfter > 0 && len(p.results) > p.partedAfter }

// endIfSlow spares a test that has parted a wait at each further step.
func (p *play) endIfSlow(took time.Duration) {
	p.ended = p.ended || (p.hasParted() && took >= p.pace.response)
}

// excuseAsParted makes a difference harmless, as the second server no longer says what is right.
func (d *difference) excuseAsParted() {
	d.harm, d.isAfterParting = Harmless, true
	d.consequence = clientharm.Consequence{
		Harm: clientharm.None, Sentence: "the server has differed from Kafka at an earlier step, so only a change of this response counts",
	}
}
