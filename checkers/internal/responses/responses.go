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

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/checkers/internal/judge"
	"soak/history"
	"soak/history/traffic"
	"soak/internal/kafka/clientharm"
)

// ID is the id in verdicts.
const ID = "responses"

// Its kinds of violation, beside those that excuses name.
const (
	KindNoResponse = "no-response" // a node without a fault kept silent when it had nothing more to wait for, or a simulated node closed the connection
)

// Responses is a line of the table of checkers.
var Responses = &judge.Entry{
	Info: judge.Info{
		ID: ID, Family: ID,
		Short: "every response has a reason",
		What:  "a broker returns an error only for a valid reason, and every successful response matches its request",
	},
	Kinds: judge.Kinds{
		judge.KindUnreplicated: "partition", judge.KindUnlisted: "", judge.KindEndless: "", KindNoResponse: "",
		judge.KindGroundless: "", judge.KindFatalError: "", judge.KindWrongResponse: "", judge.KindNeverWorks: "",
	},
	New: func(b judge.Base) judge.Checker {
		return &checker{
			Base: b, groups: map[string]*group{}, ids: map[string]*transactional{},
			topics: map[string]*topicUse{}, streaks: map[streakKey]streak{}, untold: map[string]int64{},
			holders: map[role][]*holder{}, epochs: map[judge.Partition]int32{}, fromZero: map[judge.Partition]int64{}, accepted: map[streakKey]bool{},
			lastAcknowledged: map[int32]int64{}, served: map[outlet][]judge.Window{},
			sent: map[versionKey]*sent{}, lags: map[lagKey]judge.Window{}, overdue: map[string]overdueMember{},
		}
	},
}

type checker struct {
	judge.Base
	traits judge.Traits
	faults []*history.Fault // of the cluster, the earliest first

	lastEnded int64 // of all exchanges

	evidence
	fromZero map[judge.Partition]int64 // when a response last showed a log start of 0
	holders  map[role][]*holder
	epochs   map[judge.Partition]int32 // the highest leader epoch that was served
	accepted map[streakKey]bool        // by any node, so far

	lastAcknowledged map[int32]int64 // when each node last acknowledged a write
	served           map[outlet][]judge.Window
	groups           map[string]*group
	overdue          map[string]overdueMember // by member id
	ids              map[string]*transactional
	topics           map[string]*topicUse
	streaks          map[streakKey]streak
	lags             map[lagKey]judge.Window
	tally            traffic.Tally
	sent             map[versionKey]*sent
	// uncounted is how many requests have neither an exchange nor a count, as in older runs.
	uncounted int64

	matched, explained int64
	untold             map[string]int64 // what was excused or not judged, by request and code
	untoldErrors       int64            // of those, the errors
	negotiations       int64            // of the explained errors, those that begin a connection and prove nothing
	unjudgedWaits      int64
	unanswered         int64 // requests without a response, of which nobody is accused
}

func (c *checker) Finish() judge.Verdict {
	var exchanges int64
	c.traits = c.Traits()
	for _, t := range c.Run.RecordTopics {
		c.useOf(t.Name)
	}
	c.faults = slices.SortedStableFunc(slices.Values(c.ClusterFaults()), func(a, b *history.Fault) int { return cmp.Compare(a.Asked, b.Asked) })
	whole, err := c.WalkTraffic(func(r *traffic.Record) {
		switch {
		case r.Tally != nil:
			c.tally.Matched += r.Tally.Matched
			c.tally.Repeated += r.Tally.Repeated
			c.tally.Throttled += r.Tally.Throttled
			c.unanswered += r.Tally.Unanswered
			c.uncounted += r.Tally.Matched + r.Tally.Repeated + r.Tally.Unanswered
		case r.Count != nil:
			c.addCount(*r.Count)
			c.uncounted -= r.Count.Sent
		case r.Exchange != nil:
			exchanges++
			c.lastEnded = max(c.lastEnded, r.Exchange.Ended)
			c.collect(r.Exchange)
		}
	})
	if err == nil && exchanges > 0 {
		c.weighEvidence(whole)
		c.judgeAcks()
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

// manyUntold is from how many unjudged errors on the checker holds only if it has judged as many.
const manyUntold = 20

func (c *checker) verdict() judge.Verdict {
	caveat, missing := c.judgeNeverWorking()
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
	if c.blindFrom != judge.Never {
		missing = []string{"the run or its record broke off, so the last responses cannot be judged"}
	}
	v := c.Verdict(matched+c.explained, "responses", holds+caveat, missing)
	v.Requests = c.counts()
	most := slices.SortedFunc(maps.Keys(c.untold), func(a, b string) int { return cmp.Or(cmp.Compare(c.untold[b], c.untold[a]), cmp.Compare(a, b)) })
	switch judged := c.explained - c.negotiations; {
	case v.Outcome != judge.Holds:
	case v.Checked == 0:
		v.Outcome, v.Reason = judge.NotApplicable, "no response could be judged"
	case c.untoldErrors >= manyUntold && c.untoldErrors > judged:
		v.Outcome = judge.NotApplicable
		v.Reason = fmt.Sprintf("not enough data: only %d of %d errors could be judged; most often not judged: %s", judged, judged+c.untoldErrors, most[0])
	}
	v.Measures = append(v.Measures,
		judge.Measure{Name: "errors with a reason", Seen: c.explained}, judge.Measure{Name: "errors not judged", Seen: untold},
		judge.Measure{Name: "repeated errors, only counted", Seen: c.tally.Repeated}, judge.Measure{Name: "long waits not judged", Seen: c.unjudgedWaits},
		judge.Measure{Name: "requests without a response, not judged", Seen: c.unanswered})
	const listed = 5
	for _, name := range most[:min(listed, len(most))] {
		v.Measures = append(v.Measures, judge.Measure{Name: "not judged: " + name, Seen: c.untold[name]})
	}
	return v
}

// inquiry is one code of a response. The item is empty if the code is that of the whole.
type inquiry struct {
	*checker
	x    *traffic.Exchange
	it   *traffic.Item
	code int16

	failure failure // the gravest, if nothing of the request has succeeded
	accused bool    // of anything in this exchange, be it excused later
}

var wholeResponse = &traffic.Item{Partition: -1}

func (q *inquiry) partition() judge.Partition {
	return judge.Partition{Topic: q.it.Topic, Partition: q.it.Partition}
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
	defer q.count()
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
			q.judgeSuccess(q.unlessLasting(q.servedRightly()))
		}
	}
	if q.it, q.code = wholeResponse, 0; x.OK() {
		q.judgeSuccess(q.ofCurrentGeneration())
		q.judgeSuccess(q.withinSession())
		q.judgeSuccess(q.notOverdue())
		q.judgeSuccess(q.startsRebalance())
		q.judgeSuccess(q.grantsAnew())
		if !q.accused && len(x.Mismatches) == 0 && !q.blind() {
			c.matched++
		}
		q.endStreak()
		q.noteAccepted()
		q.noteServed()
		if x.Is(kmsg.Produce) && x.Acks == -1 {
			c.lastAcknowledged[x.Node] = x.Ended
		}
	}
	c.eachHolder(x, func(h *holder) { h.served = max(h.served, x.Sent) })
	q.learnOfMember()
	q.learnOfProducer()
}

func (q *inquiry) judgeSuccess(f finding) {
	if f.ruling == doubted {
		q.untold[fmt.Sprintf("success of %s", q.x.Request)]++
	}
	if f.suspect() {
		q.accuse(judge.KindWrongResponse, f, fmt.Sprintf("%s served %s, although %s", q.node(), q.request(), f.why))
	}
}

func (q *inquiry) judgeError(it *traffic.Item, code int16) {
	q.it, q.code = it, code
	f := q.unlessLasting(q.reasonOf())
	q.failure = max(q.failure, q.failureBy(f))
	switch f.ruling {
	case hasReason:
		q.explained++
	case cannotTell, doubted:
		q.untoldErrors++
		q.untold[fmt.Sprintf("%s to %s", clientharm.CodeName(code), q.x.Request)]++
	}
	if f.suspect() {
		kind := judge.KindGroundless
		if !clientharm.Transient(code) {
			kind = judge.KindFatalError
		}
		sentence := fmt.Sprintf("%s answered %s with %s, although %s", q.node(), q.request(), clientharm.CodeName(code), f.why)
		if f.consequence != "" {
			sentence += "; " + f.consequence
		}
		q.accuse(cmp.Or(f.kind, kind), f, sentence)
	}
	if f.doubt == clientsRecover {
		q.Differ(fmt.Sprintf("%s gets %s", q.x.Request, clientharm.CodeName(code)))
	}
}

func (q *inquiry) request() string { return judge.RequestWords(q.x, q.it) }

func (q *inquiry) accuse(kind string, f finding, sentence string) {
	q.accused = true
	facts := judge.Facts{Topic: q.it.Topic}
	if f.about != nil {
		facts = judge.About(*f.about)
	} else if q.it.Topic != "" && q.it.Partition >= 0 {
		facts = judge.About(q.partition())
	}
	facts.Group, facts.Symptom, facts.Due = q.x.Group, q.x.Request.String(), f.due
	facts.Field = f.field
	if q.code != 0 {
		facts.Symptom += " " + clientharm.CodeName(q.code)
	}
	var nodes []int32
	if q.x.Node >= 0 {
		nodes = []int32{q.x.Node}
	}
	shown := *q.x
	if shown.Items = nil; q.it != wholeResponse {
		shown.Items = []traffic.Item{*q.it}
	}
	a := judge.Anomaly{During: q.during(), Written: f.written, Violation: judge.Violation{
		Kind: kind, Sentence: sentence, Time: q.x.Ended, Nodes: nodes, Facts: facts.By(nodes...),
	}}
	if f.ruling == doubted {
		a = a.Plead(judge.Grounds{Excuse: f.doubt.excuse, Place: q.node(), Window: q.during(), Why: f.doubt.why})
	}
	if !q.ExcusedAgain(a) {
		a.Evidence = []string{string((&traffic.Record{Exchange: &shown}).Line())}
		q.Suspect(a)
	}
}

// collect is the first walk.
func (c *checker) collect(x *traffic.Exchange) {
	c.collectOfGroup(x, c.traits.VirtualTime)
	c.collectOfProducer(x, c.traits.VirtualTime)
	c.collectOfTopics(x)
	c.collectOfRoles(x)
}
