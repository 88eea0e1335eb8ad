package search_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history/failure"
	"soak/internal/testkit/longtest"
	"soak/protocol/search"
)

func TestAFindingHasItsFacts(t *testing.T) {
	forgets := func(c *tampered, _ kmsg.Request, resp kmsg.Response) error {
		if c.restarted {
			return withoutISR(c, nil, resp)
		}
		return nil
	}
	for _, c := range []struct {
		defect defect
		steps  []string
		want   failure.Facts
	}{
		{withoutISR, of(create, metadata), failure.Facts{Request: "Metadata", Field: "ISR"}},
		{losing(kmsg.OffsetCommit, search.ErrClosed), of(create, commit), failure.Facts{Request: "OffsetCommit", Got: "a closed connection", Due: "NONE"}},
		{forgets, of(create, metadata, "kill all nodes, and start them", metadata), failure.Facts{Request: "Metadata"}},
	} {
		o := options(t, c.defect)
		o.Steps = c.steps
		found := harmful(run(t, o))
		if len(found) != 1 {
			t.Fatalf("%q: got %+v", c.steps, found)
		}
		got := found[0].Facts
		joinedBy := failure.Facts{Request: got.Request, Field: got.Field, Got: got.Got, Due: got.Due}
		if joinedBy != c.want || !strings.HasPrefix(got.Title, got.Request) || !strings.HasPrefix(got.Sent, got.Request) || got.Received == "" {
			t.Errorf("%q: got %+v, want %+v", c.steps, got, c.want)
		}
	}
}

var withoutISR = on(func(r *kmsg.MetadataResponse) {
	for _, topic := range r.Topics {
		for i := range topic.Partitions {
			topic.Partitions[i].ISR = []int32{topic.Partitions[i].Leader}
		}
	}
})

func TestADefectOfAnotherObjectIsNoSymptom(t *testing.T) {
	o := options(t, on(func(r *kmsg.MetadataResponse) {
		for _, topic := range r.Topics {
			for i := range topic.Partitions {
				if p := &topic.Partitions[i]; strings.HasSuffix(*topic.Topic, "-c") {
					p.ISR = []int32{p.Leader}
				} else if strings.HasSuffix(*topic.Topic, "-d") {
					p.Replicas = []int32{p.Leader}
				}
			}
		}
	}))
	o.FailFast = true // shrinking would leave only one topic
	bench := search.NewBench(t, o)
	r, err := bench.Examine(t.Context(), of(create, strings.ReplaceAll(create, "$c", "$d"), `Metadata v9 {Topics: [{Topic: $c}, {Topic: $d}]}`))
	if err != nil {
		t.Fatal(err)
	}
	if found := harmful(r); len(found) == 0 || slices.ContainsFunc(found, func(f search.Finding) bool { return len(f.Aliases) > 0 }) {
		t.Errorf("got %+v", found)
	}
}

func TestAFalseISRIsNotWaitedFor(t *testing.T) {
	o := options(t, withoutISR)
	o.Steps = of(create, "kill all nodes, and start them", commit)
	began := o.Server.Now()
	run(t, o)
	if took := o.Server.Now().Sub(began); took > time.Minute { // of virtual time
		t.Errorf("one restart took %v", took)
	}
}

func TestASearchKeepsToItsTimeIfNodesDoNotRecover(t *testing.T) {
	longtest.Medium(t)
	var first, last time.Time // on the bubble's clock
	nodes := &standIn{changes: func(n *standIn, resp kmsg.Response) {
		last = time.Now()
		if first.IsZero() {
			first = last
		}
		if r, is := resp.(*kmsg.MetadataResponse); is && n.restarts > 0 && len(r.Topics) > 3 {
			r.Topics[0].ErrorCode = kerr.LeaderNotAvailable.Code
		}
	}}
	r := searchStandIn(t, nodes, search.Options{For: 30 * time.Second, Sequences: 30})
	if took := last.Sub(first); r.Restarts == 0 || took > 70*time.Second || len(harmful(r)) > 0 {
		t.Errorf("%d restarts in %v; findings: %+v", r.Restarts, took, harmful(r))
	}
}

func ignoresListOffsets(_ *standIn, req kmsg.Request) bool {
	return kmsg.Key(req.Key()) == kmsg.ListOffsets
}

func TestAHangIsFoundWhileItBlocksAllSequences(t *testing.T) {
	longtest.Medium(t)
	r := searchStandIn(t, &standIn{swallows: ignoresListOffsets}, search.Options{For: 20 * time.Second, Sequences: 60})
	if found := harmful(r); len(found) != 1 || found[0].Facts.Got != "no response" {
		t.Errorf("got %+v; notes: %q", found, r.Notes)
	}
}

// searchWithLateHang has a hang still unconfirmed when the search's time is long over.
func searchWithLateHang(t *testing.T, confirm time.Duration) *search.Report {
	t.Helper()
	// The hangs begin after the first wrong offset. Otherwise they may block all sequences before
	// any has written, and a search waits as long as it takes to confirm its first finding.
	hasWrongOffset := false
	nodes := &standIn{
		swallows: func(n *standIn, req kmsg.Request) bool { return hasWrongOffset && ignoresListOffsets(n, req) },
		changes: func(_ *standIn, resp kmsg.Response) {
			r, is := resp.(*kmsg.ProduceResponse)
			if !is || len(r.Topics) == 0 || len(r.Topics[0].Partitions) == 0 {
				return
			}
			written := &r.Topics[0].Partitions[0]
			written.BaseOffset += 5
			isOfSequence := !strings.HasPrefix(r.Topics[0].Topic, "soak-check-")
			hasWrongOffset = hasWrongOffset || (isOfSequence && written.ErrorCode == 0)
		},
	}
	slowReport := func(search.Finding) { time.Sleep(time.Minute) } // on the bubble's clock
	return searchStandIn(t, nodes, search.Options{For: 15 * time.Second, Sequences: 16, Found: slowReport, Confirm: confirm})
}

func TestAHangIsListedIfNoTimeIsLeftToConfirmIt(t *testing.T) {
	longtest.Medium(t)
	r := searchWithLateHang(t, 0)
	if notes := strings.Join(r.Notes, "\n"); !strings.Contains(notes, "a client would hang: ListOffsets gets no response") {
		t.Errorf("notes: %s", notes)
	}
}

func TestASearchWithTimeToConfirmLeavesNothingOpen(t *testing.T) {
	longtest.Medium(t)
	r := searchWithLateHang(t, time.Hour)
	if r.Open > 0 || len(harmful(r)) < 2 {
		t.Errorf("%d are open; findings: %+v; notes: %q", r.Open, harmful(r), r.Notes)
	}
}

func TestASlowStartLeavesAShortSearchItsSequences(t *testing.T) {
	longtest.Medium(t)
	requests := 0
	ignoresFirst := func(*standIn, kmsg.Request) bool {
		requests++
		return requests == 1
	}
	r := searchStandIn(t, &standIn{swallows: ignoresFirst}, search.Options{For: 10 * time.Second, Sequences: 8})
	if r.Sequences == 0 {
		t.Errorf("it sent no sequence; notes: %q", r.Notes)
	}
}

// A search must be able to meet a race between two changes. Only fixed tests keep them apart.
func TestASearchSendsChangesSideBySide(t *testing.T) {
	longtest.Medium(t)
	var lastCreation time.Time
	haveMet := false
	nodes := &standIn{swallows: func(_ *standIn, req kmsg.Request) bool {
		if req.Key() == kmsg.CreateTopics.Int16() {
			haveMet = haveMet || time.Since(lastCreation) < tick
			lastCreation = time.Now()
		}
		return false
	}}
	searchStandIn(t, nodes, search.Options{Sequences: 8})
	if !haveMet {
		t.Error("each CreateTopics has waited for the response to the last one")
	}
}
