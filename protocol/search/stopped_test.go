package search_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/testkit/longtest"
	"soak/protocol/search"
)

// stopsAt makes nodes of some age ignore some requests after a trigger, until a restart.
// Without requests, they answer only ApiVersions.
func stopsAt(trigger kmsg.Key, ignored ...kmsg.Key) *standIn {
	age := 8 * time.Second
	if trigger == kmsg.Produce { // Soak's first check of new nodes must pass
		age = 14 * time.Second
	}
	return &standIn{swallows: func(n *standIn, req kmsg.Request) bool {
		key := kmsg.Key(req.Key())
		swallows := n.isStopped && key != kmsg.ApiVersions && (ignored == nil || slices.Contains(ignored, key))
		if key == trigger && !n.isStopped && time.Since(n.started) > age {
			n.isStopped = true
		}
		return swallows
	}}
}

// brief leaves time for one stop, its cause, and some sequences after it.
var brief = search.Options{For: 10 * time.Minute, Sequences: 30}

func TestAStopIsOneFindingWithItsCause(t *testing.T) {
	longtest.Medium(t)
	for _, c := range []struct {
		signature, sentence string
		nodes               *standIn
	}{
		{"all", "after DeleteTopics", stopsAt(kmsg.DeleteTopics)},
		{"all", "after Produce", stopsAt(kmsg.Produce)},
		{"writes", "writes after DeleteTopics", stopsAt(kmsg.DeleteTopics, kmsg.Produce)},
		{"reads", "reads after DeleteTopics", stopsAt(kmsg.DeleteTopics, kmsg.Fetch, kmsg.ListOffsets)},
		{"groups", "groups after DeleteTopics", stopsAt(kmsg.DeleteTopics, kmsg.JoinGroup, kmsg.Heartbeat)},
		{"transactions", "transactions after DeleteTopics", stopsAt(kmsg.DeleteTopics, kmsg.EndTxn, kmsg.AddPartitionsToTxn)},
		{"administration", "administration after DeleteTopics", stopsAt(kmsg.DeleteTopics, kmsg.CreateTopics, kmsg.CreatePartitions)},
	} {
		t.Run(c.sentence, func(t *testing.T) {
			t.Parallel()
			o := brief
			if c.sentence == "after Produce" { // its nodes must grow older
				o.Sequences *= 3
			}
			r := searchStandIn(t, c.nodes, o)
			found := harmful(r)
			if len(found) != 1 || found[0].Harm != search.StoppedServing || found[0].Signature != c.signature+":stopped" {
				t.Fatalf("got %+v; notes: %q", found, r.Notes)
			}
			f, details := found[0], strings.Join(found[0].Details, "\n")
			if f.Sentence != "the cluster stops serving "+c.sentence || !strings.Contains(f.Consequence, "until the nodes are restarted") {
				t.Errorf("%s; %s; its steps are %q", f.Sentence, f.Consequence, f.Steps)
			}
			for _, part := range []string{"service ended at", "still work", "unusual requests", "ERROR unknown topic", "threads of n1"} {
				if !strings.Contains(details, part) {
					t.Errorf("%q is not in %q", part, details)
				}
			}
			if f.Facts.Threads != "n2: deadlock in Log.roll" {
				t.Errorf("its facts are %+v", f.Facts)
			}
			if f.Seen != 1 || len(f.Steps) > 2 || f.Starved || !strings.Contains(strings.Join(r.Notes, ""), "went on without") {
				t.Errorf("it stopped %d times, by %q; notes: %q", f.Seen, f.Steps, r.Notes)
			}
			for _, other := range r.Findings[1:] {
				if strings.Contains(other.Sentence, "no response") {
					t.Errorf("a consequence counts as harmless: %s", other.Sentence)
				}
			}
		})
	}
}

func TestAStopThatNeedsTwoRequestsAtOnceIsRepeated(t *testing.T) {
	longtest.Medium(t)
	var deleted, written time.Time
	nodes := &standIn{swallows: func(n *standIn, req kmsg.Request) bool {
		switch kmsg.Key(req.Key()) {
		case kmsg.DeleteTopics:
			deleted = time.Now()
		case kmsg.Produce:
			written = time.Now()
		default:
			return n.isStopped
		}
		n.isStopped = n.isStopped || deleted.Sub(written).Abs() <= tick
		return n.isStopped
	}}
	found := harmful(searchStandIn(t, nodes, brief))
	if len(found) != 1 || found[0].Sentence != "the cluster stops serving after DeleteTopics" {
		t.Errorf("got %+v", found)
	}
}

func TestTheStepsOfAStopRepeatItUntilItIsFixed(t *testing.T) {
	longtest.Medium(t)
	steps := of(strings.Replace(create, "Factor: 3", "Factor: 1", 1), `DeleteTopics v5 {TopicNames: [$c]}`)
	o := search.Options{Steps: steps, Finding: "all:stopped"}
	if found := harmful(searchStandIn(t, stopsAt(kmsg.DeleteTopics), o)); len(found) != 1 || found[0].Signature != o.Finding {
		t.Errorf("got %+v", found)
	}
	if r := searchStandIn(t, new(standIn), o); len(r.Findings) > 0 || r.Open > 0 {
		t.Errorf("without the defect: %+v %q", r.Findings, r.Notes)
	}
	// Nodes that have waited for a processor are excused, unless they answer ApiVersions at once.
	for _, isAwake := range []bool{false, true} {
		nodes := stopsAt(kmsg.DeleteTopics)
		stops := nodes.swallows
		nodes.starved = true
		nodes.swallows = func(n *standIn, req kmsg.Request) bool { return stops(n, req) || n.isStopped && !isAwake }
		if found := harmful(searchStandIn(t, nodes, o)); len(found) != 1 || found[0].Starved == isAwake {
			t.Errorf("awake: %v: %+v", isAwake, found)
		}
	}
}

func TestAStopHasTheTitleAndTheRequestOfWhatFails(t *testing.T) {
	longtest.Medium(t)
	for trigger, c := range map[kmsg.Key]struct{ step, title string }{
		kmsg.DeleteTopics: {
			`DeleteTopics v5 {TopicNames: [$c]}`,
			"The cluster stops serving writes: Produce gets no response",
		},
		kmsg.DeleteGroups: {
			`DeleteGroups v1 {Groups: [$g1]}`,
			"The cluster stops serving writes after DeleteGroups: Produce gets no response",
		},
	} {
		steps := of(strings.Replace(create, "Factor: 3", "Factor: 1", 1), c.step)
		o := search.Options{Steps: steps, Finding: "writes:stopped", Shrink: time.Minute}
		found := harmful(searchStandIn(t, stopsAt(trigger, kmsg.Produce), o))
		if len(found) != 1 {
			t.Fatalf("got %+v", found)
		}
		got := found[0].Facts
		showsWrite := strings.HasPrefix(got.Sent, "Produce v") && got.Received == "no response"
		if got.Title != c.title || !showsWrite {
			t.Errorf("got %+v", got)
		}
	}
}

// youngDefects are a false field in each of a sequence's first two responses, and a wrong offset.
func youngDefects(_ *standIn, resp kmsg.Response) {
	switch r := resp.(type) {
	case *kmsg.CreateTopicsResponse:
		for i := range r.Topics {
			r.Topics[i].NumPartitions += 7
		}
	case *kmsg.MetadataResponse:
		r.ControllerID = 77
	case *kmsg.ProduceResponse:
		for _, t := range r.Topics {
			for i := range t.Partitions {
				t.Partitions[i].BaseOffset = min(0, t.Partitions[i].BaseOffset)
			}
		}
	}
}

func TestWrongDataComesBeforeAStopWhichErasesNoFinding(t *testing.T) {
	longtest.Medium(t)
	nodes := stopsAt(kmsg.DeleteTopics)
	nodes.changes = youngDefects
	var signatures, inOrder []string
	o := brief
	o.Found = func(f search.Finding) { inOrder = append(inOrder, f.Signature) }
	for _, f := range harmful(searchStandIn(t, nodes, o)) {
		signatures = append(signatures, f.Signature)
	}
	if len(signatures) < 3 || signatures[0] != "Produce.BaseOffset" || signatures[1] != "all:stopped" {
		t.Errorf("the findings are %q", signatures)
	}
	if slices.Index(inOrder, "Produce.BaseOffset") > slices.Index(inOrder, "CreateTopics.NumPartitions") {
		t.Errorf("they were confirmed in the order %q", inOrder)
	}
}

func TestAPauseIsNoStop(t *testing.T) {
	longtest.Medium(t)
	pauses := &standIn{swallows: func(n *standIn, _ kmsg.Request) bool {
		age := time.Since(n.started)
		return 5*time.Second < age && age < 30*time.Second
	}}
	r := searchStandIn(t, pauses, search.Options{Sequences: 16})
	if len(harmful(r)) > 0 || !strings.Contains(strings.Join(r.Notes, ""), "recovered by itself") {
		t.Errorf("got %+v; notes: %q", r.Findings, r.Notes)
	}
}

func TestABrokerMayTakeANewIDAtEachStart(t *testing.T) {
	longtest.Medium(t)
	nodes := &standIn{changes: func(n *standIn, resp kmsg.Response) {
		r, isMetadata := resp.(*kmsg.MetadataResponse)
		if !isMetadata || n.restarts == 0 {
			return
		}
		id := int32(131 + n.restarts)
		r.Brokers[0].NodeID, r.ControllerID = id, id
		for _, t := range r.Topics {
			for i := range t.Partitions {
				t.Partitions[i].Leader, t.Partitions[i].Replicas, t.Partitions[i].ISR = id, []int32{id}, []int32{id}
			}
		}
	}}
	r := searchStandIn(t, nodes, search.Options{Steps: of(strings.Replace(create, "Factor: 3", "Factor: 1", 1), strings.Replace(write, "v9", "v6", 1), metadata, killAll, metadata, read)})
	if len(r.Findings) > 0 || r.Open > 0 {
		t.Errorf("got %+v; notes: %q", r.Findings, r.Notes)
	}
}
