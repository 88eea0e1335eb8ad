// Package responses holds the checker that asks of every response for its reason. The other
// checkers list what must not happen. This one lists what may (table.go), and refuses the rest.
//
// It walks the recorded traffic twice. The first walk collects all that may have caused an error,
// since a cause can end after its effect. The second collects what successes prove, and judges.
package responses

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/checkers/internal/judge"
	"soak/history"
	"soak/history/traffic"
)

// ID is the id in verdicts.
const ID = "responses"

// Its kinds of violation, beside those that excuses name.
const (
	KindUnlisted   = "unlisted-error" // the table of reasons lacks the error code for that request and version
	KindEndless    = "endless-error"  // a transient error lasted without a fault: for 15 s, or for 3 s in a simulation without noise
	KindNoResponse = "no-response"    // a node without a fault kept silent when it had nothing more to wait for, or a simulated node closed the connection
)

// Responses is a line of the table of checkers.
var Responses = &judge.Entry{
	Info: judge.Info{
		ID: ID, Family: ID,
		Short: "every response has a reason",
		What:  "every error has a reason in the history, and every success matches its request",
	},
	Kinds: judge.Kinds{
		KindUnlisted: "", KindEndless: "", KindNoResponse: "",
		judge.KindGroundless: "", judge.KindFatalError: "", judge.KindWrongResponse: "",
	},
	New: func(b judge.Base) judge.Checker {
		return &checker{
			Base: b, starts: map[judge.Boot]int64{}, groups: map[string]*group{}, ids: map[string]*transactional{},
			topics: map[string]*topicUse{}, streaks: map[streakKey]streak{}, untold: map[string]int64{},
		}
	},
}

type checker struct {
	judge.Base
	starts map[judge.Boot]int64 // on the node's clock
	roles  []*history.Event     // changes of raft's roles
	faults []*history.Fault     // of the cluster, the earliest first

	lastEnded int64 // of all exchanges

	*cluster
	groups  map[string]*group
	ids     map[string]*transactional
	topics  map[string]*topicUse
	streaks map[streakKey]streak
	tally   traffic.Tally

	matched, explained int64
	untold             map[string]int64 // errors that were not judged, by request and code
	unjudgedWaits      int64
	unanswered         int64 // requests without a response, of which nobody is accused
}

func (c *checker) Event(e *history.Event) {
	switch e.Body.(type) {
	case *history.Started:
		c.starts[judge.Boot{Node: e.Node, Number: e.Boot}] = e.Time
	case *history.RoleChange:
		c.roles = append(c.roles, e)
	}
}

func (c *checker) Finish() judge.Verdict {
	var clocks []*traffic.Clock
	var exchanges int64
	virtual := c.Traits().VirtualTime
	c.faults = slices.SortedStableFunc(slices.Values(c.ClusterFaults()), func(a, b *history.Fault) int { return cmp.Compare(a.Asked, b.Asked) })
	whole, err := c.WalkTraffic(func(r *traffic.Record) {
		switch {
		case r.Clock != nil:
			clocks = append(clocks, r.Clock)
		case r.Tally != nil:
			c.tally.Matched += r.Tally.Matched
			c.tally.Repeated += r.Tally.Repeated
			c.tally.Throttled += r.Tally.Throttled
			c.unanswered += r.Tally.Unanswered
		case r.Exchange != nil:
			exchanges++
			c.lastEnded = max(c.lastEnded, r.Exchange.Ended)
			c.collect(r.Exchange, virtual)
		}
	})
	if err == nil && exchanges > 0 {
		c.cluster = newCluster(c, clocks, whole)
		c.sortCauses()
		_, err = c.WalkTraffic(func(r *traffic.Record) {
			if r.Exchange != nil {
				c.judge(r.Exchange)
			}
		})
	}
	switch {
	case err != nil:
		return judge.Verdict{Checker: ID, Outcome: judge.Inconclusive, Reason: err.Error()}
	case exchanges == 0:
		return judge.Verdict{Checker: ID, Outcome: judge.NotApplicable, Reason: "the clients' requests were not recorded"}
	}
	return c.verdict()
}

func (c *checker) verdict() judge.Verdict {
	c.EarliestFirst()
	var untold int64
	for _, n := range c.untold {
		untold += n
	}
	matched := c.matched + c.tally.Matched
	holds := fmt.Sprintf("%s matched their requests, and %s had a reason", judge.Plural(matched, "response"), judge.Plural(c.explained, "error"))
	if untold > 0 {
		holds += fmt.Sprintf("; the evidence cannot tell for %d more", untold)
	}
	if c.unanswered > 0 {
		holds += fmt.Sprintf("; %s got no response", judge.Plural(c.unanswered, "request"))
	}
	var missing []string
	if c.blindFrom != judge.Never {
		missing = []string{"the run or its record broke off, so the last responses cannot be judged"}
	}
	v := c.Verdict(matched+c.explained, "responses", holds, missing)
	if v.Outcome == judge.Holds && v.Checked == 0 {
		v.Outcome, v.Reason = judge.NotApplicable, "no response could be judged"
	}
	v.Measures = append(v.Measures,
		judge.Measure{Name: "errors with a reason", Seen: c.explained}, judge.Measure{Name: "errors not judged", Seen: untold},
		judge.Measure{Name: "repeated errors, only counted", Seen: c.tally.Repeated}, judge.Measure{Name: "long waits not judged", Seen: c.unjudgedWaits},
		judge.Measure{Name: "requests without a response, not judged", Seen: c.unanswered})
	const listed = 5
	most := slices.SortedFunc(maps.Keys(c.untold), func(a, b string) int { return cmp.Or(cmp.Compare(c.untold[b], c.untold[a]), cmp.Compare(a, b)) })
	for _, name := range most[:min(listed, len(most))] {
		v.Measures = append(v.Measures, judge.Measure{Name: "not judged: " + name, Seen: c.untold[name]})
	}
	return v
}

// finding is what the evidence says of one response.
type finding struct {
	ruling ruling
	kind   string // if the code does not decide it
	why    string // goes on from "although"
	about  *judge.Partition
	// written is when the records were sent whose loss would explain it, 0 if none would.
	written int64
}

type ruling int

const (
	cannotTell ruling = iota
	hasReason
	lacksReason
)

var untold, found = finding{}, finding{ruling: hasReason}

func lacks(format string, args ...any) finding {
	return finding{ruling: lacksReason, why: fmt.Sprintf(format, args...)}
}

func foundIf(is bool, otherwise string) finding {
	if is {
		return found
	}
	return finding{ruling: lacksReason, why: otherwise}
}

func (f finding) lacking() bool { return f.ruling == lacksReason }

// given withdraws an accusation if its evidence is not sure.
func (f finding) given(sure bool) finding {
	if f.lacking() && !sure {
		return untold
	}
	return f
}

// or is for two reasons of which one will do.
func (f finding) or(other finding) finding {
	switch {
	case f.ruling == hasReason || other.ruling == hasReason:
		return found
	case f.lacking() && other.lacking():
		f.why += ", and " + other.why
		return f
	}
	return untold
}

func (f finding) in(p judge.Partition) finding {
	f.about = &p
	return f
}

func (f finding) restingOn(k traffic.Known) finding {
	f.written = k.Sent
	return f
}

// inquiry is one code of a response. The item is empty if the code is that of the whole.
type inquiry struct {
	*checker
	x    *traffic.Exchange
	it   *traffic.Item
	code int16

	accused bool // of anything in this exchange, be it excused later
}

var wholeResponse = &traffic.Item{Partition: -1}

func (q *inquiry) partition() judge.Partition {
	return judge.Partition{Topic: q.it.Topic, Number: q.it.Partition}
}

func (q *inquiry) during() judge.Window { return judge.Window{From: q.x.Sent, To: q.x.Ended} }

// since is the time from an earlier instant to the response.
func (q *inquiry) since(from int64) judge.Window { return judge.Window{From: from, To: q.x.Ended} }

func (q *inquiry) node() string {
	if q.x.Node < 0 {
		return "a node"
	}
	return judge.NodeName(q.x.Node)
}

func (c *checker) judge(x *traffic.Exchange) {
	q := &inquiry{checker: c, x: x, it: wholeResponse}
	q.judgeWait()
	q.judgeMismatches()
	if x.Ending != "" {
		if !q.accused {
			c.unanswered++
		}
		return
	}
	if x.Code != 0 {
		q.judgeError(wholeResponse, x.Code)
	}
	for i := range x.Items {
		switch it := &x.Items[i]; {
		case it.Code != 0:
			q.judgeError(it, it.Code)
		case x.Code == 0:
			q.it, q.code = it, 0
			q.judgeSuccess(q.servedRightly())
		}
	}
	if q.it, q.code = wholeResponse, 0; x.OK() {
		q.judgeSuccess(q.ofCurrentGeneration())
		q.judgeSuccess(q.startsRebalance())
		q.judgeSuccess(q.grantsAnew())
		if !q.accused && len(x.Mismatches) == 0 && !q.blind() {
			c.matched++
		}
		q.endStreak()
	}
	q.learnOfMember()
	q.learnOfProducer()
}

func (q *inquiry) judgeSuccess(f finding) {
	if f.lacking() {
		q.accuse(judge.KindWrongResponse, f, fmt.Sprintf("%s served %s, although %s", q.node(), q.request(), f.why))
	}
}

func (q *inquiry) judgeError(it *traffic.Item, code int16) {
	q.it, q.code = it, code
	f := q.reasonOf()
	switch f.ruling {
	case hasReason:
		q.explained++
	case cannotTell:
		q.untold[fmt.Sprintf("%s to %s", codeName(code), q.x.Request)]++
	case lacksReason:
		kind := judge.KindGroundless
		if fatal(code) {
			kind = judge.KindFatalError
		}
		q.accuse(cmp.Or(f.kind, kind), f, fmt.Sprintf("%s answered %s with %s, although %s", q.node(), q.request(), codeName(code), f.why))
	}
}

// request words what was asked: "Produce v9 for orders-0".
func (q *inquiry) request() string {
	x, it := q.x, q.it
	words := []string{fmt.Sprintf("%s v%d", x.Request, x.Version)}
	add := func(is bool, format string, args ...any) {
		if is {
			words = append(words, fmt.Sprintf(format, args...))
		}
	}
	add(x.TransactionalID != "", "of %s (%s)", x.TransactionalID, x.Producer)
	add(x.Member != "", "of member %s", x.Member)
	add(x.Group != "", "in group %s", x.Group)
	add(it.Topic != "" && it.Partition >= 0, "for %s", q.partition())
	add(it.Topic != "" && it.Partition < 0, "for %s", it.Topic)
	add(it.Topic == "" && it.Key != "", "for %s", it.Key)
	return strings.Join(words, " ")
}

func (q *inquiry) accuse(kind string, f finding, sentence string) {
	q.accused = true
	facts := judge.Facts{Topic: q.it.Topic}
	if f.about != nil {
		facts = judge.About(*f.about)
	} else if q.it.Topic != "" && q.it.Partition >= 0 {
		facts = judge.About(q.partition())
	}
	facts.Group = q.x.Group
	var nodes []int32
	if q.x.Node >= 0 {
		nodes = []int32{q.x.Node}
	}
	shown := *q.x
	if shown.Items = nil; q.it != wholeResponse {
		shown.Items = []traffic.Item{*q.it}
	}
	q.Suspect(judge.Anomaly{During: q.during(), Written: f.written, Violation: judge.Violation{
		Kind: kind, Sentence: sentence, Time: q.x.Ended, Nodes: nodes, Facts: facts.By(nodes...),
		Evidence: []string{string((&traffic.Record{Exchange: &shown}).Line())},
	}})
}

// codeName is Kafka's present name of a code.
func codeName(code int16) string {
	e := kerr.TypedErrorForCode(code)
	switch {
	case e == nil || e.Code != code:
		return fmt.Sprintf("error %d", code)
	case e == kerr.NotLeaderForPartition:
		return "NOT_LEADER_OR_FOLLOWER"
	}
	return e.Message
}

// fatal reports whether a client passes an error on to its application, or must begin anew.
func fatal(code int16) bool {
	again := []*kerr.Error{
		kerr.RebalanceInProgress, kerr.MemberIDRequired, kerr.ConcurrentTransactions, kerr.FencedLeaderEpoch, kerr.ElectionNotNeeded,
	}
	e := kerr.TypedErrorForCode(code)
	return !e.Retriable && !slices.Contains(again, e)
}

// collect is the first walk.
func (c *checker) collect(x *traffic.Exchange, virtual bool) {
	c.collectOfGroup(x, virtual)
	c.collectOfProducer(x, virtual)
	creates := x.Is(kmsg.CreateTopics)
	if !creates && !x.Is(kmsg.DeleteRecords, kmsg.AlterConfigs, kmsg.IncrementalAlterConfigs, kmsg.DeleteTopics) {
		return
	}
	for i := range x.Items {
		topic := x.Items[i].Topic
		if c.Topic(topic) == nil || creates {
			continue
		}
		if c.topics[topic] == nil {
			c.topics[topic] = &topicUse{}
		}
		u := c.topics[topic]
		u.trimmed, u.altered = true, u.altered || !x.Is(kmsg.DeleteRecords)
	}
}

// topicUse is what admin requests may have done to a record topic.
type topicUse struct{ trimmed, altered bool }

// asCreated describes a record topic whose settings are known, nil for any other.
func (c *checker) asCreated(topic string) *history.TopicInfo {
	if u := c.topics[topic]; !c.traits.OwnSetup || u != nil && u.altered {
		return nil
	}
	return c.Topic(topic)
}

// keepsAll reports whether the logs of a topic surely begin at 0.
func (c *checker) keepsAll(topic string) bool {
	t := c.asCreated(topic)
	return t != nil && t.KeepsAll() && c.topics[topic] == nil
}
