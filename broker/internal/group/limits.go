package group

import (
	"time"

	"soak/broker/internal/journal"
)

// Limits, as docs/broker.md states them. Bytes are those of the log's entries. The limits of one
// group and one transaction keep every Append below journal.MaxAppend.
const (
	minSession = 100 * time.Millisecond
	maxSession = 30 * time.Minute

	maxName           = 1024 // of a group, an instance or a protocol
	maxClientID       = 255  // a longer one is cut
	maxProtocols      = 32   // of a member
	maxOffsetMetadata = 4096

	// Of one group.
	maxGroupMembers     = 1000    // with those that only have an id yet
	maxGroupMetadata    = 1 << 20 // members without their assignments
	maxGroupAssignments = 1 << 20
	maxGroupOffsetBytes = 3 << 20 // with pending ones

	maxCommitBytes = 1 << 20 // of one request, and of one transaction

	// Of one coordinator.
	maxGroups      = 10_000
	maxMembers     = 10_000
	maxMemberBytes = 16 << 20
	maxOffsetBytes = 16 << 20
)

// How long what nobody uses is kept.
const (
	firstSweep        = 10 * time.Second // under faults, no coordinator may live for a whole interval
	sweepInterval     = 10 * time.Minute
	groupRetention    = 10 * time.Minute // empty, and without offsets
	offsetRetention   = 7 * 24 * time.Hour
	producerRetention = time.Hour
	firstJoinTimeout  = 5 * time.Minute // a new member may wait so long for its first generation
)

// exceeds reports whether an amount is above a limit. If so, the node is told which.
func (c *Coordinator) exceeds(amount, most int, of string) bool {
	if amount > most {
		c.host.Full(journal.Limit{Of: of, Most: most})
	}
	return amount > most
}

func (c *Coordinator) noMoreGroups() bool {
	return c.exceeds(len(c.groups)+1, maxGroups, "groups of a coordinator")
}

func (c *Coordinator) tooManyMemberBytes(more int) bool {
	return c.exceeds(c.memberBytes+more, maxMemberBytes, "bytes of a coordinator's members")
}

// Size is what counts against the limits of groups and members.
func (c *Coordinator) Size() (groups, members int) { return len(c.groups), c.members }

func validGroupID(id string) bool { return id != "" && len(id) <= maxName }

func millis(ms int32) time.Duration { return time.Duration(ms) * time.Millisecond }
