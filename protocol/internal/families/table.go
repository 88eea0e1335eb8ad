package families

import (
	"maps"
	"slices"
)

// table has the families by the names that scenarios give them.
var table = map[string]func(*Session) family{
	"acls":                 acls,
	"batches":              batches,
	"broker-settings":      brokerSettings,
	"client-metrics":       clientMetrics,
	"committed-offsets":    committedOffsets,
	"dead-letters":         deadLetters,
	"delegation-tokens":    delegationTokens,
	"descriptions":         descriptions,
	"features":             features,
	"follower-reads":       followerReads,
	"group-settings":       groupSettings,
	"hanging-transactions": hangingTransactions,
	"log-dirs":             logDirs,
	"quotas":               quotas,
	"reassignments":        reassignments,
	"scram-users":          scramUsers,
	"share-fetches":        shareFetches,
	"share-offsets":        shareOffsets,
	"stray-members":        strayMembers,
	"streams-groups":       streamsGroups,
	"topic-changes":        topicChanges,
	"topic-settings":       topicSettings,
	"transaction-steps":    transactionSteps,
	"voters":               voters,
}

// Names lists the families.
func Names() []string { return slices.Sorted(maps.Keys(table)) }

var (
	drawnGroup     = drawn(func(d *drawing) any { return d.group })
	drawnPartition = drawn(func(d *drawing) any { return d.partition })
)

// commonRoles are those of the fields that many requests have.
func (s *Session) commonRoles() roles {
	return roles{
		"Topic":         oneOf(s.Topic),
		"Partition":     drawnPartition,
		"Partitions":    drawnPartition,
		"Group":         drawnGroup,
		"GroupID":       drawnGroup,
		"Groups":        drawnGroup,
		"TimeoutMillis": always(waitMillis),
		"ValidateOnly":  rarely,
		// Any other value would make the request a broker's.
		"ReplicaID": always(-1),
	}
}

// ownName is the name of one of the session's objects.
func (s *Session) ownName() role {
	return drawn(func(d *drawing) any { return pick(d.Rand, s.names) })
}
