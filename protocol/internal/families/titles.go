package families

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history/failure"
)

// wording has a family's words for the titles of findings.
type wording struct {
	change    string // one of its changes
	describer string // the request that describes its facts
	field     string // of that response; "" if other families use the same one for other facts
	fact      string // what one fact is
}

var wordings = map[string]wording{
	"acls":                 {"a change of an ACL", "DescribeACLs", "ACLs", "ACL"},
	"batches":              {"a write", "Fetch", "", "record"},
	"broker-settings":      {"a change of a broker's setting", "DescribeConfigs", "", "value"},
	"client-metrics":       {"a change of a metrics subscription", "DescribeConfigs", "", "value"},
	"committed-offsets":    {"a change of a committed offset", "OffsetFetch", "Offset", "offset"},
	"dead-letters":         {"a share acknowledgement", "Fetch", "", "dead letter"},
	"delegation-tokens":    {"a change of a delegation token", "DescribeDelegationToken", "ExpiryTimestamp", "expiry"},
	"descriptions":         {"a description", "Metadata", "", "number of partitions"},
	"features":             {"a validation of features", "ApiVersions", "FinalizedFeatures", "feature level"},
	"follower-reads":       {"a write", "Fetch", "", "record"},
	"group-settings":       {"a change of a group's setting", "DescribeConfigs", "", "value"},
	"hanging-transactions": {"an operator's abort", "DescribeProducers", "CurrentTxnStartOffset", "open transaction"},
	"log-dirs":             {"a move between log directories", "DescribeLogDirs", "Dir", "directory"},
	"quotas":               {"a change of a quota", "DescribeClientQuotas", "Value", "quota"},
	"reassignments":        {"a reassignment", "Metadata", "Replicas", "set of replicas"},
	"scram-users":          {"a change of a SCRAM credential", "DescribeUserSCRAMCredentials", "CredentialInfos", "credential"},
	"share-fetches":        {"a share acknowledgement", "Metadata", "", "number of partitions"},
	"share-offsets":        {"a change of a share group's offset", "DescribeShareGroupOffsets", "StartOffset", "start offset"},
	"stray-members":        {"a change of a committed offset", "OffsetFetch", "Offset", "offset"},
	"streams-groups":       {"a rebalance of a streams group", "StreamsGroupDescribe", "Members", "member"},
	"topic-changes":        {"a change of a topic", "Metadata", "Partitions", "number of partitions"},
	"topic-settings":       {"a change of a topic's setting", "DescribeConfigs", "", "value"},
	"transaction-steps":    {"a step of a transaction", "DescribeTransactions", "ProducerID", "producer id"},
	"voters":               {"a change of the voters", "DescribeQuorum", "CurrentVoters", "voter"},
}

// wrongDescription has the facts of a description that differs from what was acknowledged.
func (s *Session) wrongDescription(key, value string) failure.Facts {
	w, fact := wordings[s.Name], s.ledger[key]
	f := fact.setBy.facts()
	f.Request, f.Field, f.Object = w.describer, w.field, cmp.Or(f.Object, s.Topic)
	f.Received = fmt.Sprintf("%s then has %.200s as %s instead of %s", w.describer, key, quoted(value), quoted(fact.allowed...))
	change := w.change + fact.setBy.oddly()
	switch {
	case fact.setBy == nil:
		f.Title = fmt.Sprintf("%s returns a wrong %s, or none", w.describer, w.fact)
	case value == absent:
		f.Title = fmt.Sprintf("%s is acknowledged, but %s does not show it", change, w.describer)
	case s.Name == "reassignments" && hasFewerReplicas(value, fact.allowed):
		f.Title = change + " loses a replica"
	case s.Name == "batches" && differsOnlyInTime(value, fact.allowed[0]):
		f.Title = "Fetch returns another timestamp than Produce has acknowledged"
		f.Request, f.Field, f.Odd = kmsg.Produce.Name(), "LogAppendTime", ""
	case slices.Equal(fact.allowed, []string{absent}):
		f.Title = fmt.Sprintf("%s is acknowledged, but %s still shows what it has removed", change, w.describer)
	default:
		f.Title = fmt.Sprintf("%s is acknowledged, but %s returns another %s", change, w.describer, w.fact)
	}
	return f
}

// differsOnlyInTime compares two digests of records.
func differsOnlyInTime(a, b string) bool {
	content, _, _ := strings.Cut(a, ", time ")
	return strings.HasPrefix(b, content)
}

func hasFewerReplicas(described string, allowed []string) bool {
	return !slices.ContainsFunc(allowed, func(set string) bool {
		return len(strings.Fields(set)) <= len(strings.Fields(described))
	})
}

// likeliestCause guesses which of the latest changes is the one that never finished. It takes the
// last one with unusual (odd) values, or else the last one. It is nil if there are none.
func (s *Session) likeliestCause() (cause *sentRequest) {
	isOdd := func(r *sentRequest) bool { return r.oddly() != "" }
	for _, change := range s.lastChanges {
		if isOdd(change) || !isOdd(cause) {
			cause = change
		}
	}
	return cause
}

// unfinished has the facts of a change that does not end.
func (s *Session) unfinished(outcome, received string) failure.Facts {
	cause := s.likeliestCause()
	w, f := wordings[s.Name], cause.facts()
	f.Title = w.change + cause.oddly() + " " + outcome
	f.Request, f.Object, f.Received = cmp.Or(f.Request, w.describer), cmp.Or(f.Object, s.Topic), received
	return f
}

// impossible is a breach that needs no description to show.
func (s *Session) impossible(e impossibleError) *Breach {
	f := failure.Facts{Title: e.title, Request: e.request.Name(), Object: s.Topic, Received: e.sentence}
	return &Breach{Rule: Impossible, Subject: s.Name, Sentence: e.sentence, Facts: f}
}
