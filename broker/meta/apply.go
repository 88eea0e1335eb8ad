package meta

import (
	"cmp"
	"slices"

	"soak/broker/bugs"
	"soak/history"
)

// Refusal says why a committed command changed nothing. The empty value: it was applied.
type Refusal string

const (
	TopicExists      Refusal = "topic already exists"
	UnknownTopic     Refusal = history.RefusedUnknownTopic
	StaleEpoch       Refusal = "partition epoch is not the expected one"
	StaleLeaderEpoch Refusal = "leader epoch is not the partition's"
	StaleBoot        Refusal = "boot id is older than the registered one"
	StaleCount       Refusal = "the topic has another number of partitions than expected"
	InvalidCommand   Refusal = "the command contradicts itself"
)

// Result is what an applied command did.
type Result struct {
	Refused Refusal
	Changes []history.PartitionChange
	Touched []Place // partitions that changed
	// Deleted is the topic that a DeleteTopic removed.
	Deleted *Topic
	// ProducerID is what a NewProducerID took.
	ProducerID int64
	Chain      uint64

	BugReached bool // a planted bug has changed what this command did
	Bug        bugs.Bug
}

// Apply applies the committed command at a raft index, once and in log order.
func (s *State) Apply(index uint64, c *Command) Result {
	s.Index = index
	var r Result
	c.Do.apply(s, &r)
	r.Changes = slices.Grow(r.Changes, len(r.Touched))
	for _, t := range r.Touched {
		p := t.Topic.Partitions[t.Partition]
		r.Changes = append(r.Changes, history.PartitionChange{
			Topic: t.Topic.Name, Partition: t.Partition, Leader: p.Leader, LeaderEpoch: p.LeaderEpoch, PartitionEpoch: p.PartitionEpoch,
			ISR: slices.Clone(p.ISR), Replicas: slices.Clone(p.Replicas),
		})
	}
	s.chain(c, &r)
	r.Chain = s.Chain
	return r
}

func (c *Register) apply(s *State, r *Result) {
	old := s.Broker(c.Broker.ID)
	if old != nil && old.Boot > c.Broker.Boot {
		r.Refused = StaleBoot
		return
	}
	b := c.Broker
	newBoot := old != nil && old.Boot != b.Boot
	unclean := c.unclean(old)
	if old != nil {
		*old = b
	} else {
		i, _ := s.findBroker(b.ID)
		s.Brokers = slices.Insert(s.Brokers, i, &b)
	}
	if !newBoot {
		return
	}
	for at, p := range s.Partitions() {
		if unclean && slices.Contains(p.Replicas, b.ID) {
			// The new epoch also voids what is under way: a change of the ISR that was made for the
			// boot that is over may hold this broker.
			at.Topic.distrust(at.Partition, b.ID)
			p.PartitionEpoch++
			r.Touched = append(r.Touched, at)
		}
		if p.Leader != b.ID {
			continue
		}
		// A broker never leads in an epoch that it was given in an earlier boot.
		if !slices.Contains(p.ISR, b.ID) {
			p.Leader = NoLeader
		}
		for _, m := range p.Replicas {
			if m != b.ID && slices.Contains(p.ISR, m) && slices.Contains(c.Live, m) {
				p.Leader = m
				break
			}
		}
		p.LeaderEpoch++
		if !unclean {
			p.PartitionEpoch++
			r.Touched = append(r.Touched, at)
		}
	}
}

// unclean reports whether the broker may have lost records since it was registered as old.
func (c *Register) unclean(old *Broker) bool {
	return old != nil && old.Boot < c.Broker.Boot && old.Boot <= c.Unclean
}

func (c *CreateTopic) apply(s *State, r *Result) {
	i, exists := s.find(c.Name)
	if exists {
		r.Refused = TopicExists
		return
	}
	if s.byID[c.ID] != nil || len(c.Partitions) == 0 {
		r.Refused = InvalidCommand
		return
	}
	t := &Topic{Name: c.Name, ID: c.ID, Configs: slices.Clone(c.Configs)}
	for _, p := range c.Partitions {
		if !p.valid() {
			r.Refused = InvalidCommand
			return
		}
		if s.Bugs.Has(bugs.ApplyUsesLocalState) {
			r.BugReached, r.Bug = true, bugs.ApplyUsesLocalState
			k := int(s.Self) % len(p.Replicas)
			p.Replicas = slices.Concat(p.Replicas[k:], p.Replicas[:k])
		}
		t.Partitions = append(t.Partitions, &Partition{Replicas: p.Replicas, ISR: p.ISR, Leader: p.Leader})
	}
	s.Topics = slices.Insert(s.Topics, i, t)
	s.byID[t.ID] = t
	for p := range t.Partitions {
		r.Touched = append(r.Touched, Place{t, int32(p)})
	}
}

func (p *NewPartition) valid() bool {
	return len(p.Replicas) > 0 && len(p.ISR) > 0 && (p.Leader == NoLeader || slices.Contains(p.ISR, p.Leader))
}

func (c *AddPartitions) apply(s *State, r *Result) {
	t := s.byID[c.Topic]
	switch {
	case t == nil:
		r.Refused = UnknownTopic
		return
	case len(t.Partitions) != int(c.From):
		r.Refused = StaleCount
		return
	case len(c.Partitions) == 0 || slices.ContainsFunc(c.Partitions, func(p NewPartition) bool { return !p.valid() }):
		r.Refused = InvalidCommand
		return
	}
	for _, p := range c.Partitions {
		r.Touched = append(r.Touched, Place{t, int32(len(t.Partitions))})
		t.Partitions = append(t.Partitions, &Partition{Replicas: p.Replicas, ISR: p.ISR, Leader: p.Leader})
	}
}

func (c *DeleteTopic) apply(s *State, r *Result) {
	i, ok := s.find(c.Name)
	if !ok || c.ID != (TopicID{}) && s.Topics[i].ID != c.ID {
		r.Refused = UnknownTopic
		return
	}
	t := s.Topics[i]
	s.Topics = slices.Delete(s.Topics, i, i+1)
	delete(s.byID, t.ID)
	r.Deleted = t
	for p := range t.Partitions {
		r.Changes = append(r.Changes, history.PartitionChange{Topic: t.Name, Partition: int32(p), Leader: NoLeader, Gone: true})
	}
}

func (c *AlterConfigs) apply(s *State, r *Result) {
	t := s.Topic(c.Name)
	if t == nil {
		r.Refused = UnknownTopic
		return
	}
	for _, k := range c.Remove {
		t.Configs = slices.DeleteFunc(t.Configs, func(x Config) bool { return x.Key == k })
	}
	for _, kv := range c.Set {
		i, ok := slices.BinarySearchFunc(t.Configs, kv.Key, func(x Config, k string) int { return cmp.Compare(x.Key, k) })
		if ok {
			t.Configs[i].Value = kv.Value
		} else {
			t.Configs = slices.Insert(t.Configs, i, kv)
		}
	}
	for i, p := range t.Partitions {
		t.setISR(int32(i), p.ISR) // with a lower min.insync.replicas, it may take writes again
	}
}

func (c *SetLeader) apply(s *State, r *Result) {
	p := s.Partition(c.PartitionID)
	switch {
	case p == nil:
		r.Refused = UnknownTopic
		return
	case p.PartitionEpoch != c.ExpectedEpoch && s.Bugs.Has(bugs.SetLeaderNoCAS):
		r.BugReached, r.Bug = true, bugs.SetLeaderNoCAS
	case p.PartitionEpoch != c.ExpectedEpoch:
		r.Refused = StaleEpoch
		return
	case !p.fits(c.Leader, c.ISR):
		r.Refused = InvalidCommand
		return
	}
	p.Leader = c.Leader
	s.byID[c.Topic].setISR(c.Partition, c.ISR)
	p.LeaderEpoch++
	p.PartitionEpoch++
	r.Touched = append(r.Touched, Place{s.byID[c.Topic], c.Partition})
}

func (c *ChangeISR) apply(s *State, r *Result) {
	p := s.Partition(c.PartitionID)
	switch {
	case p == nil:
		r.Refused = UnknownTopic
		return
	case p.PartitionEpoch != c.ExpectedEpoch:
		r.Refused = StaleEpoch
		return
	case p.LeaderEpoch != c.LeaderEpoch:
		r.Refused = StaleLeaderEpoch
		return
	case !p.fits(p.Leader, c.ISR):
		r.Refused = InvalidCommand
		return
	}
	s.byID[c.Topic].setISR(c.Partition, c.ISR)
	p.PartitionEpoch++
	r.Touched = append(r.Touched, Place{s.byID[c.Topic], c.Partition})
}

// fits reports whether a partition can have a leader and an ISR.
func (p *Partition) fits(leader int32, isr []int32) bool {
	outside := func(id int32) bool { return !slices.Contains(p.Replicas, id) }
	return len(isr) > 0 && (leader == NoLeader || slices.Contains(isr, leader)) && !slices.ContainsFunc(isr, outside)
}

func (*NewProducerID) apply(s *State, r *Result) {
	r.ProducerID = int64(s.NextProducerID)
	s.NextProducerID++
}
