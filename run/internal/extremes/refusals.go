package extremes

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"
	"time"

	"soak/chaos"
	"soak/history"
	"soak/internal/extreme"
)

// candidate is a value of the trial, as far as the server's refusals have changed it.
type candidate struct {
	asked extreme.Value
	// values begin with the asked one, or with the nearest that the server allows. Further ones are of
	// settings that the server checks against it.
	values      []extreme.Value
	adjustments int
}

// mostAdjustments bounds the starts that one value may cost.
const mostAdjustments = 2

func valuesOf(candidates []*candidate) []extreme.Value {
	var values []extreme.Value
	for _, c := range candidates {
		values = append(values, c.values...)
	}
	return values
}

// start starts nodes with as many of the candidates as the server accepts, and returns those. After
// an error, the server has not said which of them keep it from starting.
func (t *trial) start(ctx context.Context, candidates []*candidate) (*attempt, []*candidate, error) {
	for {
		a, err := t.startWith(ctx, valuesOf(candidates))
		refusal, isRefusal := errors.AsType[*chaos.SettingsError](err)
		if !isRefusal {
			return a, candidates, err
		}
		named := slices.DeleteFunc(slices.Clone(candidates), func(c *candidate) bool { return !c.isNamedIn(refusal.Why) })
		var leaving []*candidate
		switch {
		case len(named) == 0:
			return nil, candidates, err
		case len(named) > 1: // they may each be fine alone
			leaving = named[1:]
			t.pending = append(t.pending, leaving...)
		case t.Finding != "" || !named[0].adjustTo(refusal.Why, valuesOf(candidates)):
			leaving = named
			t.settle(named, history.ValueRefused, refusal.Why)
		}
		candidates = without(candidates, leaving)
		if len(candidates) == 0 {
			return nil, nil, err
		}
	}
}

func without(all, some []*candidate) []*candidate {
	return slices.DeleteFunc(slices.Clone(all), func(c *candidate) bool { return slices.Contains(some, c) })
}

// firstStartWithin is the limit of a start until one has shown how fast the machine is.
const firstStartWithin = 90 * time.Second

func (t *trial) startWith(ctx context.Context, values []extreme.Value) (*attempt, error) {
	settings := map[string]string{}
	for _, v := range withScope(values, extreme.Broker) {
		settings[v.Key] = v.Text
	}
	limit := firstStartWithin
	if t.slowestStart > 0 {
		limit = max(t.Patience, 2*t.slowestStart)
	}
	if len(settings) > 0 { // a value may make a node wait for ever
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, limit)
		defer cancel()
	}
	began := time.Now()
	t.report.Starts++
	nodes, err := t.Start(ctx, settings)
	if err != nil {
		return nil, err
	}
	took := time.Since(began)
	t.slowestStart = max(t.slowestStart, took)
	return &attempt{
		Options:   &t.Options,
		nodes:     nodes,
		values:    values,
		started:   time.Now(),
		startTook: took,
		requests:  &t.requests,
		refused:   map[extreme.Value]error{},
	}, nil
}

var (
	// settingName finds the names of settings in a server's message.
	settingName = regexp.MustCompile(`[a-z][a-z0-9]*(?:[._][a-z0-9]+)+`)
	// statedBound finds the nearest value that the server allows.
	statedBound = regexp.MustCompile(`(?i)(?:at least|at most|no more than|(?:than|or) equal to) (-?\d+)\b`)
)

func (c *candidate) isNamedIn(message string) bool {
	names := settingName.FindAllString(message, -1)
	return slices.ContainsFunc(withScope(c.values, extreme.Broker), func(v extreme.Value) bool {
		return slices.Contains(names, v.Key)
	})
}

// adjustTo changes the candidate so that the server may accept it, and reports whether it could. A
// value that is out of range moves to the stated bound. If the server compares it with another
// setting in the same unit, that one gets the same value.
func (c *candidate) adjustTo(message string, taken []extreme.Value) bool {
	c.adjustments++
	if c.adjustments > mostAdjustments {
		return false
	}
	own := &c.values[0]
	unit := own.Key[strings.LastIndexAny(own.Key, "._")+1:]
	for _, name := range settingName.FindAllString(message, -1) {
		isTaken := slices.ContainsFunc(taken, func(v extreme.Value) bool { return v.Key == name })
		if strings.HasSuffix(name, unit) && !isTaken {
			c.values = append(c.values, extreme.Value{Scope: extreme.Broker, Key: name, Text: own.Text})
			return true
		}
	}
	bound := statedBound.FindStringSubmatch(message)
	n, _ := c.asked.Number()
	isEnd := n == 0 || n >= 1<<15-1 // a small value would only repeat the lower end
	if bound == nil || bound[1] == own.Text || !isEnd {
		return false
	}
	for i := range c.values {
		c.values[i].Text = bound[1]
	}
	return true
}
