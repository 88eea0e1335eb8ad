package meta

import "slices"

// Eligible replicas (KIP-966) have left an ISR that then had fewer than min.insync.replicas
// members. Nothing is acknowledged with acks=all from then on, so they still have all that was.
// They take over if the last member comes back without its logs.
//
// No command's result depends on them, and no hash covers them. So nodes of releases that do not
// know them apply the same log alike.

// setISR gives a partition an ISR, and keeps its eligible replicas.
func (t *Topic) setISR(partition int32, isr []int32) {
	p := t.Partitions[partition]
	var eligible []int32
	if len(isr) < t.MinISR(partition) {
		for _, id := range p.Replicas {
			if !slices.Contains(isr, id) && (slices.Contains(p.ISR, id) || slices.Contains(p.Eligible, id)) {
				eligible = append(eligible, id)
			}
		}
	}
	p.ISR, p.Eligible = isr, eligible
}

// distrust takes a broker that may have lost records out of the eligible replicas, and out of the
// ISR unless it is the last member.
func (t *Topic) distrust(partition, broker int32) {
	p := t.Partitions[partition]
	if len(p.ISR) > 1 {
		t.setISR(partition, without(p.ISR, broker))
	}
	p.Eligible = without(p.Eligible, broker)
}

// without makes a new list, as events and commands hold the old one.
func without(ids []int32, id int32) (rest []int32) {
	for _, other := range ids {
		if other != id {
			rest = append(rest, other)
		}
	}
	return rest
}

// Handovers are the changes that must precede the registration of a broker without logs. Where it
// is the last member of an ISR, they put the eligible replicas in its place. pending are the
// changes that the log has after this state, since these may yet leave the broker alone.
func (s *State) Handovers(pending []Change, r *Register) []*SetLeader {
	next := NewState()
	next.code(&codec{buf: s.Snapshot()[1:], reading: true, marks: true})
	next.index()
	for _, change := range pending {
		change.apply(next, &Result{})
	}
	if !r.unclean(next.Broker(r.Broker.ID)) {
		return nil
	}
	var changes []*SetLeader
	for at, p := range next.Partitions() {
		if len(p.Eligible) > 0 && slices.Equal(p.ISR, []int32{r.Broker.ID}) {
			changes = append(changes, &SetLeader{
				At:     At{PartitionID: at.ID(), Name: at.Topic.Name, ExpectedEpoch: p.PartitionEpoch},
				Leader: NoLeader, ISR: slices.Sorted(slices.Values(p.Eligible)),
			})
		}
	}
	return changes
}

// codeMarked codes the replicas for a snapshot: an eligible one has its id negated. That takes no
// byte more.
func (p *Partition) codeMarked(c *codec) {
	ids := slices.Clone(p.Replicas)
	for i, id := range ids {
		if slices.Contains(p.Eligible, id) {
			ids[i], c.marked = -id, true
		}
	}
	if c.ids(&ids); !c.reading {
		return
	}
	for i, id := range ids {
		if id < 0 {
			ids[i], p.Eligible = -id, append(p.Eligible, -id)
		}
	}
	p.Replicas = ids
}
