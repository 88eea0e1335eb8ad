package member

import (
	"slices"
	"time"

	"soak/history"
	"soak/workloads/internal/actor"
	"soak/workloads/workload"
)

// pollWait is how long a poll waits for its fetches. A slower answer is kept for the next poll, so
// that a silent leader does not hold up the other partitions.
const pollWait = 100 * time.Millisecond

// fetchRounds bounds what is read ahead, also of a partition that the member has lost meanwhile.
const fetchRounds = 32

const noPosition = -1

// partition is one tenure of a partition. A fetch that outlasts the tenure fills a forgotten one.
type partition struct {
	history.TopicPartition
	tenure   int64
	position int64 // behind what polls have returned
	asked    bool  // a fetch is under way
	fetched  *actor.Fetched
}

func (m *Member) newPartition(p history.TopicPartition) *partition {
	m.tenures++
	return &partition{TopicPartition: p, tenure: m.tenures, position: noPosition}
}

// Poll rebalances if it must, and fetches from each leader. It returns the partitions whose
// position has moved, and records their records as delivered. It does not wait for records to be
// written, so the caller sleeps between two polls.
func (m *Member) Poll() (moved []actor.Fetched) {
	m.rebalance()
	m.findPositions()
	invoke := m.env.Now()
	m.fetch()
	for _, p := range m.owned {
		if f := p.fetched; f != nil {
			p.position, p.fetched = f.Next, nil
			m.deliver(invoke, p.tenure, f)
			moved = append(moved, *f)
		}
	}
	return moved
}

// Positions are the offsets to commit once the records of all polls are processed.
func (m *Member) Positions() (offsets []history.PartitionOffset) {
	for _, p := range m.owned {
		if p.position != noPosition {
			offsets = append(offsets, history.PartitionOffset{TopicPartition: p.TopicPartition, Offset: p.position})
		}
	}
	return offsets
}

// Rewind goes back to the group's committed offsets, as after an aborted transaction.
func (m *Member) Rewind() {
	for i, p := range m.owned {
		m.owned[i] = m.newPartition(p.TopicPartition)
	}
}

// findPositions makes one attempt. A partition without a committed offset is read from its start.
func (m *Member) findPositions() {
	var lacking []history.TopicPartition
	for _, p := range m.owned {
		if p.position == noPosition {
			lacking = append(lacking, p.TopicPartition)
		}
	}
	if len(lacking) == 0 {
		return
	}
	committed, _ := m.client.Committed(m.config.Group, lacking)
	for _, p := range m.owned {
		if offset, told := committed[p.TopicPartition]; told && p.position == noPosition {
			p.position = max(offset, 0)
		}
	}
}

func (m *Member) fetch() {
	led := map[int32][]*partition{}
	for _, p := range m.owned {
		if p.position != noPosition && !p.asked {
			node := m.client.Leader(p.TopicPartition)
			led[node] = append(led[node], p)
		}
	}
	var started []*actor.Task
	for _, node := range m.env.Nodes {
		if last := m.fetching[node]; len(led[node]) > 0 && (last == nil || last.Done.IsSet()) {
			m.fetching[node] = m.client.Go(func() { m.fetchFrom(node, led[node]) })
			started = append(started, m.fetching[node])
		}
	}
	deadline := m.env.Now() + int64(pollWait)
	for _, t := range started {
		m.env.WaitFor(&t.Done, time.Duration(deadline-m.env.Now()))
	}
}

// fetchFrom goes on while partitions are behind. An answer ends with its segment, so one fetch for
// each poll can be slower than the producers.
func (m *Member) fetchFrom(node int32, partitions []*partition) {
	for round := 1; len(partitions) > 0; round++ {
		from := make([]history.PartitionOffset, len(partitions))
		for i, p := range partitions {
			from[i], p.asked = history.PartitionOffset{TopicPartition: p.TopicPartition, Offset: p.next()}, true
		}
		got := m.client.FetchNearby(node, from, m.config.Level)
		partitions = slices.DeleteFunc(partitions, func(p *partition) bool {
			i := slices.IndexFunc(got, func(f actor.Fetched) bool { return f.TopicPartition == p.TopicPartition })
			if i >= 0 {
				p.buffer(&got[i])
			}
			p.asked = i >= 0 && got[i].More && round < fetchRounds
			return !p.asked
		})
	}
}

// next is the offset to fetch.
func (p *partition) next() int64 {
	if p.fetched != nil {
		return p.fetched.Next
	}
	return p.position
}

func (p *partition) buffer(f *actor.Fetched) {
	switch {
	case f.Next == f.From:
	case p.fetched == nil:
		p.fetched = f
	default:
		p.fetched.Next, p.fetched.Records = f.Next, append(p.fetched.Records, f.Records...)
	}
}

// deliver records each run of consecutive offsets.
func (m *Member) deliver(invoke, tenure int64, f *actor.Fetched) {
	for _, d := range workload.Deliveries(m.config.Group, tenure, f.Records, m.env.RunHash) {
		m.env.Did(m.client.Name(), invoke, d)
	}
}
