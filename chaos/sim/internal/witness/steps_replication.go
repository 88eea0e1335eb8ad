package witness

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/core"
	"soak/broker/meta"
	"soak/history"
)

// The steps of replication: followers' fetches, the high watermark and the ISR.

// fetchPart is one partition of a follower's fetch, with the leader's response.
type fetchPart struct {
	id                       meta.PartitionID
	leader, epoch, lastEpoch int32
	offset                   int64

	answered     bool
	code         int16
	divergesIn   int32 // -1: it does not
	divergesAt   int64
	first, bytes int64 // of the records
	start, end   int64 // of the leader's log
}

func (f *fetchPart) answer() string {
	switch {
	case !f.answered:
		return "none"
	case f.code != 0:
		return fmt.Sprintf("%s, with the leader's log from offset %d to %d", codeWords(f.code), f.start, f.end)
	case f.divergesIn >= 0:
		return fmt.Sprintf("the logs diverge, as leader epoch %d ends at offset %d", f.divergesIn, f.divergesAt)
	case f.bytes > 0:
		return fmt.Sprintf("records in a batch that begins at offset %d, with the leader's log from offset %d to %d", f.first, f.start, f.end)
	}
	return fmt.Sprintf("no records, with the leader's log end at %d", f.end)
}

// leaderEpochAt is the epoch of a record that the leader had when it answered, else -1.
func (f *fetchPart) leaderEpochAt(w *Witness, offset int64) int32 {
	if offset < f.start || offset >= f.end {
		return -1
	}
	return w.logOf(f.leader, f.id).epochAt(offset)
}

// following is what a follower has got.
type following struct {
	last         fetchPart
	turn         uint64 // that works on it
	told, bidden bool   // in that turn: to truncate; by its leader of this epoch
	repeats      int    // responses in a row that brought it no further
	since        int64
	stuck        bool
	idle         int // seconds without a fetch
}

// followerNotes are what a leader has seen of a follower in its epoch.
type followerNotes struct {
	offset, at int64 // of its last fetch; at 0: there was none
	fits       int64 // when it was last served at the log end

	request   *history.ISRRequest // the last about it
	askedAt   int64
	askedBoot uint64
	refusals  int
	overdue   int // seconds in which the ISR should have changed, and no request was made
}

// fetchesKept is more than a node has under way.
const fetchesKept = 256

func (n *Node) sentFetch(m *core.PeerMessage) {
	parts := n.notes.fetches[m.Fetch.Num-fetchesKept][:0]
	delete(n.notes.fetches, m.Fetch.Num-fetchesKept)
	for i := range m.Fetch.Req.Topics {
		t := &m.Fetch.Req.Topics[i]
		for j := range t.Partitions {
			q := &t.Partitions[j]
			id := meta.PartitionID{Topic: t.TopicID, Partition: q.Partition}
			parts = append(parts, fetchPart{id: id, leader: m.To, epoch: q.CurrentLeaderEpoch, lastEpoch: q.LastFetchedEpoch, offset: q.FetchOffset})
			if k, r := n.reportedCopy(id), n.w.logOf(n.id, id); k != nil {
				if k.following.idle = 0; q.FetchOffset > r.stored && q.FetchOffset > q.LogStartOffset {
					n.step("fetch", "fetches %s from offset %d, which tells its leader that it has all below", k.place, q.FetchOffset).in(k.place).
						at(r.stored, q.FetchOffset-1).though("it has only offsets below %d safely on its disk", r.stored)
				}
			}
		}
	}
	n.notes.fetches[m.Fetch.Num] = parts
}

func (n *Node) servedFetch(c *core.Node, m *core.PeerMessage) {
	follower := n.w.nodes[m.To]
	parts := follower.notes.fetches[m.FetchResp.Num]
	for i := range m.FetchResp.Resp.Topics {
		t := &m.FetchResp.Resp.Topics[i]
		for j := range t.Partitions {
			a := &t.Partitions[j]
			if len(parts) == 0 || parts[0].leader != n.id || parts[0].id != (meta.PartitionID{Topic: t.TopicID, Partition: a.Partition}) {
				return // it answers an earlier boot
			}
			f, own := &parts[0], n.w.logOf(n.id, parts[0].id)
			f.answered, f.code, f.divergesIn, f.divergesAt = true, a.ErrorCode, a.DivergingEpoch.Epoch, a.DivergingEpoch.EndOffset
			f.bytes, f.start, f.end = int64(len(a.RecordBatches)), a.LogStartOffset, own.end
			h, gives := firstBatch(a.RecordBatches)
			f.first = h.BaseOffset
			if k := n.reportedCopy(f.id); k != nil && a.ErrorCode == 0 {
				n.servedFollower(k, m.To, f, own)
				n.showsHigh(c, k, a)
				if why := n.unlogged(k, h, true); gives && why != "" {
					n.step("read", "gives n%d at offset %d of %s %s, of leader epoch %d", m.To, h.BaseOffset, k.place, batchWords(h), h.LeaderEpoch).
						in(k.place).at(h.BaseOffset, h.NextOffset()-1).though("%s", why)
				}
			}
			parts = parts[1:]
		}
	}
}

func (n *Node) servedFollower(k *copyNotes, id int32, f *fetchPart, own *replica) {
	theirs := n.w.logOf(id, k.id)
	if f.divergesIn >= 0 {
		n.toldDivergence(k, id, f, own, theirs)
		return
	}
	seen := &k.followers[id]
	if seen.offset, seen.at = f.offset, n.instant(); f.offset >= own.end || f.offset >= k.high && f.offset >= k.ledFrom {
		seen.fits = n.instant()
	}
	serves := func() *step {
		return n.step("divergence", "serves the fetch of n%d for %s from offset %d, and does not tell it to truncate", id, k.place, f.offset).in(k.place)
	}
	a, b := theirs.epochAt(f.offset-1), own.epochAt(f.offset-1)
	switch {
	case theirs.end != f.offset || !n.steady(k):
	case !k.leads() || f.epoch != k.view.LeaderEpoch:
		serves().though("the fetch names leader epoch %d, and n%d is %s in epoch %d", f.epoch, n.id, k.view.Role, k.view.LeaderEpoch)
	case a >= 0 && b >= 0 && a != b && f.offset > f.start || f.offset > own.end:
		serves().at(f.offset-1, f.offset-1).though("their logs differ below that. The log of n%d has %s; that of n%d has %s", id, theirs.epochWords(), n.id, own.epochWords())
	}
}

func (n *Node) toldDivergence(k *copyNotes, id int32, f *fetchPart, own, theirs *replica) {
	s := n.step("divergence", "answers the fetch of n%d for %s (offset %d, last epoch %d) that %s. The log of n%d has %s; that of n%d has %s",
		id, k.place, f.offset, f.lastEpoch, f.answer(), id, theirs.epochWords(), n.id, own.epochWords()).in(k.place)
	end := own.end
	if i := slices.IndexFunc(own.epochs, func(e history.EpochStart) bool { return e.Epoch > f.lastEpoch }); i >= 0 {
		end = own.epochs[i].Start
	}
	if f.divergesAt != end && max(f.divergesAt, end) > f.start && n.steady(k) {
		s.at(min(end, f.divergesAt), max(end, f.divergesAt)).though("the epochs up to %d end at offset %d in its log", f.lastEpoch, end)
	} else {
		s.tell()
	}
}

// How long a follower may get no further: in responses, and in ns.
const (
	stuckAfter = 5
	stuckFor   = int64(2e9)
)

// gotFetched takes the arrival of a response.
func (n *Node) gotFetched(num uint64) {
	for _, f := range n.notes.fetches[num] {
		k := n.reportedCopy(f.id)
		if k == nil || !f.answered {
			continue
		}
		g := &k.following
		if g.turn != n.notes.turn+1 {
			g.turn, g.told, g.bidden = n.notes.turn+1, false, false
		}
		current := f.leader == k.view.Leader && f.epoch == k.view.LeaderEpoch
		g.told, g.bidden = g.told || f.divergesIn >= 0, g.bidden || current
		if f.offset != g.last.offset || f.epoch != g.last.epoch || f.code != g.last.code || f.code == 0 && f.divergesIn < 0 && f.offset >= f.end {
			g.repeats, g.stuck = 0, false
		}
		if g.last = f; g.repeats == 0 {
			g.since = n.instant()
		}
		if g.repeats++; current && !g.stuck && g.repeats > stuckAfter && (f.divergesIn >= 0 && g.repeats > 4*stuckAfter || n.instant()-g.since > stuckFor) {
			g.stuck = true
			n.isStuck(k, &f)
		}
	}
}

func (n *Node) isStuck(k *copyNotes, f *fetchPart) {
	own, g := n.w.logOf(n.id, k.id), &k.following
	s := n.step("fetch", "has fetched %s from n%d at offset %d for %s, %d times, and gets no further", k.place, f.leader, f.offset, n.since(g.since), g.repeats).in(k.place)
	switch {
	case f.code != 0 && f.code != kerr.OffsetOutOfRange.Code: // one of the two may be cut off from the controller
		s.What += fmt.Sprintf(". It names leader epoch %d, and gets %s", f.epoch, codeWords(f.code))
		s.tell()
	case f.divergesIn >= 0:
		s.though("it is told each time that %s. It truncates nothing, and goes on naming %d as its last epoch. Its log has %s", f.answer(), f.lastEpoch, own.epochWords())
	default:
		s.though("each response has %s. Its own log starts at offset %d, and has %s", f.answer(), k.view.LogStart, own.epochWords())
	}
}

// unbidden says why a follower should not act on what it got in this turn, "" if it should.
func (n *Node) unbidden(k *copyNotes) string {
	switch g := &k.following; {
	case g.turn != n.notes.turn:
		return fmt.Sprintf("it has followed n%d for %s, and has got no response that asks for it", k.view.Leader, n.since(k.tookAt))
	case !g.bidden:
		return fmt.Sprintf("the response that it acts on is from n%d for leader epoch %d, and it has followed n%d in epoch %d for %s",
			g.last.leader, g.last.epoch, k.view.Leader, k.view.LeaderEpoch, n.since(k.tookAt))
	}
	return ""
}

// showsHigh takes the high watermark of a leader's response.
func (n *Node) showsHigh(c *core.Node, k *copyNotes, a *kmsg.FetchResponseTopicPartition) {
	if a.HighWatermark <= k.high || !k.leads() {
		return
	}
	was, p := k.high, c.Metadata().Partition(k.id)
	if k.high = a.HighWatermark; p == nil {
		return
	}
	committed := history.Commitment{End: k.high, Epoch: n.w.logOf(n.id, k.id).epochAt(k.high - 1)}
	for _, id := range p.ISR {
		r, now := n.w.logOf(id, k.id), n.w.known(k.id)
		if r.holds(committed) || r.damage != "" || !n.w.has(id) || now == nil || now.epoch != k.view.LeaderEpoch || !slices.Contains(now.isr, id) {
			continue
		}
		last := fmt.Sprintf("It has served no fetch of n%d in this leader epoch", id)
		if f := k.followers[id]; id == n.id {
			last = "That is its own log"
		} else if f.at != 0 {
			last = fmt.Sprintf("The last fetch of n%d that it served was from offset %d, %s before", id, f.offset, n.since(f.at))
		}
		n.step("high watermark", "raises the high watermark of %s from %d to %d in leader epoch %d", k.place, was, k.high, k.view.LeaderEpoch).in(k.place).at(was, k.high-1).
			though("n%d is in the ISR and %s. %s", id, r.lacks(committed), last)
		return
	}
}

// lacks says how a log falls short of a commitment.
func (l *log) lacks(c history.Commitment) string {
	if l.stored < c.End {
		return fmt.Sprintf("has stored only the offsets below %d", l.stored)
	}
	return fmt.Sprintf("has a record of leader epoch %d at offset %d, not of epoch %d: its log diverges, and is not truncated yet", l.epochAt(c.End-1), c.End-1, c.Epoch)
}

func (n *Node) askedISR(c *core.Node, r *history.ISRRequest) {
	k := n.named(c, r.TopicPartition)
	if k == nil || !n.w.has(r.Replica) {
		return
	}
	f := &k.followers[r.Replica]
	if f.request == nil || f.request.PartitionEpoch != r.PartitionEpoch {
		f.refusals = 0
	}
	f.request, f.askedAt, k.asked, k.askedAt = r, n.instant(), r, n.instant()
	if other := n.w.nodes[r.Replica].notes; other != nil {
		f.askedBoot = other.boot
	}
	for i := range k.followers {
		k.followers[i].overdue = 0
	}
}

func (n *Node) refusedISR(c *core.Node, r *history.ISRRefusal) {
	k, controller := n.named(c, r.TopicPartition), n.w.nodes[n.w.scribe.controller]
	for id := 1; k != nil && id < len(k.followers); id++ {
		f := &k.followers[id]
		if f.request == nil {
			continue
		}
		if controller == nil || r.Code != kerr.IneligibleReplica.Code || !f.request.Joins || !controller.hears(int32(id)) {
			f.refusals = 0
		} else if f.refusals++; f.refusals == 3 {
			other := n.w.nodes[id]
			controller.step("isr", "(the controller) refuses again and again to let n%d join the ISR of %s, with INELIGIBLE_REPLICA", id, k.place).in(k.place).
				though("n%d is up in boot %d, has caught up, and sends it heartbeats%s", id, other.notes.boot, other.leftWords())
		}
	}
}

// noteJoined takes a committed entry that adds a replica to the ISR.
func (w *Witness) noteJoined(p *partition, id, leader int32, a *history.Apply) {
	if w.scribe == nil || !w.has(leader) || !w.has(id) || !w.has(a.Proposer) || w.nodes[id].notes == nil {
		return
	}
	r, joiner, k := w.logOf(id, p.id), w.nodes[id], w.nodes[leader].reportedCopy(p.id)
	if k == nil {
		return
	}
	s := w.nodes[a.Proposer].step("isr", "(the controller) adds n%d to the ISR of %s", id, k.place).in(k.place)
	asked := "Its leader has not asked for that"
	if f := k.followers[id]; f.request != nil {
		asked = fmt.Sprintf("Its leader n%d asked for that %s before, with n%d at offset %d and the high watermark at %d", leader, joiner.since(f.askedAt), id, f.request.ReplicaEnd, f.request.HighWatermark)
		if f.askedBoot != joiner.notes.boot {
			asked += fmt.Sprintf(". That was boot %d of n%d, which has restarted since", f.askedBoot, id)
		} else if k.high > f.request.HighWatermark {
			asked += fmt.Sprintf(", and has raised that to %d meanwhile, without waiting for n%d", k.high, id)
		}
	}
	if own := joiner.reportedCopy(p.id); !r.holds(p.committed) && (r.damage == "" || r.serves) {
		s.at(min(r.stored, p.committed.End-1), p.committed.End-1).though("all below offset %d is committed, and n%d %s. %s", p.committed.End, id, r.lacks(p.committed), asked)
	} else if own != nil && own.floor < k.floor && own.view.LogStart < k.floor && k.followers[id].askedAt > k.floorAt {
		s.at(own.view.LogStart, k.floor).though("DeleteRecords has deleted all below offset %d, and its log starts at %d", k.floor, own.view.LogStart)
	}
}

// noteRegistered takes the first report of a replica that a fault has damaged.
func (n *Node) noteRegistered(r *replica) {
	if p := r.of; n.notes != nil && len(p.isr) > 1 && slices.Contains(p.isr, n.id) && !r.holds(p.committed) {
		n.step("registration", "has registered after its restart, and the controller leaves it in the ISR of %s (%s)", p.place(), nodeWords(p.isr)).in(p.place()).
			at(r.stored, p.committed.End-1).though("the %s has cost it records: its log ends at %d, and all below %d is committed", r.damage, r.end, p.committed.End)
	}
}

// patience is how many seconds a node may leave something undone that it is to do at once. It is
// more than a request to the controller waits.
const patience = 5

// watchCopies tells of what a replica has left undone.
func (n *Node) watchCopies(c *core.Node) {
	for _, k := range n.notes.copies {
		p := c.Metadata().Partition(k.id)
		state, has := c.Replica(k.id)
		if !has || p == nil {
			continue
		}
		n.watchHigh(k, state.HighWatermark, p.ISR, writable(c, k.place))
		g := &k.following
		if g.idle++; !k.follows() || k.view.Leader == meta.NoLeader || len(n.writes) > 0 || len(n.notes.onDone) > 0 {
			g.idle = 0
		} else if g.idle == patience {
			n.step("fetch", "has not fetched %s for %d s", k.place, patience-1).in(k.place).
				though("it follows n%d in leader epoch %d. The last response that it got for it: %s", k.view.Leader, k.view.LeaderEpoch, g.last.answer())
		}
		for _, id := range p.Replicas {
			if id != n.id && n.w.has(id) && k.leads() {
				n.watchFollower(k, id, slices.Contains(p.ISR, id))
			}
		}
	}
}

// watchHigh tells of a leader whose high watermark stays below what its whole ISR has. It may
// do so while the ISR has not enough members.
func (n *Node) watchHigh(k *copyNotes, high int64, isr []int32, enough bool) {
	all := n.w.logOf(n.id, k.id).stored
	for _, id := range isr {
		if id != n.id && n.w.has(id) {
			all = min(all, k.followers[id].offset)
		}
	}
	// A replica that is about to join counts too.
	joining := k.asked != nil && k.asked.Joins && k.asked.PartitionEpoch == k.view.PartitionEpoch
	if k.heldFor++; !k.leads() || !enough || joining || all <= high || high != k.heldAt {
		k.heldFor, k.heldAt = 0, high
	}
	if k.heldFor != patience {
		return
	}
	outside := ""
	for id, f := range k.followers {
		if f.at != 0 && f.offset == high && !slices.Contains(isr, int32(id)) {
			outside = fmt.Sprintf(". It seems to wait for n%d, which last fetched from that offset, and is not in the ISR", id)
		}
	}
	n.step("high watermark", "has left the high watermark of %s at %d for %d s", k.place, high, patience).in(k.place).at(high, all-1).
		though("all of the ISR (%s) has the offsets below %d%s", nodeWords(isr), all, outside)
}

func (n *Node) watchFollower(k *copyNotes, id int32, member bool) {
	f, end := &k.followers[id], n.w.logOf(n.id, k.id).end
	fit := n.instant()-f.fits < int64(1e9) && n.hears(id)
	lags := n.instant()-max(f.fits, k.tookAt) > max(n.w.scribe.session, 1e9) && n.w.logOf(id, k.id).stored < end
	if f.overdue++; member && !lags || !member && !fit || !n.current() {
		f.overdue = 0
	}
	if f.overdue != patience {
		return
	}
	last := n.w.nodes[id].leftWords()
	if r := k.asked; r != nil && r.PartitionEpoch == k.view.PartitionEpoch {
		last = fmt.Sprintf(". Its last AlterPartition for it, about %s before, failed or timed out, and it has not sent another since", n.since(k.askedAt))
	}
	if member {
		n.step("isr", "does not ask that n%d leave the ISR of %s", id, k.place).in(k.place).
			though("that has been behind for %s, at offset %d of %d%s", n.since(max(f.fits, k.tookAt)), n.w.logOf(id, k.id).stored, end, last)
	} else {
		n.step("isr", "does not ask that n%d join the ISR of %s", id, k.place).in(k.place).
			though("that has kept up for %d s, and is at offset %d of %d%s", patience-1, f.offset, end, last)
	}
}
