package share

import (
	"cmp"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/workloads/gen"
	"soak/workloads/internal/client"
	"soak/workloads/lane"
	"soak/workloads/protocol"
)

const (
	// lastEpoch closes a session.
	lastEpoch = -1
	fetchWait = 100 // ms
	// firstWithRenew is a version of ShareAcknowledge.
	firstWithRenew = 2
)

// session is a member's share session with one node. It ends with their connection.
type session struct {
	number, epoch int32 // each request raises the epoch
	partitions    []int32
	// isIncremental says that its fetches list only what has changed, as those of real clients do.
	isIncremental bool
}

// exchange is one request in a session, with an operation for each of its parts.
type exchange struct {
	*member
	node    int32
	session *session
	sent    int64
	fetches map[int32]*history.Operation // by partition
	acks    []ack
	ackOps  []*history.Operation
}

func (m *member) begin(node int32, acks []ack) *exchange {
	if m.open == nil {
		m.open = map[int32]*session{}
	}
	if m.open[node] == nil {
		m.sessions++
		m.open[node] = &session{number: m.sessions, isIncremental: !m.Rand.OneIn(4)}
	}
	x := &exchange{member: m, node: node, session: m.open[node], sent: m.Now(), fetches: map[int32]*history.Operation{}, acks: acks}
	for _, a := range acks {
		p := &history.ShareAckOp{ShareRequest: x.request(a.part)}
		lists := [...]*[]int64{gap: &p.Gaps, accept: &p.Accepted, release: &p.Released, reject: &p.Rejected, renew: &p.Renewed}
		for i, v := range a.verdicts {
			*lists[v] = append(*lists[v], a.offsets[i].Offset)
		}
		x.ackOps = append(x.ackOps, x.operation(p))
	}
	return x
}

func (x *exchange) request(p *part) history.ShareRequest {
	return history.ShareRequest{TopicPartition: p.TopicPartition, Member: x.number, Session: x.session.number}
}

func (x *exchange) operation(p history.Payload) *history.Operation {
	op := lane.Begin(x, x.Name, x.node)
	op.Invoke, op.Tagged = x.sent, history.Tag(p)
	return op
}

// fetchOf is the operation of a partition, nil if the topic should have none of this number.
func (x *exchange) fetchOf(n int32) *history.Operation {
	if p := x.part(n); p != nil && x.fetches[n] == nil {
		x.fetches[n] = x.operation(&history.ShareFetchOp{ShareRequest: x.request(p)})
	}
	return x.fetches[n]
}

func (x *exchange) operations() []*history.Operation {
	ops := slices.Clone(x.ackOps)
	for _, p := range x.parts {
		if op := x.fetches[p.Partition]; op != nil {
			ops = append(ops, op)
		}
	}
	return ops
}

func requestOf(op *history.Operation) *history.ShareRequest {
	if f, is := op.Payload().(*history.ShareFetchOp); is {
		return &f.ShareRequest
	}
	return &op.Payload().(*history.ShareAckOp).ShareRequest
}

// fetch returns what it has acquired.
func (m *member) fetch(node int32, acks []ack) (got []*history.ShareFetchOp) {
	x := m.begin(node, acks)
	defer x.record()
	resp, err := client.Send[kmsg.ShareFetchResponse](m.Client, node, x.fetchRequest(), m.RandomTimeout())
	if !x.answered(err, resp.ErrorCode) {
		return nil
	}
	for _, t := range resp.Topics {
		for _, a := range t.Partitions {
			x.acknowledged(a.Partition, a.AcknowledgeErrorCode)
			op := x.fetchOf(a.Partition)
			if op == nil {
				continue
			}
			f := op.Payload().(*history.ShareFetchOp)
			f.InSession, f.Code, f.Lock = true, a.ErrorCode, time.Duration(resp.AcquisitionLockTimeoutMillis)*time.Millisecond
			if protocol.Settle(op, history.OK, nil); a.ErrorCode != 0 {
				protocol.Settle(op, history.Failed, client.CodeError(a.ErrorCode))
				m.viewed = 0
			} else if f.Acquired, f.Damage = acquired(a); f.Acquired != nil {
				m.lock, got = max(m.lock, f.Lock), append(got, f)
			}
		}
	}
	return got
}

func (x *exchange) fetchRequest() *kmsg.ShareFetchRequest {
	wanted := x.wanted(x.node)
	for _, a := range x.acks { // it stays in the session until the next fetch
		if !slices.Contains(wanted, a.part.Partition) {
			wanted = append(wanted, a.part.Partition)
		}
	}
	var partitions []request.SharePartition
	for _, n := range wanted {
		x.fetchOf(n)
		p := request.SharePartition{Partition: n}
		if i := x.ackOf(n); i >= 0 {
			p.AcknowledgementBatches = x.acks[i].batches()
		}
		isUnchanged := p.AcknowledgementBatches == nil && slices.Contains(x.session.partitions, n)
		if !x.session.isIncremental || !isUnchanged {
			partitions = append(partitions, p)
		}
	}
	req := request.ShareFetch(x.shareSession(), x.topicID, partitions...)
	if partitions == nil {
		req.Topics = nil
	}
	req.Version = x.Version(kmsg.ShareFetch, 1, 2)
	req.MaxWaitMillis = fetchWait
	req.MinBytes, req.MaxBytes = 1, 1<<20
	req.MaxRecords = gen.Pick[int32](x.Rand, 2, 7, 50, 500)
	req.BatchSize = gen.Pick[int32](x.Rand, 2, 500)
	req.ShareAcquireMode = int8(x.Rand.Intn(2))
	if gone := slices.DeleteFunc(x.session.partitions, func(n int32) bool { return slices.Contains(wanted, n) }); len(gone) > 0 {
		request.ForgetInShareFetch(req, x.topicID, gone)
	}
	x.session.partitions = wanted
	return req
}

func (x *exchange) shareSession() request.ShareSession {
	return request.ShareSession{Group: x.name, MemberID: x.id, Epoch: x.session.epoch}
}

func (m *member) acknowledge(node int32, acks []ack) {
	x := m.begin(node, acks)
	defer x.record()
	var partitions []request.SharePartition
	for _, a := range acks {
		partitions = append(partitions, request.SharePartition{Partition: a.part.Partition, AcknowledgementBatches: a.batches()})
	}
	req := request.ShareAcknowledge(x.shareSession(), m.topicID, partitions...)
	req.Version = m.Version(kmsg.ShareAcknowledge, 1, firstWithRenew)
	req.IsRenewAck = len(acks) > 0 && acks[0].verdicts[0] == renew
	resp, err := client.Send[kmsg.ShareAcknowledgeResponse](m.Client, node, req, m.RandomTimeout())
	if x.answered(err, resp.ErrorCode) {
		for _, t := range resp.Topics {
			for _, a := range t.Partitions {
				x.acknowledged(a.Partition, a.ErrorCode)
			}
		}
	}
}

// closeSessions has the leaders release what the member holds.
func (m *member) closeSessions() {
	for _, node := range m.Nodes {
		if s := m.open[node]; s != nil {
			s.epoch = lastEpoch
			m.acknowledge(node, nil)
		}
	}
	m.open = nil
}

// answered reports whether the node has served the request. It gives each operation the outcome
// that stands if the response says no more of it.
func (x *exchange) answered(lost error, code int16) bool {
	err, outcome := cmp.Or(lost, client.CodeError(code)), history.Unknown
	switch {
	case lost != nil: // all connections are closed now
		x.open, outcome = nil, lane.Lost(lost)
	case client.Is(err, kerr.ShareSessionNotFound, kerr.InvalidShareSessionEpoch, kerr.ShareSessionLimitReached):
		outcome = history.Failed
	}
	for _, op := range x.operations() {
		r := requestOf(op)
		r.Code, r.InSession = code, err == nil
		protocol.Settle(op, outcome, cmp.Or(err, protocol.ErrNotAnswered))
		if err == nil && x.fetches[r.Partition] == op { // a response leaves out partitions without news
			protocol.Settle(op, history.OK, nil)
		}
	}
	if x.session.epoch++; err != nil {
		delete(x.open, x.node)
		x.viewed = 0
	}
	return err == nil
}

func (x *exchange) ackOf(partition int32) int {
	return slices.IndexFunc(x.acks, func(a ack) bool { return a.part.Partition == partition })
}

// acknowledged takes a partition's response. Only a refusal for the records' state surely has no
// effect: after other errors the share coordinator may have stored the change.
func (x *exchange) acknowledged(partition int32, code int16) {
	i := x.ackOf(partition)
	if i < 0 {
		return
	}
	outcome := history.Unknown
	switch code {
	case protocol.CodeNone:
		outcome = history.OK
	case kerr.InvalidRecordState.Code:
		outcome = history.Failed
	}
	requestOf(x.ackOps[i]).Code = code
	protocol.Settle(x.ackOps[i], outcome, client.CodeError(code))
}
