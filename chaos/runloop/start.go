package runloop

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"soak/chaos/scenario"
	"soak/history"
)

// Owners of the loop's own metadata operations.
const (
	ownerReady = "ready" // does a node answer?
	ownerSetup = "setup" // creation of the record topics
)

// metaTopic is described to see whether a node answers: it exists from the first start on.
const metaTopic = "__meta"

// polls asks each node in turn whether it answers.
type polls struct {
	ops      int
	underWay []string // operation id, by node id
	next     []int64  // when to ask again
	answered []int64  // invoke time of the newest poll that was answered, 0 if none
	failure  repeating
}

func newPolls(nodes int) polls {
	return polls{underWay: make([]string, nodes+1), next: make([]int64, nodes+1), answered: make([]int64, nodes+1)}
}

// ask returns the polls that are due, to those nodes that have not answered one made after since;
// and when to ask again.
func (p *polls) ask(now, since int64, nodes []int32) (ops []*history.Operation, wake int64) {
	wake = math.MaxInt64
	for _, id := range nodes {
		switch {
		case p.underWay[id] != "" || p.answered[id] > since:
		case p.next[id] > now:
			wake = min(wake, p.next[id])
		default:
			op := &history.Operation{
				ID: fmt.Sprintf("r%d", p.ops), Client: "ready-" + strconv.Itoa(int(id)), Node: id, Invoke: now,
				Meta: &history.MetaOp{Kind: history.MetaDescribe, Name: metaTopic, Owner: ownerReady},
			}
			p.ops++
			p.underWay[id] = op.ID
			ops = append(ops, op)
		}
	}
	return ops, wake
}

func (p *polls) done(now int64, op *history.Operation) {
	id := slices.Index(p.underWay, op.ID)
	if id < 1 {
		return
	}
	p.underWay[id] = ""
	p.next[id] = now + pollEvery
	if op.Outcome == history.OK {
		p.answered[id] = op.Invoke
	} else {
		p.failure.add(now, op.Error)
	}
}

// silent is the nodes that have not answered a poll made since.
func (p *polls) silent(since int64) (ids []string) {
	for id := 1; id < len(p.answered); id++ {
		if p.answered[id] <= since {
			ids = append(ids, "n"+strconv.Itoa(id))
		}
	}
	return ids
}

// setup creates the record topics, one after the other, and waits until every node knows them.
type setup struct {
	s        *scenario.Scenario
	ops      int
	node     int    // node's turn for the next creation
	created  int    // topics so far
	underWay string // operation id
	next     int64
	lastErr  string
	failure  repeating // the same without the node
	refused  bool      // no other node, and no later time, would answer differently
	seenBy   int       // (topic, node) pairs seen so far, topic by topic

	// A server without replication may not know the minimum ISR, which one replica does not need.
	withoutMinimum bool

	there int64 // since when all topics are; 0 before

	apart   bool     // nodes may keep topics to themselves: some servers do
	lacking int64    // since when a node does not know a topic that another has created, 0: it does
	notes   []string // of topics that had to be created at more than one node
}

// apartAfter is how long a node may take to learn of a new topic before it is asked to create it.
const apartAfter = 3 * second

func newSetup(s *scenario.Scenario, apart bool) setup { return setup{s: s, apart: apart} }

func (u *setup) finished() bool { return u.seenBy == len(u.s.Topics)*u.s.Nodes }

// ask is the next operation, nil if one is under way or it is too early.
func (u *setup) ask(now int64) *history.Operation {
	if u.underWay != "" || now < u.next || u.finished() {
		return nil
	}
	op := &history.Operation{ID: fmt.Sprintf("s%d", u.ops), Client: "setup", Invoke: now}
	if u.created < len(u.s.Topics) {
		op.Node, op.Meta = int32(u.node%u.s.Nodes+1), creation(u.s.Topics[u.created])
	} else {
		t := u.s.Topics[u.seenBy/u.s.Nodes]
		op.Node = int32(u.seenBy%u.s.Nodes + 1)
		op.Meta = &history.MetaOp{Kind: history.MetaDescribe, Name: t.Name, Owner: ownerSetup}
		if u.apart && u.lacking != 0 && now >= u.lacking+apartAfter {
			op.Meta = creation(t)
		}
	}
	if u.withoutMinimum && op.Meta.Replication == 1 {
		delete(op.Meta.Configs, "min.insync.replicas")
	}
	u.ops++
	u.underWay = op.ID
	return op
}

func creation(t scenario.Topic) *history.MetaOp {
	return &history.MetaOp{
		Kind: history.MetaCreate, Name: t.Name, Owner: ownerSetup, Partitions: t.Partitions, Replication: t.Replication,
		Configs: t.Configs(),
	}
}

// codeTopicExists answers a repeated creation if the first one succeeded after all.
const codeTopicExists = 36

const codeInvalidConfig = 40

func (u *setup) done(now int64, op *history.Operation) {
	if op.ID != u.underWay {
		return
	}
	u.underWay = ""
	m := op.Meta
	before := u.failure
	u.failure, u.refused = repeating{}, false
	switch {
	case op.Outcome == history.OK && m.Kind == history.MetaCreate && (m.Code == 0 || m.Code == codeTopicExists):
		if u.lacking == 0 {
			u.created++
		} else if m.Code == 0 {
			u.notes = append(u.notes, fmt.Sprintf("n%d did not know the topic %s, which another node had created: it was created there, too", op.Node, m.Name))
		}
		u.lacking = 0
	case op.Outcome == history.OK && m.Kind == history.MetaDescribe && m.Exists:
		u.seenBy++
		u.lacking = 0
	default:
		if op.Outcome == history.OK && m.Kind == history.MetaDescribe && u.lacking == 0 {
			u.lacking = now
		}
		u.withoutMinimum = u.withoutMinimum || m.Code == codeInvalidConfig
		u.lastErr = fmt.Sprintf("%s of %s at n%d: %s %s (code %d)", m.Kind, m.Name, op.Node, op.Outcome, op.Error, m.Code)
		u.failure, u.refused = before, m.Kind == history.MetaCreate && slices.Contains(refusals, m.Code)
		u.failure.add(now, fmt.Sprintf("%s %s %d", m.Kind, m.Name, m.Code))
		u.next = now + pollEvery
		u.node++ // another node may know better
	}
}

func (l *Loop) clusterStarted(in ClusterStarted) {
	if l.run.Phase.Name != PhaseStart || l.launched != 0 {
		return
	}
	if in.Err != nil {
		l.run.GiveUp(l.now, "starting the cluster: "+in.Err.Error())
		return
	}
	l.launched = l.now
	if s := l.c.Startup; s != nil && s.Fitted != nil {
		l.refit(s.Fitted())
	}
}

func (l *Loop) advanceStart() {
	if l.launched == 0 {
		if l.now >= l.run.Phase.Since+launchLimit {
			l.run.GiveUp(l.now, fmt.Sprintf("the cluster had not been started after %s", time.Duration(launchLimit)))
		}
		l.run.WakeAt(l.run.Phase.Since + launchLimit)
		return
	}
	ops, wake := l.polls.ask(l.now, 0, l.nodes())
	l.run.WakeAt(wake)
	silent := l.polls.silent(0)
	if len(silent) == 0 {
		if op := l.setup.ask(l.now); op != nil {
			ops = append(ops, op)
		}
		if l.setup.underWay == "" && !l.setup.finished() {
			l.run.WakeAt(l.setup.next)
		}
	}
	for _, op := range ops {
		l.run.Emit(Invoke{Op: op})
	}
	switch hopeless := l.hopelessStart(); {
	case hopeless != "":
		l.run.GiveUp(l.now, hopeless)
	case len(silent) == 0 && l.setup.finished() && l.view.led():
		l.beginLoad()
	case l.now >= l.launched+l.within(startLimit):
		l.run.GiveUp(l.now, fmt.Sprintf("the cluster was not ready within %s: %s", time.Duration(l.within(startLimit)), l.notReady(silent)))
	default:
		l.run.WakeAt(l.launched + l.within(startLimit))
	}
}

func (l *Loop) notReady(silent []string) string {
	switch {
	case len(silent) > 0:
		return "no answer from " + l.silentWords(silent)
	case !l.setup.finished():
		return "the test topics are not there: " + l.setupWords()
	case l.c.Outside:
		return "no leader is named for " + l.leaderless()
	}
	return "not every test partition has a leader in the nodes' audit events"
}
