package group

import (
	"encoding/binary"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/bugs"
)

// place names a partition. Places sort by topic, then by partition.
type place string

func placeOf(topic string, partition int32) place {
	return place(binary.BigEndian.AppendUint32(append([]byte(topic), 0), uint32(partition)))
}

// offset is one commit of one partition.
type offset struct {
	group     string
	topic     string
	partition int32
	producer  *producer // whose open transaction it is in; nil once it is committed

	topicID     [16]byte
	offset      int64
	leaderEpoch int32
	metadata    string
	at          int64 // when it was sent
	retention   int64 // in ms, if the client has asked for one; else negative
	order       int64 // of two commits, the one that was appended later counts
	rewound     bool  // an injected bug has put the previous commit's offset here
}

func (o *offset) place() place { return placeOf(o.topic, o.partition) }

// live reports whether the offset's topic is still the one that has its name.
func (c *Coordinator) live(o *offset) bool {
	id, exists := c.topics(o.topic, o.partition)
	return exists && id == o.topicID
}

// keep adds an offset to the state, instead of the one with its key. It does not write it.
func (c *Coordinator) keep(g *group, o *offset) {
	c.touchOffsets(g)
	if old := g.replacedBy(o); old != nil {
		c.forget(old)
	}
	at, size := o.place(), o.size()
	if p := o.producer; p != nil {
		g.pending[at] = append(g.pending[at], o)
		p.pending[string(o.key())] = o
		p.bytes += size
	} else {
		g.offsets[at] = o
	}
	g.offsetBytes += size
	c.offsetBytes += size
}

// replacedBy is the offset that has the key of o, or nil.
func (g *group) replacedBy(o *offset) *offset {
	if o.producer != nil {
		return o.producer.pending[string(o.key())]
	}
	return g.offsets[o.place()]
}

// forget undoes keep.
func (c *Coordinator) forget(o *offset) {
	g, at, size := c.groups[o.group], o.place(), o.size()
	c.touchOffsets(g)
	if p := o.producer; p != nil {
		if g.pending[at] = slices.DeleteFunc(g.pending[at], func(other *offset) bool { return other == o }); len(g.pending[at]) == 0 {
			delete(g.pending, at)
		}
		delete(p.pending, string(o.key()))
		p.bytes -= size
	} else {
		delete(g.offsets, at)
	}
	g.offsetBytes -= size
	c.offsetBytes -= size
}

// drop deletes an offset.
func (c *Coordinator) drop(o *offset) {
	c.forget(o)
	c.erase(o.key())
}

// commit is what OffsetCommit and TxnOffsetCommit have in common.
type commit struct {
	group, member string
	instance      *string
	generation    int32
	producer      *producer // of a transaction
	noGroup       int16     // the code for a member of a group that does not exist
	offsets       []*offset
}

// Commit answers an OffsetCommit.
func (c *Coordinator) Commit(req *kmsg.OffsetCommitRequest, done func(*kmsg.OffsetCommitResponse)) {
	if turnedAway(c, req, len(req.Group) <= maxName, done) { // Kafka takes the empty id here
		return
	}
	defer c.finish()
	q := commit{group: req.Group, member: req.MemberID, instance: req.InstanceID, generation: req.Generation, noGroup: errIllegalGeneration}
	if req.Version >= 9 {
		q.noGroup = errGroupNotFound
	}
	retention := int64(-1)
	if req.Version <= 4 {
		retention = req.RetentionTimeMillis
	}
	for _, t := range req.Topics {
		for _, p := range t.Partitions {
			metadata := orEmpty(p.Metadata)
			if metadata != "" && c.bug(bugs.CommitMetadataDropped) {
				metadata = ""
			}
			q.offsets = append(q.offsets, &offset{
				topic: t.Topic, partition: p.Partition, offset: p.Offset, leaderEpoch: p.LeaderEpoch, metadata: metadata, retention: retention,
			})
		}
	}
	resp := commitAnswer(req, c.commit(q))
	wrote := len(c.entries) > 0
	c.answer(func(replicated bool) {
		if !replicated && !(wrote && c.bug(bugs.CommitAckedUnreplicated)) {
			resp = commitAnswer(req, func() int16 { return errNotAvailable })
		}
		done(resp)
	})
}

func orEmpty(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}

// commit stores what it may of q. Each call of next gives the code of one offset.
func (c *Coordinator) commit(q commit) (next func() int16) {
	refusal := c.mayCommit(q)
	codes := make([]int16, len(q.offsets))
	var taken []*offset
	for i, o := range q.offsets {
		var exists bool
		o.group, o.producer, o.at = q.group, q.producer, c.host.Now()
		switch o.topicID, exists = c.topics(o.topic, o.partition); {
		case !exists:
			codes[i] = errUnknownTopicOrPartition
		case refusal != errNone:
			codes[i] = refusal
		case len(o.metadata) > maxOffsetMetadata:
			codes[i] = errOffsetMetadataTooLarge
		default:
			taken = append(taken, o)
		}
	}
	ofTaken := errNone
	if len(taken) > 0 && !c.store(q, taken) {
		ofTaken = errInvalidCommitSize
	}
	return func() int16 {
		code := codes[0]
		if codes = codes[1:]; code == errNone {
			return ofTaken
		}
		return code
	}
}

// mayCommit fences those who are no members of the current generation. A member's commit counts as
// a heartbeat.
func (c *Coordinator) mayCommit(q commit) int16 {
	g := c.groups[q.group]
	switch {
	case q.generation < 0 && (g == nil || g.state == empty): // the group only stores offsets
		return errNone
	case g == nil:
		return q.noGroup
	case q.generation < 0 && q.member == "" && q.instance == nil && q.producer != nil:
		return errNone // before version 3 a transaction cannot name a member
	}
	m, code := g.current(q.member, q.instance, q.generation)
	switch {
	case code == errUnknownMember && q.producer == nil && c.bug(bugs.UnknownMemberCommits):
		return errNone
	case code != errNone || q.producer != nil:
		return code
	case g.state == completing:
		return errRebalanceInProgress
	}
	m.heard = c.host.Now()
	c.heardFrom(g, m)
	return errNone
}

// store keeps and writes all offsets, or none if that would pass a limit.
func (c *Coordinator) store(q commit, offsets []*offset) bool {
	g := c.groups[q.group]
	size, growth := 0, 0
	replaced := map[*offset]bool{} // a request may name a partition twice
	for _, o := range offsets {
		size += o.size()
		growth += o.size()
		if g == nil {
			continue
		}
		if old := g.replacedBy(o); old != nil && !replaced[old] {
			replaced[old] = true
			growth -= old.size()
		}
	}
	switch {
	case c.exceeds(size, maxCommitBytes, "bytes of a request's offsets"),
		c.exceeds(c.offsetBytes+growth, maxOffsetBytes, "bytes of a coordinator's offsets"),
		q.producer != nil && c.exceeds(q.producer.bytes+growth, maxCommitBytes, "bytes of a transaction's offsets"),
		g == nil && c.noMoreGroups(),
		g != nil && c.exceeds(g.offsetBytes+growth, maxGroupOffsetBytes, "bytes of a group's offsets"):
		return false
	case g == nil:
		g = c.create(q.group)
	}
	for _, o := range offsets {
		c.order++
		o.order = c.order
		c.keep(g, o)
		c.write(o.entry())
	}
	return true
}

// Fetch answers one group of an OffsetFetch. Without topics, it lists every committed offset.
func (c *Coordinator) Fetch(q kmsg.OffsetFetchRequestGroup, requireStable bool, done func(kmsg.OffsetFetchResponseGroup)) {
	defer c.finish()
	g := c.groups[q.Group]
	if g == nil {
		g = &group{}
	}
	topics := q.Topics
	if topics == nil {
		topics = c.committedTopics(g)
	}
	resp := kmsg.OffsetFetchResponseGroup{Group: q.Group}
	seen := map[place]bool{} // else four bytes could ask for 4 KiB, again and again
	for _, t := range topics {
		rt := kmsg.OffsetFetchResponseGroupTopic{Topic: t.Topic}
		for _, partition := range t.Partitions {
			at := placeOf(t.Topic, partition)
			if seen[at] {
				continue
			}
			seen[at] = true
			p := kmsg.OffsetFetchResponseGroupTopicPartition{Partition: partition, Offset: -1, LeaderEpoch: -1, Metadata: new("")}
			if requireStable && slices.ContainsFunc(g.pending[at], c.live) {
				p.ErrorCode = errUnstableOffsetCommit
			} else if o := g.offsets[at]; o != nil && c.live(o) {
				p.Offset, p.LeaderEpoch, p.Metadata = o.offset, o.leaderEpoch, new(o.metadata)
				if c.bug(bugs.ResumeOffByOne) {
					p.Offset++
				}
				if o.rewound {
					c.host.Hit(bugs.StaleCommitLoaded)
				}
			}
			rt.Partitions = append(rt.Partitions, p)
		}
		resp.Topics = append(resp.Topics, rt)
	}
	c.answer(func(replicated bool) {
		if !replicated {
			resp = kmsg.OffsetFetchResponseGroup{Group: q.Group, ErrorCode: errNotAvailable}
		}
		done(resp)
	})
}

func (c *Coordinator) committedTopics(g *group) []kmsg.OffsetFetchRequestGroupTopic {
	var topics []kmsg.OffsetFetchRequestGroupTopic
	for _, o := range inOrder(g.offsets) {
		if !c.live(o) {
			continue
		}
		if len(topics) == 0 || topics[len(topics)-1].Topic != o.topic {
			topics = append(topics, kmsg.OffsetFetchRequestGroupTopic{Topic: o.topic})
		}
		last := &topics[len(topics)-1]
		last.Partitions = append(last.Partitions, o.partition)
	}
	return topics
}
