package search

import (
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A change that goes wrong shows in each request that looks at its effect. Two findings are one
// defect if their shortest sequences end in the same change, and they differ in the same state.

// defectKey is "" for a difference that stands alone.
func (seen *sighting) defectKey() string {
	cause, state := seen.steps.lastCause(), seen.state()
	if cause == "" || state == "" {
		return ""
	}
	// What a server forgets is a violation against any second server. No other kind may hide it.
	return fmt.Sprint(cause, ": ", state, seen.harm == Forgotten)
}

// lastCause names the last change that is more than a preparation; "" if there is none. A restart
// or a timeout comes with the change before it, since it can undo each in another way.
func (q sequence) lastCause() string {
	for i, s := range slices.Backward(q) {
		cause := s.cause()
		if cause != "" && s.disruption != "" {
			requests := q[:i].without(func(j int) bool { return q[j].disruption != "" })
			return cause + " after " + requests.lastCause()
		}
		if cause != "" {
			return cause
		}
	}
	return ""
}

// cause is "" for a read, and for a change that most sequences need, whatever their defect.
func (s *step) cause() string {
	switch {
	case s.stopsOrStarts():
		return "restart"
	case s.disruption == outwait:
		return "timeout"
	case s.disruption != "":
		return ""
	case !s.changes() || s.is(kmsg.JoinGroup, kmsg.SyncGroup, kmsg.InitProducerID, kmsg.OffsetCommit):
		return ""
	}
	var traits []string
	for _, name := range []string{"ReplicaAssignment", "Assignment", "Configs", "ValidateOnly", "Transactional", "Commit", "Codec", "Acks"} {
		if s.has(name, isAny) {
			traits = append(traits, name)
		}
	}
	if s.retriesBatch() {
		traits = append(traits, "retry")
	}
	if traits == nil && s.is(kmsg.CreateTopics, kmsg.Produce) {
		return ""
	}
	return s.kind.name() + " " + strings.Join(traits, " ")
}

// states says which part of a server's state a field or an error code shows.
var states = []struct {
	name   string
	fields []string
	codes  codeSet
}{
	{"partitions", of("Topics", "Partitions", "NumPartitions", "Replicas", "ISR"), append(codeSet{kerr.TopicAlreadyExists, kerr.InvalidPartitions}, missingTopic...)},
	{"log", of("Records", "Progress", "HighWatermark", "LastStableOffset", "LogStartOffset", "LowWatermark", "BaseOffset", "Offset", "EndOffset", "Timestamp"),
		codeSet{kerr.OffsetOutOfRange}},
	{"configs", of("Configs", "Source"), codeSet{kerr.MessageTooLarge}},
	{"members", of("Members", "State", "GroupState", "Groups"),
		codeSet{kerr.UnknownMemberID, kerr.IllegalGeneration, kerr.RebalanceInProgress, kerr.NonEmptyGroup, kerr.GroupIDNotFound}},
}

func (d *difference) state() string {
	got, want, isCode := d.codes()
	switch {
	case len(d.path) == 0:
		return ""
	case d.step.is(kmsg.OffsetFetch):
		return "committed offsets"
	case d.step.is(kmsg.DescribeTransactions, kmsg.ListTransactions):
		return "transactions"
	case slices.Contains(d.path, "Configs"):
		return "configs"
	}
	for _, s := range states {
		byCode := isCode && (s.codes.has(got) || s.codes.has(want))
		if byCode || slices.Contains(s.fields, d.field()) {
			return s.name
		}
	}
	return ""
}

// sharesObject is false if two differences of a response are in different items of it.
func (d *difference) sharesObject(other *difference) bool {
	for _, list := range []string{"Topics", "Partitions", "Groups", "Resources", "Configs", "TransactionStates"} {
		own, theirs := d.key(list), other.key(list)
		if own != "" && theirs != "" && own != theirs {
			return false
		}
	}
	return true
}

// joinSymptoms leaves one finding for each defect. They come worst first, and the worst stays.
func joinSymptoms(findings []*Finding) (defects []*Finding) {
	leaders := map[string]*Finding{}
	for _, f := range findings {
		leader := leaders[f.defectKey]
		switch {
		case f.defectKey == "" || !f.Minimal || f.Starved: // a longer sequence may end in any change
			defects = append(defects, f)
		case leader == nil:
			leaders[f.defectKey] = f
			defects = append(defects, f)
		default:
			leader.Also = slices.Concat(leader.Also, []string{f.Sentence}, f.Also)
			if f.Impact == leader.Impact { // a gate that accepts a milder symptom has not accepted this harm
				leader.Aliases = slices.Concat(leader.Aliases, []string{string(f.Harm) + ":" + f.Signature}, f.Aliases)
			}
		}
	}
	return defects
}
