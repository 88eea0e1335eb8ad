package report

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"soak/history"
)

// busyGroups is a generated run: groups of three members on six partitions. One member after the
// other crashes, stalls or leaves, and the coordinator is killed in the middle.
type busyGroups struct {
	name    string
	groups  int
	seconds int64
	step    int64 // seconds between two writes to a partition
}

// busyGroup writes the operations of one group.
type busyGroup struct {
	put        func(client string, outcome history.Outcome, p history.Payload)
	name       string
	protocol   history.GroupProtocol
	members    [3]string
	away       int // the member that processes nothing; -1: none
	owner      [6]int
	next       [6]int64
	generation int32
	started    int
}

func (g *busyGroup) change(i int, change history.MemberChange) {
	if change == history.MemberStarted {
		g.started++
		g.members[i] = fmt.Sprintf("%s-m%d", g.name, g.started)
	}
	g.put(g.members[i], history.OK, &history.MemberOp{Group: g.name, Change: change, Protocol: g.protocol, Topics: []string{"orders"}})
}

func (g *busyGroup) rebalance() {
	g.generation++
	present := slices.DeleteFunc([]int{0, 1, 2}, func(i int) bool { return i == g.away })
	for n, i := range present {
		a := &history.AssignmentOp{Attempt: history.Attempt{Request: history.RequestSyncGroup}, Membership: history.Membership{Group: g.name, Generation: g.generation}}
		for p := n; p < len(g.owner); p += len(present) {
			g.owner[p], a.Partitions = i, append(a.Partitions, history.TopicPartition{Topic: "orders", Partition: int32(p)})
		}
		g.put(g.members[i], history.Failed, &history.GroupRequestOp{Attempt: history.Attempt{Request: history.RequestHeartbeat}, Membership: a.Membership})
		g.put(g.members[i], history.OK, a)
	}
}

// churn does what is due in a step of the run.
func (g *busyGroup) churn(step int64) {
	round := int(step / 20)
	how := []history.MemberChange{history.MemberCrashed, history.MemberStalled, history.MemberLeft}[(round+round/3)%3]
	switch step % 20 {
	case 8:
		g.away = round % 3
		g.change(g.away, how)
	case 12:
		g.rebalance()
	case 16:
		if how == history.MemberStalled {
			g.change(g.away, history.MemberResumed)
		} else {
			g.change(g.away, history.MemberStarted)
		}
		g.away = -1
		g.rebalance()
	}
}

func (g *busyGroup) consume(end int64) {
	c := &history.OffsetCommitOp{Attempt: history.Attempt{Request: history.RequestOffsetCommit}, Membership: history.Membership{Group: g.name}}
	for p, i := range g.owner {
		if tp := (history.TopicPartition{Topic: "orders", Partition: int32(p)}); i != g.away {
			g.put(g.members[i], history.OK, &history.DeliveryOp{Group: g.name, TopicPartition: tp, From: g.next[p], To: end})
			g.next[p] = end
			c.Offsets = append(c.Offsets, history.GroupOffset{PartitionOffset: history.PartitionOffset{TopicPartition: tp, Offset: end}, Outcome: history.OK})
		}
	}
	g.put(g.members[0], history.OK, c)
}

// collect gives the operations to a report's collector, without a folder.
func (b busyGroups) collect(t *testing.T) *collected {
	t.Helper()
	run := &history.Run{ID: "0123456789abcdef", Scenario: "groups", Driver: "process", Nodes: 3,
		Payloads: []history.PayloadUse{{Kind: history.KindMember}, {Kind: history.KindTransaction}},
		Phases:   []history.Phase{{Name: "steady", Start: base, End: base + b.seconds*second}}}
	c := begin(Input{Dir: t.TempDir(), Run: run})
	killed := base + b.seconds/2*second
	c.faults = []history.Fault{{ID: 1, Kind: "kill", Nodes: []int32{1}, Asked: killed, Effective: killed, Healed: killed + 10*b.step*second}}
	c.span()
	at, node := base, int32(1)
	take := func(op *history.Operation) {
		c.operation(op)
	}
	put := func(client string, outcome history.Outcome, p history.Payload) {
		op := &history.Operation{Client: client, Node: node, Library: history.FranzGo, Invoke: at, Complete: at + 1000, Outcome: outcome, Tagged: history.Tag(p)}
		if outcome != history.OK {
			op.Node, op.Error = -1, "REBALANCE_IN_PROGRESS (27)"
		}
		take(op)
	}
	var groups []*busyGroup
	for n := range b.groups {
		g := &busyGroup{put: put, name: fmt.Sprint(b.name, n), protocol: history.ProtocolCooperative, away: -1}
		for i := range g.members {
			g.change(i, history.MemberStarted)
		}
		g.rebalance()
		groups = append(groups, g)
	}
	for step := range b.seconds / b.step {
		at = base + step*b.step*second + second/2
		for p := range int32(6) {
			take(&history.Operation{Invoke: at - 1e6, Complete: at, Outcome: history.OK, Library: history.KafkaGo,
				Produce: &history.ProduceOp{Topic: "orders", Partition: p, Count: 1, Offsets: []int64{step}}})
		}
		put("txn-1", history.OK, &history.TransactionOp{Result: history.TxnCommitted})
		if step%10 == 0 {
			put("txn-2", history.Failed, &history.TransactionOp{Result: history.TxnUnknown, Fenced: true})
			put("txn-3", history.OK, &history.TransactionOp{Result: history.TxnAborted})
		}
		if at > killed {
			node = 2
		}
		if at > killed && at < killed+7*b.step*second {
			continue
		}
		for _, g := range groups {
			g.churn(step)
			g.consume(step + 1)
		}
	}
	c.finish()
	c.Notes = nil // the folder is empty
	return c
}

func (b busyGroups) page(t *testing.T) string {
	t.Helper()
	page, err := b.collect(t).page()
	if err != nil {
		t.Fatal(err)
	}
	wellFormed(t, string(page))
	return string(page)
}

func wantAll(t *testing.T, page string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(page, text) {
			t.Errorf("the page does not say %q", text)
		}
	}
}

func TestGroupsAreDrawn(t *testing.T) {
	page := busyGroups{name: "g", groups: 5, seconds: 120, step: 1}.page(t)
	wantAll(t, page, "group g4 (franz-go, cooperative)",
		"g0-m1: partitions 0 3 (0.000 s to 8.500 s", "g0-m1 crashes, 8.500 s",
		"orders-3 is assigned to g0-m1, which has crashed (8.500 s to 12.500 s", "orders-3 is assigned to g0-m3 (12.500 s to 16.500 s",
		"g0-m2, stalled: partitions 1 4 (28.500 s to 32.500 s", "g0-m2, stalled: no partitions (32.500 s to 36.500 s",
		"rebalance: generation 2, 12.500 s",
		"n1 is the coordinator, and acknowledges commits (0.500 s to 59.500 s", "n2 is the coordinator, and acknowledges commits (67.500 s to",
		`<td class="num">12</td><td class="num">7.0 s</td><td class="num">0</td><td class="num">48</td><td>orders-0 from 60.5 s, fault 1</td>`,
		"120 committed, 12 aborted, 12 of unknown outcome", `data-unit="committed a second" data-values="1 1 1 `)
	for _, not := range []string{"too close to be drawn", "left out, because"} {
		if strings.Contains(page, not) {
			t.Errorf("the page says %q", not)
		}
	}
}

func TestOnlyUnexpectedFailuresCountAsErrors(t *testing.T) {
	b := busyGroups{name: "g", groups: 1, seconds: 20, step: 1}
	page := b.page(t)
	wantAll(t, page, "retried or refused requests", "REBALANCE_IN_PROGRESS: 3", "<dd>kafka-go wrote 120 records</dd>")
	if strings.Contains(page, "failed operations") {
		t.Error("a rebalance or a fenced transaction counts as a failed operation")
	}
	c := b.collect(t)
	c.failure(&history.Operation{Invoke: base, Outcome: history.Failed, Error: "CORRUPT_MESSAGE (2)", Tagged: history.Tag(&history.TransactionOp{})})
	if got := c.cells.at(base).errors; !maps.Equal(got, map[string]int64{"CORRUPT_MESSAGE": 1}) {
		t.Errorf("a transaction that should have committed gives the errors %v", got)
	}
}

func TestALateAssignmentTakesNoPartitionBack(t *testing.T) {
	c, p := begin(Input{Dir: t.TempDir()}), history.TopicPartition{Topic: "orders"}
	for _, name := range []string{"old", "new"} {
		c.groupOperation(&history.Operation{Client: name, Invoke: 1, Tagged: history.Tag(&history.MemberOp{Group: "g", Change: history.MemberStarted})})
	}
	assign := func(client string, generation int32, invoke, complete int64) string {
		c.groupOperation(&history.Operation{Client: client, Invoke: invoke, Complete: complete, Outcome: history.OK, Tagged: history.Tag(
			&history.AssignmentOp{Membership: history.Membership{Group: "g", Generation: generation}, Partitions: []history.TopicPartition{p}})})
		return c.groups["g"].ownerLanes[p].at(complete).member
	}
	if got := []string{assign("new", 5, 3, 4), assign("old", 4, 2, 5), assign("old", 1, 6, 7)}; !slices.Equal(got, []string{"new", "new", "old"}) {
		t.Errorf("owners: %v; only a coordinator that begins anew may go back", got)
	}
}

func TestNamesOfGroupsAndMembersStayText(t *testing.T) {
	page := busyGroups{name: hostile, groups: 1, seconds: 40, step: 1}.page(t)
	if strings.Count(page, "<script") != 2 || strings.Contains(page, `"'&`) {
		t.Error("a name has become markup")
	}
	wantAll(t, page, "&lt;script&gt;alert(1)&lt;/script&gt;&#34;&#39;&amp;0-m1 crashes")
}

func TestANightOfGroupsFitsOnAPage(t *testing.T) {
	page := busyGroups{name: "g", groups: maxGroups + 1, seconds: 8 * 3600, step: 5}.page(t)
	if len(page) > maxPage {
		t.Errorf("the page has %d bytes, want at most %d", len(page), maxPage)
	}
	wantAll(t, page, "too close to be drawn one by one", "left out, because there are too many", fmt.Sprintf(`<th scope="row">g%d<`, maxGroups), "top 48<")
}

func TestRunsWithoutGroupsShowNothingOfThem(t *testing.T) {
	dir, run, rep := record(t, "orders")
	page := draw(t, Input{Dir: dir, Run: run, Report: rep})
	_, body, _ := strings.Cut(page, "<body")
	body, _, _ = strings.Cut(body, "<script")
	for _, word := range []string{"member", "rebalance", "transaction", "retried"} {
		if strings.Contains(body, word) {
			t.Errorf("the page says %q", word)
		}
	}
}

func TestAFaultOfRequestsIsNoStateOfANode(t *testing.T) {
	c := begin(Input{Dir: t.TempDir(), Run: &history.Run{Nodes: 1, Phases: []history.Phase{{Name: "steady", Start: base, End: base + second}}}})
	c.faults = []history.Fault{{ID: 1, Kind: "request-late", Request: history.RequestEndTxn, Nodes: []int32{1}, Asked: base, Effective: base}}
	c.span()
	c.finish()
	if states := c.statesOf[1]; len(states) != 0 {
		t.Errorf("n1 is drawn as %+v", states)
	}
	wantAll(t, string(c.Timeline().Plot()), ">1 request-late EndTxn n1<")
}

func TestShortFaultsOfRequestsHaveRoomForKindAndRequest(t *testing.T) {
	c := begin(Input{Dir: t.TempDir(), Run: &history.Run{Nodes: 3, Phases: []history.Phase{{Name: "steady", Start: base, End: base + 100*second}}}})
	for i := range 3 {
		at := base + int64(10+6*i)*second
		c.faults = append(c.faults, history.Fault{ID: i + 1, Kind: "answer-drop", Request: history.RequestOffsetCommit, Nodes: []int32{1, 2, 3}, Asked: at, Effective: at, Healed: at + 3*second})
	}
	c.span()
	c.finish()
	wantAll(t, string(c.Timeline().Plot()), ">1 answer-drop OffsetCommit", ">2 answer-drop OffsetCommit", ">3 answer-drop OffsetCommit")
}
