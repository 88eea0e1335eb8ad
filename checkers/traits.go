package checkers

import (
	"strings"
	"time"

	"soak/chaos/situation"
	"soak/history"
)

// traits are the evidence that a run has, what its cluster may do, and its bounds. Only this file
// and needs.go know the kinds of cluster. A new kind adds a method here, and changes no checker.
type traits struct {
	// Evidence.
	nodeEvents  bool // nodes report their checks, proposals, replicas and stalls
	metadataLog bool // Soak read the committed partition states from the server's metadata log
	alwaysRead  bool // consumers ran, even if the run does not state their number
	knownNeeds  bool // what a node needs for its peers, its partitions and its records is known
	virtualTime bool // no scheduler delays anything
	startsTimed bool // Soak started the servers, so a slow start shows a busy machine

	// What the cluster may do.
	mayResend              bool // execute a topic operation twice (resent.go)
	anyFirstSequence       bool // accept any sequence from a producer that it does not know
	mayWarmUp              bool // fail operations at first, and while clients work off a fault's backlog
	mayErrInFaults         bool // answer UNKNOWN_SERVER_ERROR while it is disturbed
	mayRefuseFollowerReads bool
	dedicatedControllers   bool     // nodes with ids above the brokers' are controllers
	everyNodeVotes         bool     // the nodes alone are the controllers' quorum
	uncleanTopics          []string // topics with unclean elections

	// How it was tested.
	faultsAwaitSync bool // a fault begins, and counts as healed, only when all replicas are in sync
	onlyWatched     bool // Soak was not allowed to inject faults
	loadByFlags     bool // the user sets the load with --rate and --metadata
	settings        history.SettingDifferences

	bounds bounds
}

// bounds are the longest allowed times.
type bounds struct {
	failover time.Duration // from the effect of a fault to another leader
	shrink   time.Duration // after that, until the ISR is rid of the faulty replica
	answer   time.Duration // from the commit that frees a waiting write to its answer
	fullISR  time.Duration // from the end of a fault to the full ISR
	register time.Duration // the part of it for which a dead node's old session may keep it out
	quiet    time.Duration // from the end of a fault to quiet time
	lag      time.Duration // for which a follower that kept its session may hold up writes
}

// traits are derived at each call, because the run's description is complete only at its end.
func (s *shared) traits() traits { return traitsOf(s.run) }

func traitsOf(run *history.Run) traits {
	t := traits{nodeEvents: true, knownNeeds: !run.Outside(), mayRefuseFollowerReads: true, everyNodeVotes: !run.Outside(), bounds: referenceBounds(run)}
	if run.Outside() {
		t.nodeEvents, t.anyFirstSequence, t.mayWarmUp, t.mayErrInFaults = false, true, true, true
	}
	t.virtualTime = run.Driver == "sim"
	session := time.Duration(run.SessionTimeout)
	if run.Attached != nil {
		t.ofAttached(run.Attached, session)
	}
	if run.Server != nil {
		t.ofProfile(run.Server, session)
	}
	t.bounds.quiet = t.bounds.fullISR
	if t.faultsAwaitSync && !t.onlyWatched {
		t.bounds.quiet = 2 * time.Second // the ISRs are full already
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
		failover: max(session, raftElections) + failoverSlack + loss,
		shrink:   lag,
		answer:   answerSlack + loss,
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

func (t *traits) ofAttached(a *history.Attached, session time.Duration) {
	t.alwaysRead, t.faultsAwaitSync, t.loadByFlags = true, true, true
	t.mayResend = a.Software != "Redpanda" // any other server may be Kafka
	t.onlyWatched = a.BrokenBy == ""
	t.bounds.failover = session + attachedSlack
}

func (t *traits) ofProfile(s *history.Server, session time.Duration) {
	t.startsTimed, t.dedicatedControllers = true, true
	t.uncleanTopics, t.settings = s.Unclean, s.Differences
	t.mayResend = t.mayResend || s.MetadataLog || strings.EqualFold(s.Software, "Kafka")
	if s.MetadataLog { // only Apache Kafka has one, and its behaviour is known
		t.metadataLog, t.mayErrInFaults, t.mayRefuseFollowerReads = true, false, false
	}
	t.bounds = bounds{
		failover: session + time.Duration(s.Failover), // a death shows when the session expires
		shrink:   0,                                   // fencing a broker removes it from all ISRs
		fullISR:  session + time.Duration(s.InSync),   // it registers once its old session expired
		answer:   answerSlack + 500*time.Millisecond,  // a broker fetches the metadata log that often
		register: session,
		lag:      time.Duration(s.ReplicaLag) * 3 / 2, // Kafka checks twice in each lag time
	}
}

// situationBounds are the bounds by which the run loop brought situations about.
func situationBounds(run *history.Run) situation.Bounds {
	return situation.BoundsOf(time.Duration(run.SessionTimeout), time.Duration(run.ElectionInterval), run.Server)
}

// software names the server, unless it is the reference broker.
func software(run *history.Run) (name string, named bool) {
	switch {
	case run.Attached != nil:
		return run.Attached.Software, true
	case run.Server != nil:
		return run.Server.Words(), true
	}
	return "", false
}
