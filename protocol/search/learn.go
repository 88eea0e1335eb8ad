package search

import (
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
)

// short is the symbol's name of a topic or group that this play has named.
func (w *world) short(full string) string {
	name, _ := w.shortName(full)
	return name
}

// topicWith finds a topic by whichever of its name and id a version has.
func (w *world) topicWith(name string, id [16]byte) string {
	if name != "" {
		return w.short(name)
	}
	for _, short := range slices.Sorted(maps.Keys(w.topics)) {
		if t := w.topics[short]; t.exists && t.id == id {
			return short
		}
	}
	return ""
}

// sending notes what a client knows before the response has come.
func (w *world) sending(s *step, req kmsg.Request) {
	if name := s.fields.name("Group"); name != "" && s.changes() {
		w.group(name).deleted = false
	}
	w.rolls = w.rolls || s.changes() && s.has("Name", func(name any) bool { return name == segmentAge })
	m := w.member(s.actor)
	switch r := req.(type) {
	case *kmsg.JoinGroupRequest:
		m.group, m.before, m.phase, m.awaitsID = w.short(r.Group), m.phase, joining, r.MemberID == ""
		m.brief = m.brief && m.before != outside || r.SessionTimeoutMillis == briefMillis
		m.protocols = protocolNames(r)
		if r.InstanceID != nil {
			m.instance = *r.InstanceID
		}
	case *kmsg.InitProducerIDRequest:
		p := w.producer(s.actor)
		p.wasExpired = p.expired
	case *kmsg.SyncGroupRequest:
		if m.phase == joined {
			m.phase = syncing
		}
	}
}

// learn notes the effects that a response reports. The viewer notes ids, epochs and offsets.
func (w *world) learn(s *step, req kmsg.Request, resp kmsg.Response) {
	switch s.kind.route {
	case toController:
		w.learnTopics(req, resp)
	case toGroup:
		w.learnMembers(w.member(s.actor), req, resp)
		w.learnOffsets(req, resp)
	}
	w.learnProducers(w.producer(s.actor), req, resp)
}

func (w *world) learnTopics(sent kmsg.Request, response kmsg.Response) {
	switch req := sent.(type) {
	case *kmsg.CreateTopicsRequest:
		for _, t := range req.Topics {
			done := func(r kmsg.CreateTopicsResponseTopic) bool { return r.Topic == t.Topic && r.ErrorCode == 0 }
			if !req.ValidateOnly && slices.ContainsFunc(response.(*kmsg.CreateTopicsResponse).Topics, done) {
				w.grow(t.Topic, max(int(t.NumPartitions), len(t.ReplicaAssignment)))
				for _, a := range t.ReplicaAssignment {
					w.partition(place{w.short(t.Topic), a.Partition}).replicas = a.Replicas
				}
			}
		}
	case *kmsg.CreatePartitionsRequest:
		for _, t := range req.Topics {
			done := func(r kmsg.CreatePartitionsResponseTopic) bool { return r.Topic == t.Topic && r.ErrorCode == 0 }
			if !req.ValidateOnly && slices.ContainsFunc(response.(*kmsg.CreatePartitionsResponse).Topics, done) {
				had := len(w.topic(w.short(t.Topic)).partitions)
				w.grow(t.Topic, int(t.Count))
				for i, a := range t.Assignment {
					w.partition(place{w.short(t.Topic), int32(had + i)}).replicas = a.Replicas
				}
			}
		}
	case *kmsg.DeleteTopicsRequest:
		for _, t := range response.(*kmsg.DeleteTopicsResponse).Topics {
			if t.ErrorCode == 0 {
				w.remove(w.topicWith(request.Text(t.Topic), t.TopicID))
			}
		}
	case *kmsg.ElectLeadersRequest:
		w.forgetRoutes()
		w.learnElections(req, response.(*kmsg.ElectLeadersResponse))
	}
}

func (w *world) learnElections(req *kmsg.ElectLeadersRequest, resp *kmsg.ElectLeadersResponse) {
	const preferred = 0
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			if req.ElectionType == preferred && resp.ErrorCode == 0 && inEffect.has(code(p.ErrorCode)) {
				w.partition(place{w.short(t.Topic), p.Partition}).elected = true
			}
		}
	}
}

func (w *world) grow(full string, partitions int) {
	const most = 1000 // a written step may ask for any number
	t := w.topic(w.short(full))
	t.exists = true
	for len(t.partitions) < min(partitions, most) {
		t.partitions = append(t.partitions, new(partition))
	}
}

func (w *world) remove(name string) {
	t := w.topic(name)
	for i := range int32(len(t.partitions)) {
		for _, g := range w.groups {
			delete(g.offsets, place{name, i})
		}
		for _, p := range w.producers {
			delete(p.batches, place{name, i})
			if p.open && slices.Contains(p.partitions, place{name, i}) {
				w.doubtful[place{name, i}] = true
			}
		}
	}
	if t.id != [16]byte{} {
		t.oldIDs = append(t.oldIDs, t.id)
	}
	*t = topic{deleted: true, oldIDs: t.oldIDs}
}

func (m *member) rename(id string) {
	if m.id != id && m.id != "" {
		m.oldIDs = append(m.oldIDs, m.id)
	}
	if m.id != id {
		m.id, m.generation, m.fromZero = id, 0, false
	}
	m.awaitsID = false
}

func (w *world) learnMembers(m *member, sent kmsg.Request, response kmsg.Response) {
	switch resp := response.(type) {
	case *kmsg.JoinGroupResponse:
		w.learnJoin(m, sent.(*kmsg.JoinGroupRequest), resp)
	case *kmsg.SyncGroupResponse:
		if m.phase == syncing && resp.ErrorCode == 0 {
			m.phase = assigned
		} else if m.phase == syncing {
			m.phase = joined
		}
	case *kmsg.LeaveGroupResponse:
		for _, other := range w.members {
			left := func(r kmsg.LeaveGroupResponseMember) bool {
				byInstance := r.MemberID == "" && other.instance != "" && request.Text(r.InstanceID) == other.instance
				return r.ErrorCode == 0 && (r.MemberID == other.id || byInstance)
			}
			req := sent.(*kmsg.LeaveGroupRequest)
			named := req.MemberID == other.id || slices.ContainsFunc(resp.Members, left)
			if resp.ErrorCode == 0 && named && other.group == w.short(req.Group) {
				other.phase = outside
			}
		}
	}
}

func (w *world) learnJoin(m *member, req *kmsg.JoinGroupRequest, resp *kmsg.JoinGroupResponse) {
	switch resp.ErrorCode {
	case kerr.MemberIDRequired.Code:
		m.rename(resp.MemberID)
		m.phase = invited
		m.foundBare = w.bare(m.group)
	case 0:
		m.rename(resp.MemberID)
		m.phase, m.leads, m.protocol = joined, resp.LeaderID == resp.MemberID, request.Text(resp.Protocol)
		for _, other := range w.members {
			if other != m && other.group == m.group && other.instance != "" && other.instance == m.instance {
				other.phase = outside
			}
		}
	default:
		m.awaitsID, m.phase = false, m.before
		if gone := (codeSet{kerr.UnknownMemberID, kerr.FencedInstanceID}); gone.has(code(resp.ErrorCode)) && req.MemberID == m.id {
			m.phase = outside
		}
	}
}

func (w *world) learnOffsets(sent kmsg.Request, response kmsg.Response) {
	switch resp := response.(type) {
	case *kmsg.OffsetCommitResponse:
		g := w.group(w.short(sent.(*kmsg.OffsetCommitRequest).Group))
		for _, t := range resp.Topics {
			for _, p := range t.Partitions {
				if p.ErrorCode == 0 {
					g.commit(place{w.topicWith(t.Topic, t.TopicID), p.Partition})
				}
			}
		}
	case *kmsg.OffsetDeleteResponse:
		g := w.group(w.short(sent.(*kmsg.OffsetDeleteRequest).Group))
		for _, t := range resp.Topics {
			for _, p := range t.Partitions {
				if p.ErrorCode == 0 {
					delete(g.offsets, place{w.short(t.Topic), p.Partition})
				}
			}
		}
	case *kmsg.DeleteGroupsResponse:
		for _, g := range resp.Groups {
			if g.ErrorCode == 0 {
				name := w.short(g.Group)
				*w.group(name) = group{deleted: true, wasBare: w.bare(name)}
			}
		}
	}
}

func (g *group) commit(at place) {
	if g.offsets == nil {
		g.offsets = map[place]bool{}
	}
	g.offsets[at] = true
}

func (w *world) learnProducers(p *producer, sent kmsg.Request, response kmsg.Response) {
	if produced, is := response.(*kmsg.ProduceResponse); is {
		w.learnWrites(p, sent.(*kmsg.ProduceRequest), produced)
		return
	}
	if request.Code(response) != 0 {
		if req, is := sent.(*kmsg.InitProducerIDRequest); is && req.ProducerID >= 0 {
			for _, other := range w.producers {
				other.doubtful = other.doubtful || other.open && other.transactional == p.transactional
			}
		}
		if req, is := sent.(*kmsg.TxnOffsetCommitRequest); is && req.Version >= newProtocol[kmsg.TxnOffsetCommit] {
			if mayFollowEnlisting(code(request.Code(response))) {
				p.doubtful, p.mayBeOpen = true, true
			}
		}
		return
	}
	switch req := sent.(type) {
	case *kmsg.InitProducerIDRequest:
		resp := response.(*kmsg.InitProducerIDResponse)
		p.transactional, p.resumed = w.short(request.Text(req.TransactionalID)), req.ProducerID >= 0
		w.grant(p, resp.ProducerID, resp.ProducerEpoch)
		for _, other := range w.producers {
			if other.transactional == p.transactional {
				other.open, other.mayBeOpen = false, false
				other.brief, other.expired = false, false
			}
		}
		p.brief, p.begun = req.TransactionTimeoutMillis == briefMillis, false
	case *kmsg.AddPartitionsToTxnRequest:
		for _, t := range req.Topics {
			for _, n := range t.Partitions {
				at := place{w.short(t.Topic), n}
				if !p.open || !slices.Contains(p.partitions, at) {
					w.partition(at).noteWrite(p, 0) // a marker makes the log know a producer without a batch
				}
				w.enlist(p, at)
			}
		}
	case *kmsg.AddOffsetsToTxnRequest:
		p.enlistGroup(w.short(req.Group))
	case *kmsg.TxnOffsetCommitRequest:
		p.enlistGroup(w.short(req.Group))
	case *kmsg.EndTxnRequest:
		p.open, p.mayBeOpen = false, false
		p.wasDoubtful, p.doubtful = p.doubtful, false
		p.earlier = map[place]int{}
		for at, sent := range p.batches {
			p.earlier[at] = len(sent)
		}
		if resp := response.(*kmsg.EndTxnResponse); resp.Version >= newProtocol[kmsg.EndTxn] && resp.ProducerID >= 0 {
			w.grant(p, resp.ProducerID, resp.ProducerEpoch)
			p.expired = false
		}
	}
}

// mayFollowEnlisting reports whether a server may give a refusal after it has added the request's
// partition to the transaction.
func mayFollowEnlisting(refusal code) bool { return !passing.has(refusal) && !unverified.has(refusal) }

func (w *world) grant(p *producer, id int64, epoch int16) {
	if p.started && p.id != id {
		w.retire(p)
	}
	if !p.started || p.id != id {
		p.oldEpochs, p.batches = nil, map[place][]int32{}
	} else if p.epoch != epoch {
		p.oldEpochs, p.batches = append(p.oldEpochs, int64(p.epoch)), map[place][]int32{}
	}
	if len(p.batches) == 0 {
		p.earlier = map[place]int{}
	}
	p.started, p.id, p.epoch = true, id, epoch
	i := slices.IndexFunc(w.granted, func(g grant) bool { return g.id == id })
	if i < 0 && id >= 0 {
		i, w.granted = len(w.granted), append(w.granted, grant{id: id})
	}
	if i >= 0 && int64(epoch) > slices.Max(append([]int64{-1}, w.granted[i].epochs...)) {
		w.granted[i].epochs = append(w.granted[i].epochs, int64(epoch))
	}
}

func (p *producer) begin() {
	p.expired = false
	if !p.open {
		p.open, p.begun, p.resumed, p.partitions, p.groups = true, true, false, nil, nil
	}
}

func (w *world) enlist(p *producer, at place) {
	p.begin()
	if !slices.Contains(p.partitions, at) {
		w.marked[at]++
		p.partitions = append(p.partitions, at)
	}
}

func (p *producer) enlistGroup(name string) {
	p.begin()
	if !slices.Contains(p.groups, name) {
		p.groups = append(p.groups, name)
	}
}

func (w *world) learnWrites(p *producer, req *kmsg.ProduceRequest, resp *kmsg.ProduceResponse) {
	written := map[place]int64{}
	enlists := req.TransactionID != nil && req.Version >= newProtocol[kmsg.Produce]
	for _, t := range resp.Topics {
		for _, r := range t.Partitions {
			if r.ErrorCode == 0 {
				written[place{w.topicWith(t.Topic, t.TopicID), r.Partition}] = r.BaseOffset
			} else if enlists && mayFollowEnlisting(code(r.ErrorCode)) {
				p.mayBeOpen = true
			}
		}
	}
	for _, t := range req.Topics {
		for _, r := range t.Partitions {
			at := place{w.short(t.Topic), r.Partition}
			base, accepted := written[at]
			var b kmsg.RecordBatch
			if !accepted && enlists {
				w.doubtful[at], p.doubtful = true, true
			}
			if !accepted || b.ReadFrom(r.Records) != nil {
				continue
			}
			w.partition(at).end = max(w.partition(at).end, base+int64(b.NumRecords))
			w.partition(at).noteWrite(p, base+int64(b.NumRecords))
			if next := b.FirstSequence + b.NumRecords; p.started && b.ProducerEpoch == p.epoch && next > p.next(at) {
				p.batches[at] = append(p.batches[at], next)
			}
			if b.Attributes&transactionalBit != 0 {
				w.enlist(p, at)
			}
		}
	}
}

func (p *partition) noteWrite(by *producer, end int64) {
	if p.written == nil {
		p.written = map[*producer]int64{}
	}
	p.written[by] = max(p.written[by], end)
}

// retire leaves what a producer has written to its old id. Partitions keep each id's state apart,
// and may forget the old one while they have records of the new one.
func (w *world) retire(p *producer) {
	old := &producer{started: true}
	for _, t := range w.topics {
		for _, at := range t.partitions {
			if end, wrote := at.written[p]; wrote {
				at.written[old] = end
				delete(at.written, p)
			}
		}
	}
}
