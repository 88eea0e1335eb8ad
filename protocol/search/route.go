package search

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
)

// part is what one broker gets of a step. Clients split a request by leader or coordinator.
type part struct {
	broker int32
	fields object
}

func (p *play) split(ctx context.Context, s *step, fields object) (parts []part) {
	w := p.world
	up := w.up()
	switch s.kind.route {
	case toAll:
		for _, broker := range up {
			parts = append(parts, part{broker, fields})
		}
	case toController:
		parts = []part{{p.stage.controller(ctx, up), fields}}
	case toLeader:
		parts = p.byLeader(ctx, fields)
	case toGroup:
		one, many := "Group", "Groups"
		if s.kind.needs == shareGroups {
			one, many = "GroupID", "GroupIDs"
		}
		parts = p.byCoordinator(ctx, fields, request.OfGroup, one, many)
	case toTransaction:
		parts = p.byCoordinator(ctx, fields, request.OfTransaction, "TransactionalID", "TransactionalIDs")
	}
	if len(parts) == 0 {
		parts = []part{{up[max(s.at-1, 0)%len(up)], fields}}
	}
	for i := range parts {
		at := slices.Index(up, parts[i].broker)
		if s.elsewhere || at < 0 {
			parts[i].broker = up[(at+1)%len(up)]
		}
	}
	return parts
}

// partFor finds the part of a broker, or begins it with an empty list.
func partFor(parts *[]part, broker int32, fields object, name string) *part {
	i := slices.IndexFunc(*parts, func(p part) bool { return p.broker == broker })
	if i < 0 {
		i, *parts = len(*parts), append(*parts, part{broker, fields.with(name, list{})})
	}
	return &(*parts)[i]
}

func (p *part) add(name string, item any) {
	p.fields = p.fields.with(name, append(p.fields.list(name), item))
}

func (p *play) byLeader(ctx context.Context, fields object) (parts []part) {
	for _, item := range fields.list("Topics") {
		t, _ := item.(object)
		var shares []part
		for _, partition := range t.list("Partitions") {
			n, isNumber := partition.(int64)
			if o, _ := partition.(object); !isNumber {
				n, _ = o.get("Partition").(int64)
			}
			partFor(&shares, p.leader(ctx, place{t.name("Topic"), int32(n)}), t, "Partitions").add("Partitions", partition)
		}
		if len(shares) == 0 {
			shares = []part{{p.world.brokers[0], t}}
		}
		for _, share := range shares {
			partFor(&parts, share.broker, fields, "Topics").add("Topics", share.fields)
		}
	}
	return parts
}

func (p *play) byCoordinator(ctx context.Context, fields object, sort int8, one, many string) (parts []part) {
	if name := fields.name(one); name != "" {
		return []part{{p.coordinator(ctx, sort, name), fields}}
	}
	for _, item := range fields.list(many) {
		s, _ := item.(symbol)
		if o, is := item.(object); is {
			s.name = o.name(one)
		}
		partFor(&parts, p.coordinator(ctx, sort, s.name), fields, many).add(many, item)
	}
	return parts
}

// leader is the first broker for a partition that has none.
func (p *play) leader(ctx context.Context, at place) int32 {
	p.locate(ctx, at.topic)
	if known := p.world.partition(at); known.located {
		return known.leader
	}
	return p.world.brokers[0]
}

// locate asks for the leaders and the id of a topic that exists, if they are not known.
func (p *play) locate(ctx context.Context, name string) {
	w, t := p.world, p.world.topic(name)
	located := func() bool {
		return !slices.ContainsFunc(t.partitions, func(p *partition) bool { return !p.located && !w.offline(p) })
	}
	patience := p.pace.lag
	if t.incomplete { // each request would wait for it anew
		patience = 0
	}
	defer func() { t.incomplete = !located() }()
	for again := p.retries(patience); !located() && again(ctx); {
		req := request.Metadata(w.fullName(name))
		resp, _ := p.stage.ask(ctx, w.up()[p.turn()], req, p.pace.response).(*kmsg.MetadataResponse)
		if resp == nil || len(resp.Topics) != 1 || slices.Contains(t.oldIDs, resp.Topics[0].TopicID) {
			continue
		}
		current := &p.results[len(p.results)-1]
		current.lookups = append(current.lookups, exchange{request: req, response: resp})
		if t.id == [16]byte{} {
			t.id = resp.Topics[0].TopicID
		}
		for _, r := range resp.Topics[0].Partitions {
			if known := w.partition(place{name, r.Partition}); w.isUp(r.Leader) {
				known.located, known.leader = true, r.Leader
				w.describeEpoch(known, r.LeaderEpoch)
			}
		}
	}
}

// turn spreads look-ups over the brokers, so that one that lags holds nothing up.
func (p *play) turn() int {
	p.lookups++
	return p.lookups % len(p.world.up())
}

func (p *play) coordinator(ctx context.Context, sort int8, name string) int32 {
	w := p.world
	broker, known := w.coordinators[name]
	for again := p.retries(p.pace.lag); !known && again(ctx); {
		resp := p.stage.ask(ctx, w.up()[p.turn()], request.FindCoordinator(sort, w.fullName(name)), p.pace.response)
		broker = p.stage.traits.coordinatorIn(resp)
		known = resp != nil && request.Code(resp) == 0 && w.isUp(broker)
	}
	if !known {
		broker = w.brokers[0]
	}
	w.coordinators[name] = broker
	return broker
}
