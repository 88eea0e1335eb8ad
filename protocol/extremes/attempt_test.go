package extremes

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/extreme"
	"soak/protocol/search"
	"soak/servers"
)

// onResponse makes a defect that changes one kind of response while a condition holds.
func onResponse[R kmsg.Response](when func(*fakeNodes) bool, change func(R)) defects {
	return defects{responds: func(n *fakeNodes, _ kmsg.Request, resp kmsg.Response) error {
		if typed, fits := resp.(R); fits && when(n) {
			change(typed)
		}
		return nil
	}}
}

func has(key string) func(*fakeNodes) bool {
	return func(n *fakeNodes) bool { return n.settings[key] != "" }
}

func hadOnce(key string) func(*fakeNodes) bool {
	return func(n *fakeNodes) bool { return n.first[key] != "" }
}

func refuseWrites(code *kerr.Error) func(*kmsg.ProduceResponse) {
	return func(r *kmsg.ProduceResponse) { r.Topics[0].Partitions[0].ErrorCode = code.Code }
}

func forgetOffsets(r *kmsg.OffsetFetchResponse) {
	r.Topics = nil
	for i := range r.Groups {
		r.Groups[i].Topics = nil
	}
}

func TestWhatNoValueExcusesIsFoundAndNamed(t *testing.T) {
	const key = "a.ms"
	afterRestart := func(n *fakeNodes) bool { return hadOnce(key)(n) && n.boots > 0 }
	for want, d := range map[string]defects{
		"Produce gets UNKNOWN_SERVER_ERROR": onResponse(has(key), refuseWrites(kerr.UnknownServerError)),
		"still fail after the value":        onResponse(hadOnce(key), refuseWrites(kerr.InvalidRecord)),
		"a committed offset is read as -1":  onResponse(afterRestart, forgetOffsets),
		"does not end after its stop": {hangsAtEnd: func(n *fakeNodes) bool {
			return has(key)(n) && n.boots == 0 && time.Since(n.started) >= warmUp
		}},
		"an acknowledged record is gone": onResponse(afterRestart, func(r *kmsg.ListOffsetsResponse) {
			r.Topics[0].Partitions[0].Offset++
		}),
		"returns an aborted record": onResponse(has(key), func(r *kmsg.FetchResponse) {
			r.Topics[0].Partitions[0].AbortedTransactions = nil
		}),
		"a node ends by itself": {responds: func(n *fakeNodes, req kmsg.Request, _ kmsg.Response) error {
			if has(key)(n) && kmsg.Key(req.Key()) == kmsg.DeleteRecords {
				n.crashed = errors.New("panic")
			}
			return nil
		}},
		"serves nobody after malformed": {responds: func(n *fakeNodes, _ kmsg.Request, _ kmsg.Response) error {
			if has(key)(n) && n.garbled > 8 {
				return search.ErrClosed
			}
			return nil
		}},
	} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			report := tryOn(t, d, "broker a.ms=0")
			if len(report.Findings) != 1 {
				t.Fatalf("findings: %+v; values: %+v", report.Findings, report.Values)
			}
			f := report.Findings[0]
			if !strings.HasPrefix(f.Sentence, "with a.ms=0, ") || !strings.Contains(f.Sentence, want) || f.Signature != key {
				t.Errorf("%s: %s", f.Signature, f.Sentence)
			}
		})
	}
}

func TestWhatAValueMayRightlyDoIsNoFinding(t *testing.T) {
	const expiry = "offsets.retention.minutes"
	refusal := defects{refuses: func(settings map[string]string) error {
		if settings["a.ms"] != "" {
			return &servers.SettingsError{Why: "a.ms is no good"}
		}
		return nil
	}}
	for _, c := range []struct {
		step    string
		defects defects
		want    history.ValueOutcome
	}{
		{"broker a.ms=0", refusal, history.ValueRefused},
		{"broker a.ms=0", onResponse(has("a.ms"), refuseWrites(kerr.InvalidRecord)), history.ValueStopsService},
		{"broker " + expiry + "=2", onResponse(has(expiry), forgetOffsets), history.ValueHeld},
		{"broker " + expiry + "=2147483647", onResponse(has(expiry), forgetOffsets), history.ValueViolated},
		{"topic retention.ms=1", defects{}, history.ValueHeld},
		{"topic no.such.setting=1", defects{}, history.ValueRefused},
	} {
		t.Run(c.step+" "+string(c.want), func(t *testing.T) {
			t.Parallel()
			report := tryOn(t, c.defects, c.step)
			if got := report.Values[0]; got.Outcome != c.want || len(report.Findings) != report.Count(history.ValueViolated) {
				t.Errorf("%+v; findings: %+v", got, report.Findings)
			}
		})
	}
}

func TestAMemberWhoseSessionEndsJoinsAgainButNotForEver(t *testing.T) {
	for lapses, findings := range map[int]int{1: 0, 1_000_000: 1} {
		seen := map[*fakeNodes]int{}
		lapsing := func(n *fakeNodes) bool {
			if n.restored {
				seen[n]++
			}
			return hadOnce("a.ms")(n) && seen[n] <= lapses
		}
		d := onResponse(lapsing, func(r *kmsg.HeartbeatResponse) { r.ErrorCode = kerr.UnknownMemberID.Code })
		if report := tryOn(t, d, "broker a.ms=0"); len(report.Findings) != findings {
			t.Errorf("after %d lapses: %+v", lapses, report.Findings)
		}
	}
}

func TestNoValueIsBlamedForWhatTheServerDoesAnyway(t *testing.T) {
	always := func(*fakeNodes) bool { return true }
	report := tryOn(t, onResponse(always, forgetOffsets), "broker a.ms=0")
	if len(report.Findings) != 1 || !strings.HasPrefix(report.Findings[0].Sentence, "with ordinary settings") {
		t.Errorf("findings: %+v", report.Findings)
	}
}

// The sweep excuses a failure while a value applies, just after a restart with tiered storage, and
// if it comes with ordinary settings too. The tests above and below end the first two.
func TestOrdinarySettingsExcuseOnlyAMissingFeatureOrAStarvedNode(t *testing.T) {
	always := func(*fakeNodes) bool { return true }
	refuseCommits := func(r *kmsg.OffsetCommitResponse) { r.Topics[0].Partitions[0].ErrorCode = kerr.InvalidRequest.Code }
	loadForEver := func(r *kmsg.OffsetFetchResponse) { r.Groups[0].ErrorCode = kerr.CoordinatorLoadInProgress.Code }
	for name, c := range map[string]struct {
		defects  defects
		findings int
	}{
		"an idle node ignores its stop signal": {defects{hangsAtEnd: always}, 1},
		"a starved node is late":               {defects{hangsAtEnd: always, starved: true}, 1},
		"offsets never work":                   {onResponse(always, refuseCommits), 0},
		"offsets work until a restart":         {onResponse(func(n *fakeNodes) bool { return n.boots > 0 }, loadForEver), 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			report := tryOn(t, c.defects)
			if len(report.Findings) > 0 && report.Findings[0].Unconfirmed != c.defects.starved {
				t.Errorf("only a starved node leaves it unconfirmed: %+v", report.Findings)
			}
			if len(report.Findings) != c.findings || len(report.Findings)+len(report.Notes) == 0 {
				t.Errorf("findings: %+v; notes: %q", report.Findings, report.Notes)
			}
		})
	}
}

func TestTheSurveyLearnsRangesFromRefusals(t *testing.T) {
	report := tryOn(t, defects{})
	if len(report.Findings)+len(report.Notes) > 0 || report.Catalogue == nil {
		t.Fatalf("findings: %+v; notes: %q", report.Findings, report.Notes)
	}
	ends := extreme.Steps(report.Catalogue.Ends)
	for _, want := range []string{"topic retention.ms=9223372036854775807", "topic cleanup.policy=compact"} {
		if !slices.Contains(ends, want) {
			t.Errorf("%s is not among %q", want, ends)
		}
	}
}

func TestAMachineThatStartsNothingIsNoLawfulRefusal(t *testing.T) {
	broken := errors.New("no space left on device")
	o := optionsFor(t, "broker a.ms=0")
	o.Start = defects{refuses: func(map[string]string) error { return broken }}.start
	report, err := Run(t.Context(), o)
	if !errors.Is(err, broken) || report.Count(history.ValueUntried) != 1 {
		t.Errorf("%s: %v", extreme.Summary(&report.ExtremesTrial), err)
	}
}

func TestOneSlowStartDoesNotWriteAValueOff(t *testing.T) {
	for slowStarts, want := range map[int]history.ValueOutcome{1: history.ValueHeld, 9: history.ValueStopsService} {
		starts := 0
		report := tryOn(t, defects{refuses: func(settings map[string]string) error {
			starts++
			if starts <= slowStarts && len(settings) > 0 {
				return context.DeadlineExceeded
			}
			return nil
		}}, "broker a.ms=0")
		if got := report.Values[0]; got.Outcome != want {
			t.Errorf("after %d slow starts: %+v", slowStarts, got)
		}
	}
}

func TestRemoteReadsMayFailOnlyJustAfterARestart(t *testing.T) {
	for failsFor, findings := range map[time.Duration]int{3 * time.Second: 0, time.Hour: 1} {
		loading := func(n *fakeNodes) bool {
			return hadOnce("a.ms")(n) && n.boots > 0 && time.Since(n.started) < failsFor
		}
		d := onResponse(loading, func(r *kmsg.FetchResponse) { r.ErrorCode = kerr.UnknownServerError.Code })
		d.tiered = true
		if report := tryOn(t, d, "broker a.ms=0"); len(report.Findings) != findings {
			t.Errorf("reads fail for %s: %+v", failsFor, report.Findings)
		}
	}
}

func TestAPartIsNoMissingFeatureIfItsPlainTwinWorks(t *testing.T) {
	refusal := func(part string) *symptom { return noService.seen(part, "%s fail", part) }
	for want, symptoms := range map[int][]*symptom{
		1: {refusal(partDrawnWrites)},
		0: {refusal(partDrawnWrites), refusal(partRecords)},
	} {
		tried := &trial{Options: optionsFor(t), explained: map[symptomKind]bool{}}
		tried.reportOrdinary(attemptResult{symptoms: symptoms})
		if len(tried.report.Findings) != want {
			t.Errorf("findings: %+v; notes: %q", tried.report.Findings, tried.report.Notes)
		}
	}
}

func TestASweepReportsALoggedBugAndItsValue(t *testing.T) {
	report := tryOn(t, defects{responds: func(n *fakeNodes, _ kmsg.Request, _ kmsg.Response) error {
		if n.first["a.ms"] == "0" {
			n.logged = []history.Event{{Body: &history.LogLine{Of: 1, CodePlace: "ArithmeticException in A.b"}}}
		}
		return nil
	}}, "broker a.ms=0", "broker b.ms=0")
	if len(report.Findings) != 1 || !slices.Equal(report.Findings[0].Steps, []string{"broker a.ms=0"}) {
		t.Errorf("findings: %+v", report.Findings)
	}
}
