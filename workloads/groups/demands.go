package groups

import "soak/workloads/workload"

// Demands implements workload.Demanding. A member has a connection each for metadata, its group
// and its fetches, and each group has an observer.
func (s *settings) Demands() workload.Demands {
	const stamp = 128 // a member id and a number
	d := workload.Demands{Connections: len(s.chosen()) * (3*s.Members + 1), GroupSize: s.Members, CommitBytes: stamp}
	if s.ChangeEvery > 0 {
		d.GroupSize++ // a crashed member is listed until its session ends
	}
	return d
}
