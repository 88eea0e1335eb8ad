package workload

import "soak/workloads/gen"

// Draw is a workload's part in randomly drawn scenarios (swarm testing).
type Draw struct {
	// OneIn says how many seeds have the workload: one in so many. 0: only those that ask for it.
	OneIn int
	// Settings draws valid settings, from r alone. The load should be light: what matters is where
	// faults meet it. It returns nil if the server cannot have the workload.
	Settings func(r *gen.Rand, s Sketch) Settings
}

// Sketch is what a Draw knows of the scenario.
type Sketch struct {
	Offered []Feature // by the server; the settings must require no other
	Used    []Feature // by the workloads that were drawn before
	Wanted  []Feature // the settings should use these if they can

	Administered bool // the server suits Kind.Administers
	Retention    bool // deletes old records of the first record topic
	Compaction   bool // the workload should compact its own topic, if it can judge that
	// LateMessages says that requests may wait for seconds between nodes.
	LateMessages bool
}
