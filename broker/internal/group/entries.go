package group

import (
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kbin"

	"soak/broker/internal/journal"
)

// The first byte of a key says what its entry is. Each kind sorts after those that it refers to, so
// Start meets a group before its members. Another layout needs another letter.
const (
	kindGroup    = 'G' // group
	kindMember   = 'M' // group, member
	kindOffset   = 'O' // group, topic, partition
	kindProducer = 'P' // producer id
	kindPending  = 'T' // producer id, group, topic, partition
)

func groupKey(id string) []byte { return kbin.AppendCompactString([]byte{kindGroup}, id) }

func memberKey(group, id string) []byte {
	return kbin.AppendCompactString(kbin.AppendCompactString([]byte{kindMember}, group), id)
}

func producerKey(id int64) []byte { return kbin.AppendInt64([]byte{kindProducer}, id) }

func (g *group) entry() journal.Entry {
	b := kbin.AppendInt8(nil, int8(g.state))
	b = kbin.AppendInt64(b, g.since)
	b = kbin.AppendInt32(b, g.generation)
	b = kbin.AppendCompactString(b, g.protocolType)
	b = kbin.AppendCompactString(b, g.protocol)
	b = kbin.AppendCompactString(b, g.leader)
	return journal.Entry{Key: groupKey(g.id), Value: b}
}

func (c *Coordinator) loadGroup(key, value *kbin.Reader) bool {
	g := c.ensure(key.CompactString())
	g.state, g.since, g.generation = state(value.Int8()), value.Int64(), value.Int32()
	g.protocolType, g.protocol, g.leader = value.CompactString(), value.CompactString(), value.CompactString()
	return empty <= g.state && g.state <= stable
}

func (p *profile) encode() []byte {
	b := kbin.AppendCompactNullableString(nil, p.instance)
	b = kbin.AppendCompactString(b, p.client.ID)
	b = kbin.AppendCompactString(b, p.client.Host)
	b = kbin.AppendInt32(b, p.session)
	b = kbin.AppendInt32(b, p.rebalance)
	b = kbin.AppendInt8(b, int8(len(p.protocols)))
	for _, q := range p.protocols {
		b = kbin.AppendCompactBytes(kbin.AppendCompactString(b, q.name), q.metadata)
	}
	return b
}

// sizeOfMember is the size of a member's entry without an assignment.
func sizeOfMember(group, id string, p *profile) int {
	return len(memberKey(group, id)) + len(p.encode())
}

func (m *member) entry(g *group) journal.Entry {
	return journal.Entry{Key: memberKey(g.id, m.id), Value: kbin.AppendCompactBytes(m.encode(), m.assignment)}
}

func (c *Coordinator) loadMember(key, value *kbin.Reader) bool {
	g := c.groups[key.CompactString()]
	m := &member{id: key.CompactString()}
	m.instance, m.client = value.CompactNullableString(), Client{value.CompactString(), value.CompactString()}
	m.session, m.rebalance = value.Int32(), value.Int32()
	for range value.Int8() {
		m.protocols = append(m.protocols, protocol{value.CompactString(), slices.Clone(value.CompactBytes())})
	}
	m.assignment = slices.Clone(value.CompactBytes())
	if g == nil || g.state == empty {
		return false
	}
	c.add(g, m)
	return true
}

func (o *offset) key() []byte {
	b := []byte{kindOffset}
	if o.producer != nil {
		b = kbin.AppendInt64([]byte{kindPending}, o.producer.id)
	}
	return kbin.AppendInt32(kbin.AppendCompactString(kbin.AppendCompactString(b, o.group), o.topic), o.partition)
}

// size is at least that of the offset's entry, and does not change when its transaction commits.
func (o *offset) size() int {
	const fixed = 72
	return fixed + len(o.group) + len(o.topic) + len(o.metadata)
}

func (o *offset) entry() journal.Entry {
	b := kbin.AppendUuid(make([]byte, 0, o.size()), o.topicID)
	b = kbin.AppendInt64(b, o.offset)
	b = kbin.AppendInt32(b, o.leaderEpoch)
	b = kbin.AppendCompactString(b, o.metadata)
	b = kbin.AppendInt64(b, o.at)
	b = kbin.AppendInt64(b, o.retention)
	b = kbin.AppendInt64(b, o.order)
	return journal.Entry{Key: o.key(), Value: b}
}

func (c *Coordinator) loadOffset(p *producer, key, value *kbin.Reader) bool {
	o := &offset{
		producer: p, group: key.CompactString(), topic: key.CompactString(), partition: key.Int32(),
		topicID: value.Uuid(), offset: value.Int64(), leaderEpoch: value.Int32(), metadata: value.CompactString(),
		at: value.Int64(), retention: value.Int64(), order: value.Int64(),
	}
	g := c.groups[o.group]
	if g == nil {
		return false
	}
	c.keep(g, o)
	c.order = max(c.order, o.order)
	return true
}

func (p *producer) entry() journal.Entry {
	return journal.Entry{Key: producerKey(p.id), Value: kbin.AppendInt64(kbin.AppendInt32(kbin.AppendInt32(nil, p.ended), p.open), p.used)}
}

var errDamaged = errors.New("an entry of the groups' log is damaged, or of a later release")

// load adds one entry to the state.
func (c *Coordinator) load(e journal.Entry) error {
	key, value := &kbin.Reader{Src: e.Key}, &kbin.Reader{Src: e.Value}
	ok := false
	switch key.Int8() {
	case kindGroup:
		ok = c.loadGroup(key, value)
	case kindMember:
		ok = c.loadMember(key, value)
	case kindOffset:
		ok = c.loadOffset(nil, key, value)
	case kindProducer:
		p := c.producer(key.Int64())
		p.ended, p.open, p.used, ok = value.Int32(), value.Int32(), value.Int64(), true
	case kindPending:
		p := c.producers[key.Int64()]
		ok = p != nil && c.loadOffset(p, key, value)
	}
	if !ok || !key.Ok() || !value.Ok() || len(key.Src)+len(value.Src) > 0 {
		return fmt.Errorf("%w: key %.100q", errDamaged, e.Key)
	}
	return nil
}
