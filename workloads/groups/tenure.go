package groups

import (
	"sync"

	"soak/history"
)

// tenures numbers the spans in which one member reads a partition without starting anew.
//
// Libraries rebalance beside the loop that polls them. So a poll that overlaps a new assignment may
// return records of either side. Such records get a tenure of their own.
type tenures struct {
	mu      sync.Mutex
	clock   int64
	current map[history.TopicPartition]int64
	owned   map[history.TopicPartition]int64 // since when
	unsure  int                              // assignments that may take effect at any moment
}

func newTenures() *tenures {
	return &tenures{current: map[history.TopicPartition]int64{}, owned: map[history.TopicPartition]int64{}}
}

// give is called before the library can return a record of the new assignment.
func (t *tenures) give(partitions []history.TopicPartition) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.clock++
	for _, p := range partitions {
		t.current[p], t.owned[p] = t.clock, t.clock
	}
}

// take ends the member's right to commit the partitions.
func (t *tenures) take(partitions []history.TopicPartition) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, p := range partitions {
		delete(t.owned, p)
	}
}

// doubt comes before give if the library goes on returning old records, until resolve.
func (t *tenures) doubt() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.unsure++
}

func (t *tenures) resolve() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.unsure--
	t.clock++
	for p := range t.current {
		t.current[p] = t.clock
	}
}

// mark is taken before a poll.
func (t *tenures) mark() int64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.clock
}

// of is the tenure of what the poll behind mark has returned of a partition.
func (t *tenures) of(p history.TopicPartition, mark int64) int64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.unsure == 0 && t.current[p] <= mark {
		return t.current[p]
	}
	t.clock += 2
	t.current[p] = t.clock
	return t.clock - 1
}

// holds reports whether the member has had the partition ever since that tenure.
func (t *tenures) holds(p history.TopicPartition, tenure int64) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	since, ok := t.owned[p]
	return ok && since <= tenure
}
