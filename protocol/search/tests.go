package search

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history/failure"
	"soak/internal/node/machine"
)

// This file plays the fixed sequences of Options.Tests. They share the nodes, and the restarts of
// one plot. Nothing is shrunk or confirmed here: the caller repeats the tests that it doubts.

// testRecovery is how long the nodes have after a restart. Then the next steps say what is wrong.
const testRecovery = 20 * time.Second

// After mostVainWaits, a test no longer waits for a lag to pass. It has failed by then, and its
// whole wave waits for it.
const mostVainWaits = 2 * time.Second

// testPace has less patience than a search, as each test with an old hang meets it again.
func (st *stage) testPace() pace {
	if st.playsInTurn {
		return pace{response: machine.Stretch(4 * time.Second), lag: machine.Stretch(time.Second)}
	}
	return pace{response: machine.Stretch(6 * time.Second), lag: machine.Stretch(2 * time.Second)}
}

// testCase is a Test that is fitted to the server.
type testCase struct {
	name    string
	steps   sequence
	numbers []int    // of the steps in the Test, from 1
	lacking []string // the requests and configs that were left out
	isAsked bool     // false if it only plays for SideBySide
	cuts    int      // how often an upset without a known cause has cut it off
	second  *play    // on the second server; nil until that has played it

	old   oldSignatures
	fatal *step // at which the baseline's nodes have ended or stopped; nil if they have not
	// isSpared says that it ends before that step.
	isSpared bool
}

func (c *testCase) area() string { return failure.AreaOf(c.name)[len(TestPrefix):] }

// neededByArea has the requests without which the tests of an area would check nothing.
var neededByArea = map[string][]kmsg.Key{
	"configs":      {kmsg.DescribeConfigs},
	"records":      {kmsg.Produce, kmsg.Fetch},
	"idempotence":  {kmsg.InitProducerID},
	"groups":       {kmsg.JoinGroup},
	"commits":      {kmsg.OffsetCommit},
	"transactions": {kmsg.AddPartitionsToTxn, kmsg.EndTxn},
}

func (s *searcher) playTests(ctx context.Context) error {
	s.server.recovery = testRecovery
	if s.joinsAtOnce(ctx) {
		offered := s.second.traits.versions[kmsg.JoinGroup]
		s.second.traits.versions[kmsg.JoinGroup] = [2]int16{offered[0], firstWithMemberIDRequired - 1}
	}
	s.learnRefusedConfigs(ctx)
	byPlot, err := s.fitTests()
	if err != nil {
		return err
	}
	upsetting, stillFatal := map[kmsg.Key]bool{}, map[kmsg.Key]bool{}
	for _, plot := range slices.Sorted(maps.Keys(plotEndings)) {
		batch := testBatch{searcher: s, upsetting: upsetting}
		wasInTurn := hasOldStop(s.OldSymptoms, SideBySide+plotEndings[plot])
		s.server.playsInTurn = wasInTurn
		cases, err := s.playFatal(ctx, byPlot[plot], stillFatal)
		if err != nil {
			return err
		}
		if err := batch.play(ctx, cases); err != nil {
			return err
		}
		together := failure.Try{Outcome: failure.Passes}
		if wasInTurn {
			const why = "sequences that play together have stopped the cluster, so they play in turn"
			together.Outcome, together.Why = failure.Undecided, why
			together.Symptoms = []failure.Symptom{oldUpset(StoppedServing, clusterStopSignature, why)}
		} else if len(byPlot[plot]) == 0 {
			together.Outcome, together.Why = failure.Unsupported, "the server can have none of its sequences"
		}
		if batch.unexplained != nil && !(wasInTurn && isStop(batch.unexplained)) {
			together.Add(s.upsetSymptom(batch.unexplained, nil))
		}
		together.Test = SideBySide + plotEndings[plot]
		// An upset that no test explains is reported even if nobody has asked for this test.
		if s.isAsked(together.Test) || together.Outcome == failure.Fails {
			s.report.Tries = append(s.report.Tries, together)
		}
	}
	return nil
}

func (s *searcher) isAsked(name string) bool { return slices.Contains(s.Tests, name) }

// fitTests returns the tests that can be played, by their plots. It reports the others.
func (s *searcher) fitTests() (map[string][]*testCase, error) {
	byPlot := map[string][]*testCase{}
	for _, t := range Corpus() {
		steps, err := parseSequence(t.Steps)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", t.Name, err)
		}
		addsLoad := s.isAsked(SideBySide + plotEndings[steps.plot()])
		if len(steps) == 0 || (!s.isAsked(t.Name) && !addsLoad) {
			continue
		}
		c := s.fitTest(t.Name, steps)
		if why := s.whyUnplayable(c); why == "" {
			byPlot[steps.plot()] = append(byPlot[steps.plot()], c)
		} else {
			s.endTest(c, failure.Try{Outcome: failure.Unsupported, Why: why})
		}
	}
	return byPlot, nil
}

func (s *searcher) fitTest(name string, steps sequence) *testCase {
	c := &testCase{name: name, isAsked: s.isAsked(name)}
	for i, given := range steps {
		fitted, lacking := s.offer.fit(given)
		if fitted != nil {
			c.steps, c.numbers = append(c.steps, fitted), append(c.numbers, i+1)
		}
		c.lacking = slices.Compact(slices.Sorted(slices.Values(append(c.lacking, lacking...))))
	}
	c.noteOldSymptoms(s.OldSymptoms)
	return c
}

// whyUnplayable is "" if the server has all that a test needs.
func (s *searcher) whyUnplayable(c *testCase) string {
	for _, key := range append([]kmsg.Key{kmsg.CreateTopics}, neededByArea[c.area()]...) {
		if !s.offer.has(key) {
			return "the server does not offer " + key.Name()
		}
	}
	if s.checkDisruptions(c.steps) != nil {
		return "it needs nodes that keep their data when they restart, and three replicas if one is to be down"
	}
	return ""
}

func (s *searcher) endTest(c *testCase, try failure.Try) {
	if c.isAsked {
		try.Test = c.name
		s.report.Tries = append(s.report.Tries, try)
		s.report.Sequences++
	}
	s.doing("")
}

func (st *stage) countLasting(d *difference) {
	st.mu.Lock()
	defer st.mu.Unlock()
	st.lasting[d.signature()]++
	if got, want, isCode := d.codes(); isCode && want != 0 { // the step would fail anyway
		st.lasting[d.step.kind.name()+" "+got.String()]++
	}
}

// isLasting reports whether several tests have waited in vain for such a difference to pass. It is
// no lag then, and an old bug that most tests meet must not cost each of them seconds.
func (st *stage) isLasting(d *difference) bool {
	const enough = 3
	st.mu.Lock()
	defer st.mu.Unlock()
	return st.lasting[d.signature()] >= enough
}

// isLastingCode reports whether the server has given an error that mostly passes for good, where
// Kafka gives another.
func (st *stage) isLastingCode(s *step, c code) bool {
	st.mu.Lock()
	defer st.mu.Unlock()
	return st.lasting[s.kind.name()+" "+c.String()] > 0
}

// endsTest is true for a hang, as each further step would wait as long.
func (d *difference) endsTest() bool {
	got, _, _ := d.codes()
	return d.harm != Harmless && (d.got == silent || passing.has(got))
}
