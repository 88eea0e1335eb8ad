package extremes

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/history/failure"
	"soak/internal/kafka/clientharm"
)

func TestALoggedBugJoinsOnlyTheRequestThatItNamesAtItsTime(t *testing.T) {
	sentAt := time.Unix(100, 0)
	for name, c := range map[string]struct {
		request  string
		after    time.Duration
		isLinked bool
	}{
		"the same":        {"Produce", time.Second, true},
		"another request": {"Fetch", time.Second, false},
		"before":          {"Produce", -time.Second, false},
		"long after":      {"Produce", time.Minute, false},
	} {
		failed := unknownError.seen("odd Produce", "it fails")
		failed.facts, failed.sentAt = failure.Facts{Request: "Produce", Odd: "odd Records"}, sentAt
		bug := &history.LogLine{CodePlace: "NullPointerException in A.b", Request: c.request, ControllerFault: true}
		nodes := &fakeNodes{logged: []history.Event{{Time: sentAt.Add(c.after).UnixNano(), Body: bug}}}
		a := &attempt{nodes: nodes, symptoms: []*symptom{failed}}
		logged := a.linkLoggedBugs()[0]
		if (failed.facts.Place == "A.b") != c.isLinked || (logged.facts.Odd != "") != c.isLinked {
			t.Errorf("%s: %+v and %+v", name, failed.facts, logged.facts)
		}
		if logged.facts.Place != "A.b" || new(trial).impactOf(logged, false) != clientharm.Crash {
			t.Errorf("%s: %+v", name, logged)
		}
	}
}

func TestAnExceptionThatIsNoBugOnlyGivesItsRequestAPlace(t *testing.T) {
	sentAt := time.Unix(100, 0)
	failed := unknownError.seen("odd CreateACLs", "it fails")
	failed.facts.Request, failed.sentAt = "CreateACLs", sentAt
	line := &history.LogLine{What: history.LoggedException, CodePlace: "IllegalArgumentException in A.b", Request: "CreateACLs"}
	nodes := &fakeNodes{logged: []history.Event{{Time: sentAt.UnixNano(), Body: line}}}
	a := &attempt{nodes: nodes, symptoms: []*symptom{failed}, values: optionsFor(t, "family acls=1").Values}
	if logged := a.linkLoggedBugs(); len(logged) > 0 || failed.facts.Place != "A.b" || failed.isLogged {
		t.Errorf("%d logged bugs, and %+v", len(logged), failed)
	}
}

func TestAnUnknownErrorRanksLowOnlyIfItMayBeAnInexactRefusal(t *testing.T) {
	for name, c := range map[string]struct {
		exact, isLogged, mayBeRefused bool
		want                          clientharm.Harm
	}{
		"inexact":         {false, false, true, clientharm.None},
		"exact":           {true, false, true, clientharm.Failure},
		"a logged bug":    {false, true, true, clientharm.Failure},
		"a valid request": {false, false, false, clientharm.Failure},
	} {
		s := unknownError.seen("Fetch", "it fails")
		s.isLogged, s.facts.Odd = c.isLogged, "odd MaxBytes"
		if got := newTrial(Options{Exact: c.exact}).impactOf(s, c.mayBeRefused); got != c.want {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestAFindingOfTheSweepIsOddByItsSetting(t *testing.T) {
	req := &kmsg.DeleteGroupsRequest{Groups: []string{"g" + strings.Repeat("x", 150)}}
	s := lostData.seen("records", "a record is gone").in("Records").shownBy(req)
	want := failure.Facts{
		Title: "with segment.ms=1, a record is gone", Request: "DeleteGroups", Object: "segment.ms",
		Odd: "the setting segment.ms=1", HarmsOthers: true,
		Sent: `DeleteGroups v0 {Groups: ["gxxx…"]}`, Received: "a record is gone",
	}
	if got := s.factsUnder(optionsFor(t, "topic segment.ms=1").Values, true); got != want {
		t.Errorf("%+v", got)
	}
}

func TestATitleShowsTheSpacesOfAValue(t *testing.T) {
	got := loggedBug.seen("it", "it throws").factsUnder(optionsFor(t, `group a.ms="5 "`).Values, true)
	if want := `with a.ms="5 ", it throws`; got.Title != want {
		t.Errorf("the title is %q, want %q", got.Title, want)
	}
}

func TestARequestWithoutAVersionOrOfADeniedFeatureIsNotServed(t *testing.T) {
	d := defects{responds: func(_ *fakeNodes, _ kmsg.Request, resp kmsg.Response) error {
		resp.(*kmsg.ApiVersionsResponse).ApiKeys = []kmsg.ApiVersionsResponseApiKey{
			{ApiKey: kmsg.Produce.Int16(), MaxVersion: 9},
			{ApiKey: kmsg.InitProducerID.Int16(), MinVersion: -1, MaxVersion: -1},
			{ApiKey: kmsg.EndTxn.Int16(), MaxVersion: 3},
		}
		return nil
	}}
	synctest.Test(t, func(t *testing.T) {
		nodes, err := d.start(t.Context(), nil)
		if err != nil {
			t.Fatal(err)
		}
		defer nodes.(*fakeNodes).stop()
		o := &Options{Patience: time.Minute, Lacks: []string{"transactions"}}
		a := &attempt{Options: o, nodes: nodes, requests: new(atomic.Int64)}
		err = a.meet(t.Context())
		if err != nil || !serves(kmsg.Produce)(a) || serves(kmsg.InitProducerID)(a) || serves(kmsg.EndTxn)(a) {
			t.Error(err, a.versions)
		}
	})
}

func TestAResigningControllerComesBeforeAnInexactCode(t *testing.T) {
	inexact, resigns := unknownError.seen("Produce", "it fails"), unknownError.seen("AlterConfigs", "it fails")
	inexact.isDrawn, resigns.impact = true, clientharm.Crash
	tr := newTrial(optionsFor(t, "family quotas=1"))
	tr.attempt = func(_ context.Context, candidates []*candidateValue, _ attemptPlan) attemptResult {
		return attemptResult{candidates: candidates, symptoms: []*symptom{inexact, resigns}}
	}
	tr.run(t.Context())
	if first := tr.finishedReport().Findings[0]; first.Impact != clientharm.Crash {
		t.Errorf("%+v", first)
	}
}
