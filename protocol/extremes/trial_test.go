package extremes

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"soak/history"
	"soak/internal/kafka/extreme"
)

// scriptedTrial tries so many values, "broker k0=0" and so on. shows decides on each attempt.
func scriptedTrial(t *testing.T, values int, shows func(has func(...int) bool) attemptResult) (*Report, int) {
	t.Helper()
	var steps []string
	for i := range values {
		steps = append(steps, fmt.Sprintf("broker k%d=0", i))
	}
	tr := newTrial(optionsFor(t, steps...))
	attempts := 0
	tr.attempt = func(_ context.Context, candidates []*candidateValue, plan attemptPlan) attemptResult {
		attempts++
		tried := extreme.Steps(valuesOf(candidates))
		result := shows(func(all ...int) bool {
			return !slices.ContainsFunc(all, func(i int) bool { return !slices.Contains(tried, steps[i]) })
		})
		if result.failedAt < plan.last { // the attempt has ended before that stage
			result = attemptResult{}
		}
		result.candidates = candidates
		return result
	}
	tr.run(t.Context())
	return tr.finishedReport(), attempts
}

func showing(rule *brokenRule) attemptResult {
	return attemptResult{symptoms: []*symptom{rule.seen("it", "it happens")}}
}

func signatures(r *Report) []string {
	var all []string
	for _, f := range r.Findings {
		all = append(all, f.Signature)
	}
	slices.Sort(all)
	return all
}

// A value that stops service hides all symptoms, and a crash hides a hang.
func TestOneFailureHidesNoOther(t *testing.T) {
	const values = 32
	for seed := range uint64(200) {
		at := rand.New(rand.NewPCG(seed, 0)).Perm(values)
		report, attempts := scriptedTrial(t, values, func(has func(...int) bool) attemptResult {
			switch {
			case has(at[0]):
				return attemptResult{unserved: errors.New("no service"), failedAt: stageBasics}
			case has(at[1]), has(at[2]):
				return showing(crash)
			case has(at[3]):
				return showing(hangingStop)
			}
			return attemptResult{}
		})
		want := []string{fmt.Sprint("k", at[1]), fmt.Sprint("k", at[2]), fmt.Sprint("k", at[3])}
		slices.Sort(want)
		if !slices.Equal(signatures(report), want) || report.Count(history.ValueHeld) != values-4 {
			t.Fatalf("seed %d: found %q, want %q; %s", seed, signatures(report), want, extreme.Summary(&report.ExtremesTrial))
		}
		if report.Values[at[0]].Outcome != history.ValueStopsService || attempts > values {
			t.Fatalf("seed %d: %+v after %d attempts", seed, report.Values[at[0]], attempts)
		}
	}
}

func TestAFailureOfTwoValuesIsShrunkToBoth(t *testing.T) {
	const values = 16
	for seed := range uint64(100) {
		at := rand.New(rand.NewPCG(seed, 0)).Perm(values)[:2]
		slices.Sort(at)
		report, _ := scriptedTrial(t, values, func(has func(...int) bool) attemptResult {
			if has(at...) {
				return showing(hangingStop)
			}
			return attemptResult{}
		})
		if want := fmt.Sprintf("k%d+k%d", at[0], at[1]); !slices.Equal(signatures(report), []string{want}) {
			t.Fatalf("seed %d: found %q, want %s", seed, signatures(report), want)
		}
	}
}

// Two values that the server cannot start with together are each tried without the other.
func TestAPairThatStopsTheStartCostsOneBisection(t *testing.T) {
	const values, bisection, others = 32, 5, 3
	for seed := range uint64(100) {
		at := rand.New(rand.NewPCG(seed, 0)).Perm(values)[:2]
		report, attempts := scriptedTrial(t, values, func(has func(...int) bool) attemptResult {
			if has(at...) {
				return attemptResult{unserved: errors.New("no start"), failedAt: stageStart}
			}
			return attemptResult{}
		})
		if report.Count(history.ValueHeld) != values || attempts > bisection+others {
			t.Fatalf("seed %d: %s after %d attempts", seed, extreme.Summary(&report.ExtremesTrial), attempts)
		}
	}
}

// A slow machine can miss a deadline, but it cannot lose data.
func TestOnlyAMissedDeadlineMustRepeat(t *testing.T) {
	for _, values := range []int{1, 8} {
		for rule, unconfirmed := range map[*brokenRule]bool{hangingStop: true, lostData: false} {
			first := true
			report, _ := scriptedTrial(t, values, func(func(...int) bool) attemptResult {
				defer func() { first = false }()
				if first {
					return showing(rule)
				}
				return attemptResult{}
			})
			if got := report.Findings; len(got) != 1 || got[0].Unconfirmed != unconfirmed || len(got[0].Steps) == 0 {
				t.Errorf("%s once with %d values: %+v", rule.name, values, got)
			}
		}
	}
}

func TestValuesAreUntriedWhenTheTimeIsOver(t *testing.T) {
	o := optionsFor(t, "broker a=0")
	o.For = 0
	report, err := Run(t.Context(), o)
	if err != nil || report.Count(history.ValueUntried) != 1 {
		t.Errorf("%s: %v", extreme.Summary(&report.ExtremesTrial), err)
	}
}

func TestRefusalsLeadToValuesThatTheServerAccepts(t *testing.T) {
	for _, c := range []struct{ step, message, want string }{
		{"broker a.b=0", "Invalid value 0 for configuration a.b: Value must be at least 14", "broker a.b=14"},
		{"broker a.b=2147483647", "a.b: Value must be no more than 10", "broker a.b=10"},
		{"broker a.b=2147483647", "a.b must be between [0, 500]", "broker a.b=500"},
		{"broker a.b=1", "a.b: Value must be at least 14", ""},
		{"broker a.b=0", "org.example.Failure: a.b is no good", ""},
		{"broker a.bytes=9", "a.bytes must be larger or equal to b.bytes", "broker a.bytes=9; broker b.bytes=9"},
	} {
		v, _ := extreme.Parse(c.step)
		tried := &candidateValue{asked: v, values: []extreme.Value{v}}
		got := ""
		if tried.isNamedIn(c.message) && tried.adjustTo(c.message, tried.values) {
			got = strings.Join(extreme.Steps(tried.values), "; ")
		}
		if got != c.want {
			t.Errorf("%s after %q: %q", c.step, c.message, got)
		}
	}
}

func TestBisectionFindsBothEndsOfARange(t *testing.T) {
	accepts := func(n int64) bool { return n >= 14 && n <= 1<<40 }
	low, high := lastAccepted(100, 0, accepts), lastAccepted(100, math.MaxInt64, accepts)
	if low != 14 || high != 1<<40 {
		t.Errorf("from %d to %d", low, high)
	}
}

func TestBatchesHaveTheAskedSize(t *testing.T) {
	for _, size := range []int{100, 127, 135, 8260, 1<<20 + 1} {
		batch, _ := new(writtenTopic).newBatch(size, noProducer)
		if got := len(batch.Encode()); got < size-1 || got > size+1 || size > 1<<16 && got != size {
			t.Errorf("%d bytes instead of %d", got, size)
		}
	}
}

func TestTheValueThatAnErrorPointsToIsTriedFirst(t *testing.T) {
	r := attemptResult{unserved: errors.New("records (Produce gets INVALID_TIMESTAMP)")}
	for _, key := range []string{"num.io.threads", "log.message.timestamp.before.max.ms", "log.roll.ms"} {
		r.candidates = append(r.candidates, &candidateValue{asked: extreme.Value{Key: key}})
	}
	if got := r.likeliest(); !slices.Equal(got, r.candidates[1:2]) {
		t.Errorf("got %v", got)
	}
}

func TestTheValueThatAnErrorQuotesIsTriedFirst(t *testing.T) {
	r := attemptResult{symptoms: []*symptom{loggedBug.seen("it", `GroupConfig: For input string: "+05 "`)}}
	for _, v := range []extreme.Value{{Key: "group.config", Text: "5"}, {Key: "count", Text: "+05 "}} {
		r.candidates = append(r.candidates, &candidateValue{asked: v})
	}
	if got := r.likeliest(); !slices.Equal(got, r.candidates[1:]) {
		t.Errorf("got %v", got)
	}
}

func TestAFailedRestartThatOnlyAProbeShowsIsKept(t *testing.T) {
	attempts := 0
	report, _ := scriptedTrial(t, 8, func(has func(...int) bool) attemptResult {
		attempts++
		if attempts == 2 {
			result := showing(noRestart)
			result.symptoms[0].atOnce = true
			return result
		}
		if has(7) {
			return attemptResult{unserved: errors.New("no service")}
		}
		return attemptResult{}
	})
	if len(report.Findings) != 1 || !report.Findings[0].Unconfirmed {
		t.Errorf("%+v", report.Findings)
	}
}

func TestAnAttemptThatWasCutClearsNoValue(t *testing.T) {
	own := &candidateValue{values: []extreme.Value{{Scope: extreme.Topic, Key: "k", Text: "0"}}}
	result := showing(lostData)
	result.candidates, result.symptoms[0].suspect = []*candidateValue{own}, &own.values[0]
	for _, cut := range []bool{false, true} {
		result.cut = cut
		if _, explainAll := result.namedSuspects(); explainAll == cut {
			t.Errorf("cut is %t, and the topic's value explains all: %t", cut, explainAll)
		}
	}
}
