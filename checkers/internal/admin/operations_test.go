package admin

import (
	"testing"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

// operated is a run of one broker whose load ends at second 100. At second 10, the operator has
// changed "access" from allowed to denied.
type operated struct{ *judgetest.Story }

func newOperated() operated {
	s := operated{judgetest.NewStory()}
	s.Run.Nodes = 1
	s.Run.Phases = []history.Phase{{Name: "steady", Start: 1, End: 100 * judgetest.Second}, {Name: "drain", Start: 100 * judgetest.Second}}
	s.look(1, "access", "allowed", "threads", "8", "buffer", "1"+history.DefaultMark)
	s.change(10, "denied")
	s.Op(history.Operation{Invoke: 101 * judgetest.Second, Complete: 102 * judgetest.Second, Tagged: history.Tag(&history.LookOp{})})
	return s
}

func (s operated) look(second int64, pairs ...string) {
	look := &history.LookOp{}
	for i := 0; i < len(pairs); i += 2 {
		look.News = append(look.News, history.State{Of: pairs[i], Value: pairs[i+1]})
	}
	s.Now = second * judgetest.Second
	s.Op(history.Operation{Node: 1, Tagged: history.Tag(look)})
}

func (s operated) change(second int64, value string) (*history.Operation, *history.ChangeOp) {
	s.Now = second * judgetest.Second
	c := &history.ChangeOp{What: "change access", Sets: []history.State{{Of: "access", Value: value}}}
	return s.Op(history.Operation{Tagged: history.Tag(c)}), c
}

func (s operated) upgrade() {
	s.Pause(1, 20*judgetest.Second, 25*judgetest.Second)
	s.Faults[0].Kind = chaos.Upgrade
}

func TestAChangeReachesEachBrokerAndAltersNothingElse(t *testing.T) {
	shown := func(s operated) { s.look(11, "access", "denied") }
	refusal := func(due bool) func(operated) {
		return func(s operated) {
			shown(s)
			op, c := s.change(20, "allowed")
			op.Outcome, op.Error, c.Refused, c.Due = history.Failed, "INVALID_CONFIG", true, due
		}
	}
	afterTheLoad := func(cutShort bool) func(operated) {
		return func(s operated) {
			shown(s)
			op, c := s.change(101, "allowed")
			op.Outcome, op.Error, c.CutShort = history.Unknown, "context canceled", cutShort
		}
	}
	for name, c := range map[string]struct {
		story   func(operated)
		outcome judge.Outcome
		reason  string
		kinds   []string
	}{
		"it lags a little": {func(s operated) { s.look(39); s.look(41, "access", "denied") }, judge.Holds, "1 change", nil},
		"it lags too long": {func(s operated) { s.look(41); s.look(42, "access", "denied") }, judge.Violated, "31s after", []string{judge.KindChangeMissing}},
		"it lags in a fault": {func(s operated) {
			s.Pause(1, 9*judgetest.Second, 50*judgetest.Second)
			s.look(79)
			s.look(81, "access", "denied")
		}, judge.Holds, "1 change", nil},
		"and long after it":     {func(s operated) { s.Pause(1, 9*judgetest.Second, 50*judgetest.Second) }, judge.Violated, "allowed instead of denied", []string{judge.KindChangeMissing}},
		"the run ends too soon": {func(s operated) { shown(s); s.change(99, "allowed") }, judge.Inconclusive, "had not shown", nil},
		"a restart lets the guest in": {func(s operated) {
			shown(s)
			s.upgrade()
			s.look(24, "access", "allowed")
			s.look(26, "access", "denied")
		}, judge.Violated, "as before a change", []string{judge.KindChangeUndone}},
		"an unanswered change takes effect": {func(s operated) {
			shown(s)
			op, _ := s.change(20, "allowed")
			op.Outcome = history.Unknown
			s.look(80)
			s.look(90, "access", "allowed")
		}, judge.Holds, "1 change", nil},
		"a default changes":              {func(s operated) { shown(s); s.look(30, "buffer", "2"+history.DefaultMark) }, judge.Violated, "nobody has asked", []string{judge.KindStateAltered}},
		"only its source does":           {func(s operated) { shown(s); s.look(30, "buffer", "1") }, judge.Holds, "1 change", nil},
		"by an upgrade":                  {func(s operated) { shown(s); s.upgrade(); s.look(30, "buffer", "2"+history.DefaultMark, "threads", "") }, judge.Holds, "dropped threads", nil},
		"an upgrade resets a setting":    {func(s operated) { shown(s); s.upgrade(); s.look(30, "threads", "4"+history.DefaultMark) }, judge.Violated, "instead of 8", []string{judge.KindStateAltered}},
		"the load's last change is cut":  {afterTheLoad(true), judge.Holds, "1 change", nil},
		"a final change is unanswered":   {afterTheLoad(false), judge.Inconclusive, "could not change", nil},
		"what was allowed is refused":    {refusal(true), judge.Violated, "now refuses", []string{judge.KindChangeRefused}},
		"what was never allowed is, too": {refusal(false), judge.Inconclusive, "could not change", nil},
	} {
		t.Run(name, func(t *testing.T) {
			s := newOperated()
			c.story(s)
			s.look(101)
			judgetest.Wants(t, s.Verdict(Operations), c.outcome, c.reason, c.kinds...)
		})
	}
}

func TestABrokerThatIsNotSeenAtTheEndProvesNothing(t *testing.T) {
	s := newOperated()
	s.look(11, "access", "denied")
	judgetest.Wants(t, s.Verdict(Operations), judge.Inconclusive, "could not look at n1")
}
