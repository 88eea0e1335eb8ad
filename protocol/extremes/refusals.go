package extremes

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"soak/history"
	"soak/internal/kafka/extreme"
	"soak/servers"
)

// candidateValue is a value of the trial, as far as the server's refusals have changed it.
type candidateValue struct {
	asked extreme.Value
	// values begin with the asked one, or with the nearest that the server allows. Further ones are of
	// settings that the server checks against it.
	values      []extreme.Value
	adjustments int
	wasLate     bool // a start with it alone has missed its limit
}

// mostAdjustments bounds the starts that one value may cost.
const mostAdjustments = 2

func valuesOf(candidates []*candidateValue) []extreme.Value {
	var values []extreme.Value
	for _, c := range candidates {
		values = append(values, c.values...)
	}
	return values
}

// start starts nodes with as many of the candidates as the server accepts, and returns those. After
// an error, the server has not said which of them keep it from starting.
func (t *trial) start(ctx context.Context, candidates []*candidateValue) (*attempt, []*candidateValue, error) {
	for {
		a, err := t.startWith(ctx, valuesOf(candidates))
		if err == nil {
			return a, candidates, nil
		}
		reason := reasonForEnd(err)
		named := slices.DeleteFunc(slices.Clone(candidates), func(c *candidateValue) bool { return !c.isNamedIn(reason) })
		var leaving []*candidateValue
		isLateAlone := len(candidates) == 1 && errors.Is(err, context.DeadlineExceeded)
		switch {
		case isLateAlone && !candidates[0].wasLate: // one slow start must not write a value off
			candidates[0].wasLate = true
			t.slowestStart = max(t.slowestStart, t.startLimit()) // the machine may be busier now
			continue
		case len(named) == 0 && len(candidates) > 0 && t.wasTooImpatient(ctx, err):
			continue
		case len(named) == 0:
			return nil, candidates, err
		case len(named) > 1: // they may each be fine alone
			leaving = named[1:]
			t.pending = append(t.pending, leaving...)
		case t.repeatsFinding() || !named[0].adjustTo(reason, valuesOf(candidates)):
			leaving = named
			t.settle(named, history.ValueRefused, reason)
		}
		candidates = without(candidates, leaving)
		if len(candidates) == 0 {
			return nil, nil, err
		}
	}
}

// reasonForEnd is the server's own reason for a failed start, without a stack frame; "" if it gave
// none.
func reasonForEnd(err error) string {
	if refusal, isRefusal := errors.AsType[*servers.SettingsError](err); isRefusal {
		return refusal.Why
	}
	if errors.Is(err, context.DeadlineExceeded) { // its last lines say nothing of the cause
		return ""
	}
	_, lastWords, _ := strings.Cut(err.Error(), "its log ends: ")
	reason, _, _ := strings.Cut(lastWords, ", in ")
	return reason
}

// explainFailedStart shortens the error of a start that no refusal explains.
func explainFailedStart(failed error) error {
	if reason := reasonForEnd(failed); reason != "" {
		return errors.New(reason)
	}
	if errors.Is(failed, context.DeadlineExceeded) {
		return errors.New("not ready in time")
	}
	return failed
}

// wasTooImpatient looks into a failed start that the machine may have caused, by an ordinary start.
// It reports whether that was so slow that the failed one deserves another try.
func (t *trial) wasTooImpatient(ctx context.Context, failed error) bool {
	isServersDoing := reasonForEnd(failed) != "" || errors.Is(failed, context.DeadlineExceeded)
	if isServersDoing && t.slowestStart > 0 || ctx.Err() != nil {
		return false
	}
	limit := t.startLimit()
	a, err := t.startWith(ctx, nil)
	if err == nil {
		_, err = a.nodes.Close(false)
	}
	if ctx.Err() == nil {
		t.trouble = err
	}
	return err == nil && t.startLimit() > limit
}

func without(all, some []*candidateValue) []*candidateValue {
	return slices.DeleteFunc(slices.Clone(all), func(c *candidateValue) bool { return slices.Contains(some, c) })
}

// A value may make a node wait for ever. So a start with values gets twice the time of the slowest
// start so far, and at least leastStartLimit. The first one gets firstStartLimit.
const leastStartLimit, firstStartLimit = 10 * time.Second, 30 * time.Second

func (t *trial) startLimit() time.Duration {
	if t.slowestStart == 0 {
		return firstStartLimit
	}
	return max(leastStartLimit, 2*t.slowestStart)
}

func (t *trial) startWith(ctx context.Context, values []extreme.Value) (*attempt, error) {
	settings := map[string]string{}
	for _, v := range withScope(values, extreme.Broker) {
		settings[v.Key] = v.Text
	}
	if len(settings) > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, t.startLimit())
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
	// statedNumber finds the bounds in it.
	statedNumber = regexp.MustCompile(`(?:^|[ \[(,])(-?\d+)\b`)
)

func (c *candidateValue) isNamedIn(message string) bool {
	names := settingName.FindAllString(message, -1)
	return slices.ContainsFunc(withScope(c.values, extreme.Broker), func(v extreme.Value) bool {
		return slices.Contains(names, v.Key)
	})
}

// adjustTo changes the candidate so that the server may accept it, and reports whether it could. A
// value that is out of range moves to the stated bound. If the server compares it with another
// setting in the same unit, that one gets the same value.
func (c *candidateValue) adjustTo(message string, taken []extreme.Value) bool {
	c.adjustments++
	if c.adjustments > mostAdjustments {
		return false
	}
	own := c.values[0]
	if c.asked.Text == "1" { // it would only repeat what becomes of the lower end
		return false
	}
	unit := own.Key[strings.LastIndexAny(own.Key, "._")+1:]
	for _, name := range settingName.FindAllString(message, -1) {
		isTaken := slices.ContainsFunc(taken, func(v extreme.Value) bool { return v.Key == name })
		if strings.HasSuffix(name, unit) && !isTaken {
			c.values = append(c.values, extreme.Value{Scope: extreme.Broker, Key: name, Text: own.Text})
			return true
		}
	}
	refused, isNumber := own.Number()
	bound, isStated := nearestBound(message, refused)
	if !isNumber || !isStated {
		return false
	}
	for i := range c.values {
		c.values[i].Text = strconv.FormatInt(bound, 10)
	}
	return true
}

// nearestBound is the number in a message that is nearest to the refused one.
func nearestBound(message string, refused int64) (bound int64, isStated bool) {
	distance := func(n int64) uint64 { return uint64(max(n, refused) - min(n, refused)) }
	for _, match := range statedNumber.FindAllStringSubmatch(message, -1) {
		n, err := strconv.ParseInt(match[1], 10, 64)
		if err != nil || n == refused {
			continue
		}
		if !isStated || distance(n) < distance(bound) {
			bound, isStated = n, true
		}
	}
	return bound, isStated
}
