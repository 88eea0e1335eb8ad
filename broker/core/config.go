package core

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// Complete fills in the defaults, and refuses what cannot work.
func (c Config) Complete() (Config, error) {
	c.ElectionInterval = cmp.Or(c.ElectionInterval, 12*time.Second)
	c.SessionTimeout = cmp.Or(c.SessionTimeout, max(c.ElectionInterval/2, 500*time.Millisecond))
	c.ReplicaLag = cmp.Or(c.ReplicaLag, max(c.SessionTimeout, time.Second))
	c.RetentionCheck = cmp.Or(c.RetentionCheck, 30*time.Second)
	c.Flush = cmp.Or(c.Flush, FlushSync)
	c.InitialLeader = cmp.Or(c.InitialLeader, InitialLeaderRaft)
	c.MaxQueuedDiskBytes = cmp.Or(c.MaxQueuedDiskBytes, 64<<20)
	c.SnapshotEntries = cmp.Or(c.SnapshotEntries, 10_000)
	c.TrailingEntries = cmp.Or(c.TrailingEntries, c.SnapshotEntries/4)
	c.FetchBytes = min(cmp.Or(c.FetchBytes, peerPartitionBytes), maxFetchBytes)
	c.CacheBytes = min(cmp.Or(c.CacheBytes, maxCacheReplica), maxCacheTotal)
	c.Partitions = cmp.Or(c.Partitions, defaultPartitions)
	c.Repeats = cmp.Or(c.Repeats, 64)
	_, _, addrOK := splitHostPort(c.Advertise)
	switch {
	case !addrOK:
		return c, fmt.Errorf("advertised address %q: must be HOST:PORT", c.Advertise)
	case c.ID <= 0:
		return c, fmt.Errorf("node id %d: must be 1 or more", c.ID)
	case !slices.Contains(c.Peers, c.ID):
		return c, fmt.Errorf("node id %d is not among the peers %v", c.ID, c.Peers)
	case !slices.IsSorted(c.Peers):
		return c, fmt.Errorf("peers %v are not ascending", c.Peers)
	case c.Flush != FlushSync && c.Flush != FlushNone:
		return c, fmt.Errorf("flush %q: must be %s or %s", c.Flush, FlushSync, FlushNone)
	case c.InitialLeader != InitialLeaderRaft && c.InitialLeader != InitialLeaderBalanced:
		return c, fmt.Errorf("initial leader %q: must be %s or %s", c.InitialLeader, InitialLeaderRaft, InitialLeaderBalanced)
	case c.Partitions < 1 || c.Partitions > maxPartitionsOfTopic:
		return c, fmt.Errorf("%d partitions of a topic: must be 1 to %d", c.Partitions, maxPartitionsOfTopic)
	case c.SnapshotEntries < 1:
		return c, fmt.Errorf("a snapshot every %d entries: must be at least 1", c.SnapshotEntries)
	case min(c.TrailingEntries, c.FetchBytes, c.CacheBytes, c.MaxQueuedDiskBytes) < 0:
		return c, fmt.Errorf("%d trailing entries, and %d, %d and %d bytes of a fetch, a cache and the disk's queue: none may be negative",
			c.TrailingEntries, c.FetchBytes, c.CacheBytes, c.MaxQueuedDiskBytes)
	case c.ElectionInterval < 10*time.Millisecond || c.SessionTimeout < 10*time.Millisecond:
		return c, fmt.Errorf("election interval %v and session timeout %v: must be at least 10ms", c.ElectionInterval, c.SessionTimeout)
	}
	return c, nil
}

// Values of Config.Flush.
const (
	FlushSync = "sync"
	FlushNone = "none"
)

// Values of Config.InitialLeader.
const (
	InitialLeaderRaft     = "raft-leader" // the raft leader where it is a replica
	InitialLeaderBalanced = "balanced"    // replicas[0]
)

// heartbeatEvery is how often a broker gives its sign of life: a fifth of the session, 50 to 500 ms.
func (c Config) heartbeatEvery() time.Duration {
	return min(max(c.SessionTimeout/5, 50*time.Millisecond), 500*time.Millisecond)
}

const (
	raftTick       = 100 * time.Millisecond
	electionTicks  = 10
	heartbeatTicks = 1

	defaultPartitions  = 1
	defaultReplication = 3       // or all nodes if fewer
	maxRecordBatch     = 1 << 20 // bytes, where a topic does not say
	maxFetchBytes      = 8 << 20 // that a fetch answer holds at most

	// forwardTimeout bounds how long an admin request waits for the controller.
	forwardTimeout = 3 * time.Second
	// readRetry: an unanswered ReadIndex is asked again with a new context.
	readRetry = 500 * time.Millisecond
	// readTimeout: what is not confirmed by then is not answered.
	readTimeout = 3 * time.Second
)
