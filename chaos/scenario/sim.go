package scenario

import (
	"time"

	"soak/internal/input/yamlfile"
)

// Sim describes the machine and the network of a simulated run. The zero value means DefaultSim.
// Real drivers ignore it, so that a schedule found in the simulator runs on them unchanged.
//
// Shares are parts per million.
type Sim struct {
	LatencyMin, LatencyMax time.Duration // of a message
	SpikePPM               int64         // share of 20 ms windows in which a link is slow
	SpikeMax               time.Duration
	DropPPM                int64 // of messages between nodes
	DuplicatePPM           int64
	ReorderPPM             int64
	ResetPPM               int64 // of clients' requests: the connection is reset instead of an answer

	TurnMin, TurnMax time.Duration // processor time of one turn of a node
	StartTime        time.Duration // from the start of a node to its first turn
	SlowNode         int32         // a node whose turns and disk take SlowFactor times as long; 0: none
	SlowFactor       int64

	SyncMin, SyncMax time.Duration // of one fsync
	WritePerKiB      time.Duration
	SegmentBytes     int64 // of a log's segment, 0: the broker's default
	SnapshotEntries  int64 // a node stores its metadata as a snapshot after so many raft entries, 0: the broker's default

	ClockPPM  int64         // clocks run fast or slow by up to this
	ClockSkew time.Duration // and are displaced by up to this

	Readers   int    // consumers, where Workloads.Consume is not set
	Wire      bool   // requests, answers and peer messages go through the real encoding and decoding
	PowerSeed uint64 // chooses which unsynced data survives a power loss; 0: the run's seed does

	CrashSites bool // a disk-crash waits for a call that creates, renames, removes or truncates a file
	Forgotten  bool // the load's coordinators get requests of a client that they do not know
	Patient    bool // faults wait for their targets, and the load up to 80 s for its minimums

	InFlight     int           // requests of a producer at a node; 0: five, which is also the most of an idempotent one
	AdminTimeout time.Duration // of the first metadata client; 0: that of the others

	// CoordinatorTimeout is that of requests to coordinators in groups and transactions; 0: 3 s.
	CoordinatorTimeout time.Duration
}

// Bounds of the sim section: wide enough for any machine, narrow enough to catch a slip.
const (
	maxSimTime    = 10 * time.Second
	maxSimShare   = 500_000
	maxSimFlights = 64
	minSimSegment = 4 << 10
	maxSimClock   = 50_000 // ppm: 5 %, far beyond any quartz
)

func (m *Sim) fields(o *yamlfile.Object, nodes int) {
	length := func(name string, d *time.Duration, otherwise time.Duration) {
		o.Duration(name, d, otherwise, 0, maxSimTime)
	}
	share := func(name string, ppm *int64) { yamlfile.Number(o, name, ppm, 0, 0, maxSimShare) }
	o.Whole = true
	length("latency_min", &m.LatencyMin, DefaultSim.LatencyMin)
	length("latency_max", &m.LatencyMax, DefaultSim.LatencyMax)
	share("spike_ppm", &m.SpikePPM)
	length("spike_max", &m.SpikeMax, 0)
	share("drop_ppm", &m.DropPPM)
	share("duplicate_ppm", &m.DuplicatePPM)
	share("reorder_ppm", &m.ReorderPPM)
	share("reset_ppm", &m.ResetPPM)
	length("turn_min", &m.TurnMin, DefaultSim.TurnMin)
	length("turn_max", &m.TurnMax, DefaultSim.TurnMax)
	length("start_time", &m.StartTime, DefaultSim.StartTime)
	yamlfile.Number(o, "slow_node", &m.SlowNode, 0, 0, int32(nodes))
	yamlfile.Number(o, "slow_factor", &m.SlowFactor, 1, 1, 1000)
	length("sync_min", &m.SyncMin, DefaultSim.SyncMin)
	length("sync_max", &m.SyncMax, DefaultSim.SyncMax)
	length("write_per_kib", &m.WritePerKiB, DefaultSim.WritePerKiB)
	o.Whole = false
	yamlfile.Number(o, "segment_bytes", &m.SegmentBytes, 0, minSimSegment, 1<<30)
	yamlfile.Number(o, "snapshot_entries", &m.SnapshotEntries, 0, 1, 1<<30)
	o.Whole = true
	yamlfile.Number(o, "clock_ppm", &m.ClockPPM, 0, 0, maxSimClock)
	length("clock_skew", &m.ClockSkew, 0)
	yamlfile.Number(o, "readers", &m.Readers, DefaultSim.Readers, 0, maxReaders)
	o.Flag("wire", &m.Wire)
	yamlfile.Value(o, "power_seed", &m.PowerSeed, 0, yamlfile.Seed)
	o.Whole = false
	o.Flag("crash_sites", &m.CrashSites)
	o.Flag("forgotten", &m.Forgotten)
	o.Flag("patient", &m.Patient)
	yamlfile.Number(o, "in_flight", &m.InFlight, 0, 1, maxSimFlights)
	length("admin_timeout", &m.AdminTimeout, 0)
	length("coordinator_timeout", &m.CoordinatorTimeout, 0)
	for _, p := range []struct {
		name      string
		low, high time.Duration
	}{{"latency", m.LatencyMin, m.LatencyMax}, {"turn", m.TurnMin, m.TurnMax}, {"sync", m.SyncMin, m.SyncMax}} {
		if p.low > p.high || p.high == 0 {
			o.Fail(p.name+"_max", "", "%s_max: %s is not above %s_min (%s)", p.name, p.high, p.name, p.low)
		}
	}
}

// DefaultSim is a machine without disturbances: loopback latencies, and a disk like those that the
// real drivers were measured on.
var DefaultSim = Sim{
	LatencyMin: 60 * time.Microsecond, LatencyMax: 400 * time.Microsecond,
	TurnMin: 15 * time.Microsecond, TurnMax: 60 * time.Microsecond, StartTime: 40 * time.Millisecond, SlowFactor: 1,
	SyncMin: 200 * time.Microsecond, SyncMax: 900 * time.Microsecond, WritePerKiB: 1500 * time.Nanosecond, Readers: 2,
}

// Machine is the simulated machine of the scenario: its own Sim or DefaultSim, with as many
// consumers as the workloads ask for.
func (s *Scenario) Machine() Sim {
	m := s.Sim
	if m == (Sim{}) {
		m = DefaultSim
	}
	if n := s.Workloads.Consume.Readers; n > 0 {
		m.Readers = n
	}
	return m
}
