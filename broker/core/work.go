package core

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// work counts what a node takes in and does, for one history.Work a second. It decides nothing.
type work struct {
	history.Work
	ran     int64 // how long the node has run in this boot
	told    int64 // ran at the last event
	stepped int64 // ran at the last Ready
	fed     bool  // there was an input but the time since the last Ready

	tries   map[try]int64 // for look-ups only
	most    try
	fetches []lastFetch // one a leader
	waiting *request    // the newest without a response
}

// try is a request of the node's own. Equal ones ask for the same.
type try struct {
	what  string
	key   string
	part  PartitionID
	a, b  int64
	fetch int32 // the leader that is asked
}

// lastFetch stands for the last fetch to a leader, and counts those in a row that were the same.
type lastFetch struct {
	leader     int32
	sum, times int64
}

// longestStep is more than a node that runs lets pass between two steps.
const longestStep = 2 * raftTick

// took counts an input, before the clock moves.
func (n *Node) took(now int64, in Input) {
	w := &n.work
	w.ran += min(max(now-n.now, 0), int64(longestStep))
	switch in.(type) {
	case Tick:
		return
	case *ClientRequest:
		w.Requests++
	case PeerInput:
		w.Received++
	}
	w.fed = true
}

// tried counts a request of the node's own.
func (n *Node) tried(t try) {
	w := &n.work
	if w.tries == nil {
		w.tries = map[try]int64{}
	}
	w.tries[t]++
	w.repeated(t, w.tries[t])
}

func (w *work) repeated(t try, times int64) {
	if times > w.Retried.Times {
		w.most, w.Retried.Times = t, times
	}
}

// triedController counts a request to the controller that no client has made.
func (n *Node) triedController(req kmsg.Request, info ctlInfo) {
	if info.via != 0 {
		return
	}
	t := try{what: kmsg.NameForKey(req.Key())}
	if alter, ok := req.(*kmsg.AlterPartitionRequest); ok && len(alter.Topics) > 0 && len(alter.Topics[0].Partitions) > 0 {
		p := &alter.Topics[0].Partitions[0]
		t.part, t.a = PartitionID{Topic: alter.Topics[0].TopicID, Partition: p.Partition}, int64(p.PartitionEpoch)
	}
	n.tried(t)
}

// triedFetch counts a fetch that asks for what the last one did.
func (w *work) triedFetch(leader int32, req *kmsg.FetchRequest) {
	var sum int64
	for i := range req.Topics {
		for k := range req.Topics[i].Partitions {
			p := &req.Topics[i].Partitions[k]
			sum += int64(req.Topics[i].TopicID[0])<<40 + int64(p.Partition+1)<<32 + p.FetchOffset + p.HighWatermark + int64(p.CurrentLeaderEpoch)
		}
	}
	i := slices.IndexFunc(w.fetches, func(f lastFetch) bool { return f.leader == leader })
	if i < 0 {
		i, w.fetches = len(w.fetches), append(w.fetches, lastFetch{leader: leader})
	}
	f := &w.fetches[i]
	if f.sum != sum {
		f.sum, f.times = sum, 0
	}
	f.times++
	w.repeated(try{fetch: leader}, f.times)
}

// waited is a request's place in the list of those without a response.
type waited struct {
	older, newer *request
	listed       bool
	key          int16
	since        int64
	timeout      int32 // ms
}

// awaits lists a request.
func (w *work) awaits(rq *request) {
	rq.waited = waited{older: w.waiting, listed: true, key: rq.Req.Key(), since: w.ran}
	switch req := rq.Req.(type) {
	case *kmsg.FetchRequest:
		rq.timeout = req.MaxWaitMillis
	case *kmsg.ProduceRequest:
		rq.timeout = req.TimeoutMillis
	case *kmsg.DeleteRecordsRequest:
		rq.timeout = req.TimeoutMillis
	}
	if w.waiting != nil {
		w.waiting.newer = rq
	}
	w.waiting = rq
}

// answered takes a request off the list.
func (w *work) answered(rq *request) {
	if !rq.listed {
		return
	}
	if rq.older != nil {
		rq.older.newer = rq.newer
	}
	if rq.newer != nil {
		rq.newer.older = rq.older
	} else {
		w.waiting = rq.older
	}
	rq.waited = waited{}
}

// waits lists the longest wait of each type beyond its timeout. A fetch whose client is gone needs
// no response.
func (w *work) waits() (out []history.Wait) {
	for rq, older := w.waiting, (*request)(nil); rq != nil; rq = older {
		older = rq.older
		x := history.Wait{Timeout: max(int64(rq.timeout), 0) * int64(time.Millisecond), Waited: w.ran - rq.since}
		if rq.key == kmsg.Fetch.Int16() && rq.conn.gone {
			w.answered(rq)
			continue
		}
		if x.Waited <= x.Timeout+int64(time.Second) {
			continue
		}
		x.Request, x.Op = kmsg.NameForKey(rq.key), rq.Op
		out = append(slices.DeleteFunc(out, func(y history.Wait) bool { return y.Request == x.Request }), x)
	}
	return out
}

// worked counts what a Ready hands out, and reports each second.
func (n *Node) worked() {
	w := &n.work
	if !w.fed && w.ran > w.stepped {
		w.IdleSteps++
	}
	w.fed, w.stepped = false, w.ran
	w.Sent += int64(len(n.out.Messages))
	w.DiskOps += int64(len(n.out.Disk))
	for _, m := range n.out.Messages {
		if m.Fetch != nil {
			w.triedFetch(m.To, m.Fetch.Req)
		}
	}
	if w.ran-w.told < int64(time.Second) {
		return
	}
	e := w.Work
	e.Span, e.Replicas, e.Waiting = w.ran-w.told, len(n.repl.order), w.waits()
	if e.Retried.What = n.tryWords(w.most); e.Retried.Times < 2 {
		e.Retried = history.Retry{}
	}
	n.emit(&e)
	w.Work, w.told, w.most, w.fetches = history.Work{}, w.ran, try{}, w.fetches[:0]
	clear(w.tries)
}

func (n *Node) tryWords(t try) string {
	if t.fetch != 0 {
		return fmt.Sprintf("the same fetch from n%d", t.fetch)
	}
	about := t.key
	if topic := n.state.TopicByID(t.part.Topic); topic != nil {
		about = cmp.Or(about, fmt.Sprintf("%s-%d", topic.Name, t.part.Partition))
	}
	if about == "" {
		return t.what
	}
	return t.what + " for " + about
}
