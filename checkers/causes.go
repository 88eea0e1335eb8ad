package checkers

import (
	"fmt"
	"slices"
	"strings"

	"soak/checkers/internal/coverage"
	"soak/checkers/internal/judge"
	"soak/history"
)

// Cause is a fact about the cluster that explains an outcome, or limits it.
type Cause struct {
	What   string `json:"what"`
	Remedy string `json:"remedy,omitempty"`
}

// AtLimit reports whether a limit of the machine has made the run inconclusive. Its Causes then
// also explain an early end.
func (r *Report) AtLimit() bool {
	return len(r.Causes) > 0 && slices.ContainsFunc(r.Verdicts, func(v Verdict) bool {
		return v.Checker == NoCrash && slices.ContainsFunc(v.Excused, func(x Excused) bool { return x.Excuse == judge.ExcuseLimit })
	})
}

// nameCauses puts into the run's sentence what a longer run would not change.
func (r *Report) nameCauses(s *judge.Shared) {
	var named []history.ObstacleKind
	if limit, found := s.DeadlyLimit(); found && r.Outcome == Inconclusive {
		r.Causes = []Cause{{limit.Words, limit.Remedy}}
		r.Sentence = limit.Words + "; " + r.Sentence
		return // the clients' errors follow from it
	}
	if limit, found := s.SurvivedOveruse(); found && r.Outcome == Violated {
		r.Causes = []Cause{{limit.Words, "look for a leak in the server"}}
	}
	for _, o := range s.Run.Obstacles {
		if r.matters(o) && !(o.Kind == history.ObstacleLockout && slices.Contains(named, o.Kind)) {
			r.Causes, named = append(r.Causes, Cause{o.What, o.Remedy}), append(named, o.Kind)
		}
	}
	if r.Outcome == Holds && slices.ContainsFunc(s.Faults(), func(f *history.Fault) bool { return f.Retired }) {
		r.Causes = append(r.Causes, Cause{"a broker was retired, and no later time was judged as fault-free", "watch the new cluster in a run of its own"})
	}
	if e, found := s.CommonestError(); found && r.Outcome != Holds && s.Run.Stopped == nil && !slices.Contains(named, history.ObstacleLockout) {
		share := fmt.Sprint(e.Got)
		if e.All > 0 {
			share = fmt.Sprintf("%d of %d", e.Got, e.All)
		}
		common := Cause{fmt.Sprintf("%s %s got the error %q", share, e.Of, e.Error), remedyOf(e.Error)}
		at := slices.IndexFunc(named, func(k history.ObstacleKind) bool { return k != history.ObstacleDisk && k != history.ObstacleBrokerAway })
		if at < 0 {
			at = len(named)
		}
		r.Causes = slices.Insert(r.Causes, at, common) // behind what may have brought it about
	}
	for i, c := range r.Causes {
		switch {
		case strings.Contains(r.Sentence, c.What):
		case r.Outcome == Inconclusive && i == 0:
			r.Sentence = c.What + "; " + r.Sentence
		case r.Outcome == Holds && i == 0:
			r.Sentence += "; but " + c.What
		default:
			r.Sentence += "; " + c.What
		}
	}
}

// matters reports whether an obstacle bears on the outcome.
func (r *Report) matters(o history.Obstacle) bool {
	switch o.Kind {
	case history.ObstacleGroupCoordinator:
		return r.Outcome == Inconclusive && r.missed(coverage.RowGroupFailovers)
	case history.ObstacleTxnCoordinator:
		return r.Outcome == Inconclusive && r.missed(coverage.RowTxnFailovers)
	case history.ObstacleOneReplica:
		return r.Outcome == Holds
	}
	return true
}

func (r *Report) missed(row string) bool {
	return slices.ContainsFunc(r.Verdicts, func(v Verdict) bool {
		return slices.ContainsFunc(v.Measures, func(m Measure) bool { return m.Name == row && m.Seen < m.Needed })
	})
}

// remedies name the setting behind an error.
var remedies = map[string]string{
	"NOT_ENOUGH_REPLICAS":          "compare the topic's min.insync.replicas with its replicas in sync: soak inspect",
	"MESSAGE_TOO_LARGE":            "raise the topic's max.message.bytes, or give the scenario smaller batches",
	"RECORD_LIST_TOO_LARGE":        "raise the topic's segment.bytes, or give the scenario smaller batches",
	"INVALID_TIMESTAMP":            "check this machine's clock, and the topic's message.timestamp.before.max.ms and after.max.ms",
	"INVALID_RECORD":               "the run's records have no key and no schema: switch the topic's validation off",
	"KAFKA_STORAGE_ERROR":          "a disk has failed: soak inspect names it",
	"GROUP_MAX_SIZE_REACHED":       "raise group.max.size and group.consumer.max.size, or give the scenario's groups fewer members",
	"INVALID_SESSION_TIMEOUT":      "give the scenario's groups a session between group.min.session.timeout.ms and group.max.session.timeout.ms",
	"INVALID_TRANSACTION_TIMEOUT":  "raise transaction.max.timeout.ms, or give the scenario's transactions a shorter timeout",
	"COORDINATOR_NOT_AVAILABLE":    "check the replicas of __consumer_offsets and __transaction_state: soak inspect",
	"UNSUPPORTED_COMPRESSION_TYPE": "allow all compressions on the run's topics",
	"SASL_AUTHENTICATION_FAILED":   "check whether the login's password or token has changed",
	"OFFSET_METADATA_TOO_LARGE":    "raise offset.metadata.max.bytes",
	"connection closed":            "check the brokers' limits on connections (max.connections.per.ip), and any proxy before them",
	"connection reset":             "check the brokers' limits on connections (max.connections.per.ip), and any proxy before them",
	"no leader known":              "see which partitions lacked a leader, and since when: soak report",
}

func remedyOf(class string) string {
	if strings.HasSuffix(class, "AUTHORIZATION_FAILED") {
		return "grant the permissions of docs/your-cluster.md"
	}
	if remedy := remedies[class]; remedy != "" {
		return remedy
	}
	return "search the brokers' logs for the reason"
}
