package judge

import (
	"sync"

	"soak/history/traffic"
)

// fewRecords is up to how many records of a folder are decoded once for all checkers. They take
// about a kilobyte each.
const fewRecords = 30_000

// trafficSource is where the records of package traffic are. A night has millions, so those of a
// large folder stay in its file.
type trafficSource struct {
	mu   sync.Mutex
	dir  string // "": kept has them all
	many bool   // too many to keep
	kept []*traffic.Record
	cut  bool
}

// Traffic keeps a record of a run that has no folder.
func (in Intake) Traffic(r *traffic.Record) {
	in.Shared.traffic.kept = append(in.Shared.traffic.kept, r)
}

// TrafficIn names the run's folder.
func (in Intake) TrafficIn(dir string) { in.Shared.traffic.dir = dir }

// WalkTraffic visits all records in their order, and they must not be changed. whole is false if
// the last ones are missing.
func (s *Shared) WalkTraffic(visit func(*traffic.Record)) (whole bool, err error) {
	return s.traffic.walk(upTo(s.shutdown(), visit))
}

func (t *trafficSource) walk(visit func(*traffic.Record)) (whole bool, err error) {
	t.mu.Lock() // not while visiting: a visitor may walk too
	dir, many, kept, cut := t.dir, t.many, t.kept, t.cut
	t.mu.Unlock()
	if dir == "" {
		for _, r := range kept {
			visit(r)
		}
		return !cut, nil
	}
	kept = nil
	whole, err = traffic.Read(dir, func(r *traffic.Record) {
		if many = many || len(kept) == fewRecords; many {
			kept = nil
		} else {
			kept = append(kept, r)
		}
		visit(r)
	})
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.many = many; !many && err == nil {
		t.dir, t.kept, t.cut = "", kept, !whole
	}
	return whole, err
}
