package judge

import (
	"slices"
	"strings"
	"time"

	"soak/chaos/situation"
	"soak/history"
	"soak/history/kafkabugs"
)

// Traits are the evidence that a run has, what its cluster may do, and its bounds. Only this file
// and needs.go know the kinds of cluster. A new kind adds a method here, and changes no checker.
type Traits struct {
	// Evidence.
	NodeEvents   bool // nodes report their checks, proposals, replicas and stalls
	MetadataLog  bool // Soak read the committed partition states from the server's metadata log
	ClientsOnly  bool // failover is judged by the brokers' responses alone
	NamedLeaders bool // those responses are kept, as ClientsOnly may be known only at the end
	AlwaysRead   bool // consumers ran, even if the run does not state their number
	KnownNeeds   bool // what a node needs for its peers, its partitions and its records is known
	VirtualTime  bool // no scheduler delays anything
	SoaksTimes   bool // events have the time at which Soak saw them, whatever the nodes' clocks say
	SmallQueue   bool // the scenario lets few bytes wait for a node's disk
	startsTimed  bool // Soak started the servers, so a slow start shows a busy machine

	// Who has a hand in the cluster.
	OwnCluster    bool                 // Soak started it on this machine, and nobody else changes it
	NodesUnseen   bool                 // Soak neither measures its nodes, nor sees all that disturbs them
	OtherClients  bool                 // clients whose requests are not recorded may use the run's topics and groups
	KnownServer   bool                 // the reference broker or Apache Kafka: its behaviour is known
	Exact         bool                 // it is one of these, or promises Kafka's error codes and fields
	KnownSettings bool                 // its settings are its defaults, but for those below
	settings      [2]map[string]string // the user's and the scenario's
	reported      map[string]string    // what a broker has said of these settings
	cutsAllPorts  bool                 // no port is left for the nodes to reach each other in a network partition

	// What the cluster may do.
	MayResend              bool // execute a topic operation twice (topics/resent.go)
	AnyFirstSequence       bool // accept any sequence from a producer that it does not know
	MayWarmUp              bool // fail operations at first, and while clients work off a fault's backlog
	MayErrInFaults         bool // answer UNKNOWN_SERVER_ERROR while it is disturbed
	MayReadPastMarks       bool // take a fetch's high watermark before it reads the records
	MayFetchNothing        bool // end a fetch early and empty, at a segment's end or where compaction was
	MaySaveStartLate       bool // forget in a fault that records were deleted
	MaySearchOneSegment    bool // miss a timestamp whose record is removed or uncommitted
	MayCompactLate         bool // leave a log uncompacted for a whole run
	MayRefuseBatches       bool // call a batch invalid for its size, its timestamp or its ended transaction
	MayBufferRecords       bool // lose its own copy of a record when its process ends
	MayLimitReplicas       bool // keep one copy of each partition
	MayDropCommitMetadata  bool // store a committed offset without its metadata
	MayRefuseFollowerReads bool
	SharedStorage          bool     // a record is durable without other nodes
	MayShareStorage        bool     // its release of Soak had no key to say so
	MayLag                 bool     // keep a healthy replica out of the ISR for any time
	DedicatedControllers   bool     // nodes with ids above the brokers' are controllers
	EveryNodeVotes         bool     // the nodes alone are the controllers' quorum
	UncleanTopics          []string // topics with unclean elections
	OneCopy                bool     // any node can take a partition over, although it has no replica of it
	OneAddress             bool     // the clients' one node stands for several
	NodesBehindGateway     bool     // and those have numbers of their own, as Soak started them

	// How it was tested.
	FaultsAwaitSync bool // a fault begins, and counts as healed, only when all replicas are in sync
	JudgesHeldMoves bool // its release of Soak had that rule
	OnlyWatched     bool // Soak was not allowed to inject faults
	loadByFlags     bool // the user sets the load with --rate and --metadata
	Settings        history.SettingDifferences
	Unsafe          []history.UnsafeSetting
	Unexercised     []history.Unexercised
	// Rules say what each rule has made of the user's files, and Assumed how those were read.
	Rules   history.RuleOutcomes
	Assumed []string

	Bounds bounds
	// MemoryGrowth is how many bytes a node may grow by in the workload rounds. 0: any number.
	MemoryGrowth int64
	// BoundsResident says that this bounds a profile's resident size, as it logs no heap.
	BoundsResident bool
}

// bounds are the longest allowed times.
type bounds struct {
	Failover time.Duration // from the effect of a fault to another leader
	Shrink   time.Duration // after that, until the ISR is rid of the faulty replica
	Answer   time.Duration // from the commit that frees a waiting write to its answer
	fullISR  time.Duration // from the end of a fault to the full ISR
	Register time.Duration // the part of it for which a dead node's old session may keep it out
	quiet    time.Duration // from the end of a fault to quiet time
	Lag      time.Duration // for which a follower that kept its session may hold up writes
	Expiry   time.Duration // until an expired segment is deleted; 0: unknown
	BadDisk  time.Duration // for which a leader with a bad disk may acknowledge nothing; 0: any time
	CatchUp  time.Duration // that the profile gives a replica which is back
	Client   time.Duration // what clients may lose beside ClientSlack, as their timeouts are longer
}

// mayRefuseLoad: limits and policies can keep a whole workload from working. It is no field of
// Traits, as it is asked for each operation.
func mayRefuseLoad(run *history.Run) bool { return run.Outside() && run.App == nil }

// Traits are derived at each call, because the run's description is complete only at its end.
func (s *Shared) Traits() Traits { return TraitsOf(s.Run) }

func TraitsOf(run *history.Run) Traits {
	t := Traits{NodeEvents: true, KnownNeeds: !run.Outside(), MayRefuseFollowerReads: true, EveryNodeVotes: !run.Outside(), Bounds: referenceBounds(run)}
	if run.Outside() {
		t.NodeEvents, t.AnyFirstSequence, t.MayWarmUp, t.MayErrInFaults = false, true, true, true
		t.MayReadPastMarks, t.MayFetchNothing, t.MaySaveStartLate, t.MaySearchOneSegment = true, true, true, true
		t.MayCompactLate, t.MayRefuseBatches, t.MayLimitReplicas = true, true, true
	}
	if t.KnownNeeds {
		t.MemoryGrowth = 64 << 20 // as in the profile black-box
	}
	t.OneAddress = run.Server != nil && run.Server.Gateway || slices.Contains(run.NotOffered, situation.GatewayView)
	t.NodesBehindGateway = t.OneAddress && run.Server != nil
	t.VirtualTime = run.Driver == "sim" && !run.Outside() // a black box is judged like a real server
	t.SoaksTimes = run.Driver != "sim" && run.Server != nil
	session := time.Duration(run.SessionTimeout)
	if run.Attached != nil {
		t.ofAttached(run.Attached, session)
	}
	if run.Server != nil {
		t.ofProfile(run.Server, session)
		t.JudgesHeldMoves = run.Server.HeldMoves
	}
	t.OtherClients, t.OwnCluster, t.KnownServer = run.Steered, !run.Steered && run.Attached == nil, t.NodeEvents || t.MetadataLog
	withoutTheKey := slices.Contains([]string{"0.2.0", "0.3.0", "0.4.0"}, run.Version)
	t.MayShareStorage = withoutTheKey && run.Server != nil && run.Server.SharedStorage == nil && !t.KnownServer
	t.KnownSettings, t.Exact = t.KnownServer && t.OwnCluster, t.KnownServer || run.Server != nil && run.Server.Exact
	// The proxies of processes take a node for a client if it uses another's client port.
	t.cutsAllPorts = run.Attached == nil && (t.KnownServer || run.Driver != "process")
	t.SmallQueue = run.Contract.SmallQueue
	t.Bounds.quiet = t.Bounds.fullISR
	if t.FaultsAwaitSync && !t.OnlyWatched && !t.OneAddress {
		t.Bounds.quiet = 2 * time.Second // the ISRs are full already
	}
	return t
}

// referenceBounds are those of the reference broker. Until the ISR is full, a session may expire
// late, a replica may lag as long as allowed, the controller acts once an interval, and the replica
// has to catch up.
func referenceBounds(run *history.Run) bounds {
	session, loss := time.Duration(run.SessionTimeout), lossSlack(run)
	lag := max(session, time.Second)
	return bounds{
		Failover: max(session, RaftElections) + failoverSlack + loss,
		Shrink:   lag,
		Answer:   answerSlack + loss,
		fullISR:  session + lag + time.Duration(run.ElectionInterval) + isrSlack + loss,
	}
}

// lossSlack is the cost of a network that always loses messages: one lost request between nodes, or
// two in a row if the loss is high.
func lossSlack(run *history.Run) time.Duration {
	switch ppm := run.Contract.LossPPM; {
	case ppm == 0:
		return 0
	case ppm < seldomLost:
		return requestLost
	}
	return 2 * requestLost
}

func (t *Traits) ofAttached(a *history.Attached, session time.Duration) {
	t.AlwaysRead, t.FaultsAwaitSync, t.loadByFlags = true, true, true
	t.MayResend = a.Software != "Redpanda" // any other server may be Kafka
	t.OnlyWatched = a.BrokenBy == ""
	t.NodesUnseen = true
	t.Bounds.Failover = session + attachedSlack
}

func (t *Traits) ofProfile(s *history.Server, session time.Duration) {
	t.startsTimed, t.DedicatedControllers, t.NamedLeaders = true, true, true
	t.UncleanTopics, t.Settings, t.Unsafe, t.Unexercised = s.Unclean, s.Differences, s.Unsafe, s.Unexercised
	t.Rules, t.Assumed = s.Rules, s.Assumed
	t.settings, t.SharedStorage = [2]map[string]string{s.Settings, s.Tuned}, s.SharesStorage()
	t.reported, t.MayLag, t.MemoryGrowth = s.Effective, s.InSync == 0, s.MemoryGrowth
	t.MayDropCommitMetadata = s.NoCommitMetadata
	t.MayBufferRecords = !s.MetadataLog && !s.Synced
	t.BoundsResident = s.MemoryGrowth > 0 && !slices.Contains(s.Logged, "heap")
	t.MayResend = t.MayResend || s.MetadataLog || strings.EqualFold(s.Software, "Kafka")
	if s.MetadataLog { // only Apache Kafka has one, and its behaviour is known
		t.MetadataLog, t.MayErrInFaults, t.MayRefuseFollowerReads = true, false, false
	}
	t.Bounds = bounds{
		Failover: session + time.Duration(s.Failover), // a death shows when the session expires
		Shrink:   0,                                   // fencing a broker removes it from all ISRs
		fullISR:  session + time.Duration(s.InSync),   // it registers once its old session expired
		Answer:   answerSlack + 500*time.Millisecond,  // a broker fetches the metadata log that often
		Register: session,
		Lag:      time.Duration(s.ReplicaLag) * 3 / 2, // Kafka checks twice in each lag time
		Expiry:   time.Duration(s.Retention),
		BadDisk:  time.Duration(s.BadDisk),
		CatchUp:  time.Duration(s.InSync),
		Client:   time.Duration(s.Slowness()),
	}
	if s.SeenByClients() {
		t.ClientsOnly, t.OneCopy = true, s.OneCopy()
		t.Bounds.fullISR = max(t.Bounds.fullISR, t.Bounds.Failover)
	}
}

// KafkasISR reports whether the ISR has Kafka's meaning. A server that commits by a majority has no
// time for which a follower may hold up writes.
func (t Traits) KafkasISR() bool { return t.KnownServer || t.Exact && t.Bounds.Lag > 0 }

// SituationBounds are the bounds by which the run loop brought situations about.
func SituationBounds(run *history.Run) situation.Bounds {
	return situation.BoundsOf(time.Duration(run.SessionTimeout), time.Duration(run.ElectionInterval), run.Server)
}

// knownBugs are those that the run's server has in its release.
func knownBugs(run *history.Run) []kafkabugs.Bug { return kafkabugs.Of(run.Server) }

// formerBugs are those that the run's server has only before its upgrade.
func formerBugs(run *history.Run) []kafkabugs.Bug { return kafkabugs.LeftBehind(run.Server) }

// Software names the server, unless it is the reference broker.
func Software(run *history.Run) (name string, named bool) {
	switch {
	case run.Attached != nil:
		return run.Attached.Software, true
	case run.Server != nil:
		return strings.Replace(run.Server.Words(), " (n0)", "", 1), true // verdicts name a gateway
	}
	return "", false
}
