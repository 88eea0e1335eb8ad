package exchange

import (
	"fmt"
	"slices"

	"soak/history"
	"soak/history/traffic"
)

// call is a request until it ends. Calls are used again: a plain one must cost no allocation.
type call struct {
	traffic.Exchange
	log         *Log
	correlation int32
	lost        bool // see Conn.Lost
	parts       []part
	next        int // the part that is likely to be answered next

	open    bool // the response may have items that were not named
	repeats bool // it asks for all offsets of one group several times, and so gets each several times
	partial bool // and may lack some that were

	minBytes, maxBytes int32 // of a fetch
}

// part is an item with what only the comparison needs.
type part struct {
	traffic.Item
	id       [16]byte
	epoch    int32 // -1: none
	limit    int64 // a fetch's bytes, or the leader epoch whose end is asked for
	answered bool
	state    *partition
	producer *producer
}

// name is how requests and responses refer to an item.
type name struct {
	key, topic string
	id         [16]byte
	partition  int32
}

func ofKey(key string) name                          { return name{key: key, partition: -1} }
func ofTopic(topic string) name                      { return name{topic: topic, partition: -1} }
func ofPartition(topic string, partition int32) name { return name{topic: topic, partition: partition} }

// by names the topic by its id, if the request's version does.
func (n name) by(id [16]byte, byID bool) name {
	if byID {
		n.topic, n.id = "", id
	}
	return n
}

func (n name) of(key string) name {
	n.key = key
	return n
}

func (p *part) is(n name) bool {
	if p.Partition != n.partition || p.Key != n.key {
		return false
	}
	if p.ByID {
		return p.id == n.id
	}
	return p.Topic == n.topic
}

func (p *part) String() string {
	switch {
	case p.Topic == "":
		return fmt.Sprintf("%q", p.Key)
	case p.Partition < 0:
		return p.Topic
	}
	return fmt.Sprintf("%s-%d", p.Topic, p.Partition)
}

// add adds an item. The pointer is valid until the next is added.
func (k *call) add(n name) *part {
	k.parts = append(k.parts, part{id: n.id, epoch: -1})
	p := &k.parts[len(k.parts)-1]
	if p.Key, p.Topic, p.Partition = n.key, n.topic, n.partition; n.topic == "" && n.id != [16]byte{} {
		p.Topic, p.ByID = k.log.nameOf(n.id), true
	}
	return p
}

// follow has the log remember the item's partition.
func (k *call) follow(p *part) {
	p.state = k.log.partitions.of(history.TopicPartition{Topic: p.Topic, Partition: p.Partition})
}

// got takes the code of an item of the response, and returns what was asked of it.
func (k *call) got(n name, code int16) *part {
	for i := len(k.parts) - 1; k.repeats && i >= 0 && k.parts[i].Implied; i-- {
		if p := &k.parts[i]; p.is(n) && p.Code == code {
			return p
		}
	}
	twice := false
	for i := range k.parts {
		at := (k.next + i) % len(k.parts)
		if p := &k.parts[at]; p.is(n) {
			if twice = p.answered; !twice {
				k.next, p.answered, p.Code = at+1, true, code
				return p
			}
		}
	}
	p := k.implied(n, code)
	if twice && !k.repeats {
		k.differs(traffic.WrongItems, p, "has %s twice", p)
	} else if !k.open {
		k.differs(traffic.WrongItems, p, "has %s, which was not asked for", p)
	}
	return p
}

func (k *call) implied(n name, code int16) *part {
	p := k.add(n)
	p.Implied, p.answered, p.Code = true, true, code
	return p
}

// complete notes the items without a response. One that was named twice needs only one.
func (k *call) complete() {
	if k.Code != 0 || k.partial {
		return
	}
	for i := range k.parts {
		p := &k.parts[i]
		if p.answered {
			continue
		}
		// The error of a group stands for its partitions.
		if !slices.ContainsFunc(k.parts, func(o part) bool {
			return o.answered && o.Key == p.Key && (o.Topic == p.Topic && o.Partition == p.Partition || o.Topic == "" && o.Code != 0)
		}) {
			k.differs(traffic.WrongItems, p, "lacks %s", p)
			return
		}
	}
}

// differs notes a mismatch. p is nil if it concerns the whole response.
func (k *call) differs(kind traffic.MismatchKind, p *part, format string, args ...any) {
	k.differsIn("", kind, p, format, args...)
}

// differsIn notes a mismatch for which one field of the response is to blame.
func (k *call) differsIn(field string, kind traffic.MismatchKind, p *part, format string, args ...any) {
	if len(k.Mismatches) == maxMismatches {
		return
	}
	m := traffic.Mismatch{Kind: kind, Partition: -1, What: fmt.Sprintf(format, args...), Field: field}
	if p != nil {
		m.Topic, m.Partition = p.Topic, p.Partition
	}
	k.Mismatches = append(k.Mismatches, m)
}

// item is a part as it is recorded.
func (k *call) item(p *part) traffic.Item {
	it := p.Item
	if p.epoch >= 0 {
		it.LeaderEpoch = new(p.epoch)
	}
	if p.producer != nil {
		p.producer.describe(&it.Batch)
	}
	return it
}
