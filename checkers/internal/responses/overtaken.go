package responses

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/history"
	"soak/history/traffic"
)

// A fault may hold up a request. That reason ends when the node serves a later one of its type.

// outlet is a type of request at one node.
type outlet struct {
	node    int32
	request traffic.Request
}

// mayBeOvertaken is false for requests that wait for other clients or for a transaction's time-out,
// and for those of which only samples are recorded.
func mayBeOvertaken(x *traffic.Exchange) bool {
	if x.Is(kmsg.InitProducerID) {
		return int64(x.Timeout)*millisecond <= replicationWait
	}
	if x.Is(kmsg.JoinGroup) { // a later request of a known member may take its place
		return x.Member == "" && x.Instance == ""
	}
	return !x.Is(ofProducers...) && !x.Is(kmsg.SyncGroup, kmsg.Fetch, kmsg.Metadata, kmsg.FindCoordinator)
}

// noteServed keeps one success a second, for longer than any client waits.
func (q *inquiry) noteServed() {
	const kept = 120
	if !mayBeOvertaken(q.x) && !q.x.Is(kmsg.JoinGroup) {
		return
	}
	at := outlet{q.x.Node, q.x.Request}
	if all := q.served[at]; len(all) == 0 || q.x.Sent >= all[len(all)-1].From+second {
		q.served[at] = append(all[max(0, len(all)-kept):], q.during())
	}
}

// overtaken lacks a reason for a wait that went on after its time-out, and after the success of a
// later request. That one may be for another partition, so only exact servers are judged: others
// need not obey time-outs.
func (q *inquiry) overtaken(wait judge.Window, slack int64) finding {
	if !q.traits.Exact || q.traits.VirtualTime || q.traits.OneAddress || q.x.Node < 0 || len(q.Run.Noise) > 0 || !mayBeOvertaken(q.x) {
		return untold
	}
	if q.x.Is(ofGroups...) && q.traits.Sets("offsets.commit.timeout.ms") {
		return untold
	}
	served := q.served[outlet{q.x.Node, q.x.Request}]
	i := slices.IndexFunc(served, func(w judge.Window) bool { return w.From >= wait.From+second })
	if i < 0 {
		return untold
	}
	due := max(served[i].To, wait.From+q.lastTimer()) + slack + q.Drift(wait)
	w := judge.Window{From: wait.From, To: due}
	if wait.To <= due || q.struck(w, q.mayLoseOrDelay) || q.starved(w) || judge.StallIn(q.stalls, w) != nil {
		return untold
	}
	return lacks("it had served a later request of that type at %s", q.Clock(served[i].To))
}

// mayLoseOrDelay is true for a fault of the node itself, or of the request's way to it.
func (q *inquiry) mayLoseOrDelay(f *history.Fault) bool {
	if f.Request != "" {
		return string(f.Request) == q.x.Request.String()
	}
	links := chaos.KindOf(f.Kind).Links
	amongNodes := links != 0 && links&chaos.ToClients == 0 && !f.Clients
	return !amongNodes && (len(f.Nodes) == 0 || slices.Contains(f.Nodes, q.x.Node))
}
