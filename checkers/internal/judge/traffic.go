package judge

import "soak/history/traffic"

// trafficSource is where the records of package traffic are. A night has millions, so those of a
// folder stay in its file.
type trafficSource struct {
	dir  string
	kept []*traffic.Record
}

// Traffic keeps a record of a run that has no folder.
func (in Intake) Traffic(r *traffic.Record) {
	in.Shared.traffic.kept = append(in.Shared.traffic.kept, r)
}

// TrafficIn names the run's folder.
func (in Intake) TrafficIn(dir string) { in.Shared.traffic.dir = dir }

// WalkTraffic visits all records in their order. whole is false if the last ones are missing.
func (s *Shared) WalkTraffic(visit func(*traffic.Record)) (whole bool, err error) {
	visit = upTo(s.shutdown(), visit)
	if s.traffic.dir != "" {
		return traffic.Read(s.traffic.dir, visit)
	}
	for _, r := range s.traffic.kept {
		visit(r)
	}
	return true, nil
}
