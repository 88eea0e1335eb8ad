package judge

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"soak/chaos"
	"soak/history"
)

// Every excuse ends. Each checker pleads only within an excuse's own limits, which the table calls
// Until and Refuted. This file is the second line: whatever a checker pleads, an excuse needs its
// cause in the run, and a lag must be over once the cluster has healed and rested.

// ExcuseEnd says what can cause an excuse's anomaly. One of needs, lasts and Forever is set.
type ExcuseEnd struct {
	Causes string // the faults, or what else
	// Forever says why a correct server may show the anomaly for ever: that of all kinds, or of
	// those in ForeverKinds.
	Forever      string
	ForeverKinds []string

	needs func(*Shared, *Anomaly) bool
	// lasts is how long the anomaly may go on at the end of a run without a fault, beyond its bound.
	lasts time.Duration
}

// longestLag is above what any checker allows a lag. A deposed coordinator has the most: a minute.
const longestLag = 2 * time.Minute

func lag(causes string) ExcuseEnd { return ExcuseEnd{Causes: causes, lasts: longestLag} }

func forever(why string) ExcuseEnd { return ExcuseEnd{Causes: "no fault is needed", Forever: why} }

func given(causes string, is func(*Shared, *Anomaly) bool) ExcuseEnd {
	return ExcuseEnd{Causes: causes, needs: is}
}

// after needs a fault that can cause the anomaly.
func after(causes string, can func(*Shared, *history.Fault) bool) ExcuseEnd {
	return given(causes, func(s *Shared, _ *Anomaly) bool {
		return slices.ContainsFunc(s.Faults(), func(f *history.Fault) bool { return can(s, f) })
	})
}

func ofClass(classes ...chaos.Class) func(*Shared, *history.Fault) bool {
	return func(_ *Shared, f *history.Fault) bool { return chaos.Does(f.Kind, classes...) }
}

func ofNodes(_ *Shared, f *history.Fault) bool {
	return !chaos.Does(f.Kind, chaos.Crashing, chaos.Intercepting)
}

func ofStorage(s *Shared, f *history.Fault) bool {
	return chaos.KindOf(f.Kind).LosesData() || s.DamagesFiles(f) || chaos.Does(f.Kind, chaos.Failing)
}

// onlyFound is for an excuse that no checker pleads: the table finds its evidence.
func onlyFound(causes string) ExcuseEnd {
	return given(causes, func(*Shared, *Anomaly) bool { return false })
}

// ExcuseEnds has an entry for each excuse.
var ExcuseEnds = sync.OnceValue(func() map[Excuse]ExcuseEnd {
	const (
		storage    = "`disk-loss`, `power-loss`, `bit-rot` or a disk error, on the partition's replicas"
		leaderMove = "a change of leader, with or without a fault"
		takeover   = "a fault of that node, or a handover of its role"
		deleted    = "what retention has deleted stays deleted"
		reported   = "the damage stays, and another checker reports it"
	)
	return map[Excuse]ExcuseEnd{
		ExcuseUnsynced:       after(storage, ofStorage),
		ExcuseDiskLoss:       after(storage, ofStorage),
		ExcuseCoordinatorLog: after(storage, ofStorage),
		ExcuseClocks:         after("a fault of clocks", ofClass(chaos.Shifting)),
		ExcuseStep:           after("`clock-jump`", ofClass(chaos.Shifting)),
		ExcuseBadDisk:        after("a slow or failing disk of the leader", ofClass(chaos.Failing, chaos.Straining)),
		ExcuseSlowSnapshot:   after("slow links, or links that lose packets", ofClass(chaos.Shaping, chaos.Losing)),
		ExcuseDeletion:       after("a fault that takes a replica away", ofNodes),
		ExcuseOlderProtocol:  after("a fault that delays requests", ofNodes),
		ExcuseLazyStart:      after("a fault that takes that replica away", ofNodes),

		ExcuseStaleLookup: given("a fault of any node, or an election", func(s *Shared, _ *Anomaly) bool {
			return len(s.Calm(ForMetadata).Disturbances()) > 0
		}),
		ExcuseOtherFault: given("two faults of any nodes", func(s *Shared, _ *Anomaly) bool { return len(s.Faults()) > 1 }),
		ExcuseUnrecorded: given("an early end of the run", func(s *Shared, _ *Anomaly) bool {
			return s.Run.Interrupted != "" || s.Run.HarnessError != "" || s.HistoryCut() || s.lacks(history.TrafficFile) || s.traffic.cut
		}),
		ExcuseUnhealed: given("any fault that was not healed by then", func(s *Shared, _ *Anomaly) bool {
			return s.Run.Unrecovered != nil || len(s.Faults()) > 0
		}),
		ExcuseShutdown:     given("the end of the run", func(s *Shared, a *Anomaly) bool { return a.Time > s.shutdown() }),
		ExcuseOtherClients: given("a Go test's own clients", func(s *Shared, _ *Anomaly) bool { return s.Traits().OtherClients }),
		ExcuseLockout:      given("the brokers' limits", func(s *Shared, _ *Anomaly) bool { return len(s.Run.Obstacles) > 0 }),
		ExcuseStall:        given("the machine", func(s *Shared, _ *Anomaly) bool { return len(s.Stalls()) > 0 || s.Run.App != nil }),
		ExcuseStarvation: given("other work on the machine", func(s *Shared, _ *Anomaly) bool {
			return len(s.pressures) > 0 || s.Run.Version == FirstOutside
		}),
		ExcuseUnclean:    onlyFound("an unclean election, which the contract allows"),
		ExcuseWeakAcks:   onlyFound("a change of leader, if the contract has no `acks=all`"),
		ExcuseHistoryCut: given("a damaged or cut history", func(s *Shared, _ *Anomaly) bool { return s.HistoryCut() }),
		ExcuseHarness:    onlyFound("a failure of Soak"),
		ExcuseLimit:      onlyFound("a limit of the machine"),

		ExcuseDeposedLeader: lag(leaderMove),
		ExcuseOtherLeader:   lag(leaderMove),
		ExcuseDeposed:       lag(takeover),
		ExcuseUnknownBoot:   lag(takeover),
		ExcuseUnstableFetch: lag("a commit that is pending, or a fault of any node"),
		ExcuseLaggingRead:   lag("a change that the node has not learned of yet"),
		ExcuseUnseenState:   lag("a change that the node has not learned of yet"),
		ExcuseUnsteady:      lag("a start, a stall, a change of leader, or a fault of any node"),
		ExcuseChangedTopic:  lag("a change of the topic"),
		ExcuseWarmUp:        lag("the start, or a fault of any node"),
		ExcuseDisturbed:     lag("a fault of that node or of a majority; on Kafka, of any node"),
		ExcuseLateAck:       lag("a lock that expires"),
		ExcuseHinderedStop:  lag("a fault of other nodes, or of links"),
		ExcuseStopOrDamage:  lag("SIGTERM, a disk error, `power-loss`, `disk-loss` or `bit-rot`"),
		ExcuseFaultTime:     lag("faults of any node, short ISRs and stalls"),
		ExcuseLittleCalm:    lag("faults of any node that follow each other closely"),
		ExcuseAbortInterval: {Causes: "a transaction that times out", lasts: 2 * longestLag},
		ExcuseUnknownCause: {
			Causes: "unknown", lasts: longestLag, ForeverKinds: []string{KindGroupStuck},
			Forever: "a group's client library may be what hangs",
		},

		ExcuseRetention:     forever(deleted),
		ExcuseOverlap:       forever(deleted),
		ExcuseSegmentSize:   forever(deleted),
		ExcuseResent:        forever("the second execution is a real change, which stays"),
		ExcuseNewProducer:   forever("the gap before a producer's first batch stays in the log"),
		ExcuseQuota:         forever("a quota throttles a client for as long as it sends too much"),
		ExcuseLeaderMove:    forever("a server may move leaders at any time, and each move refuses a few requests"),
		ExcuseRemovalLost:   forever("a removal that was never replicated stays undone until the next change"),
		ExcuseOneSegment:    forever("the segment stays as it is, so each search gives the same response"),
		ExcuseLostFetch:     forever("a record that has used up its attempts is never delivered again"),
		ExcuseUnknownLimit:  forever("a record that has used up its attempts is never delivered again"),
		ExcuseClient:        forever("a client library may hang while the server serves others"),
		ExcuseOtherLibrary:  forever("a copy that a library has lost or spoilt stays so"),
		ExcuseSetting:       forever("a setting refuses for as long as it is set"),
		ExcuseServersDiffer: forever("the server is made like that, and clients cope"),
		ExcuseSharedStorage: forever("its records never need other nodes"),
		ExcuseFilter:        forever("an application may drop records on purpose"),
		ExcuseSoakAborted:   forever("a transaction that Soak has aborted stays aborted"),
		ExcuseRecordsLost:   forever(reported),
		ExcuseInputLost:     forever(reported),
		ExcuseServerRepeats: forever(reported),
	}
})

// pleaStands is false once an excuse is over. Where others may disturb the cluster unseen, or
// faults are still to be recorded, that cannot be known.
func (s *Shared) pleaStands(g Grounds, a *Anomaly) bool {
	end := ExcuseEnds()[g.Excuse]
	switch {
	case s.Live || len(s.Run.Noise) > 0:
		return true
	case a.Kind == KindLastCopyLost && s.Traits().NodeEvents: // the node itself has named the fault
		return true
	case end.needs != nil:
		return end.needs(s, a) || s.Traits().NodesUnseen
	case end.lasts == 0 || slices.Contains(end.ForeverKinds, a.Kind):
		return true
	}
	return !s.outlastsRest(cmp.Or(g.Window, a.During), end.lasts+a.Facts.Bound)
}

// outlastsRest reports whether an anomaly still went on when the load ended, after so long without
// a fault, a stall or starvation.
func (s *Shared) outlastsRest(w Window, limit time.Duration) bool {
	const lastTry = 10 * NanosOfSecond // clients may be between two tries at the end
	if w == (Window{}) || w.To != 0 && w.Length() <= int64(limit) || !s.Traits().OwnCluster {
		return false
	}
	calm := s.Calm(ForResponses).Until(s.LoadEnd())
	if len(calm) == 0 {
		return false
	}
	w.To = cmp.Or(w.To, Never)
	rested := w.Within(calm[len(calm)-1])
	_, starved := s.Starvation(rested)
	unhindered := LengthOf(Without([]Window{rested}, s.StallTimes()))
	return rested.To >= s.LoadEnd()-lastTry && unhindered > int64(limit) && !starved
}
