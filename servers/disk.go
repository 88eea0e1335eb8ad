package servers

// Disk says what a node's data folder holds, for faults that take data from it. Paths are relative
// to that folder.
type Disk struct {
	// Logs are patterns of the files that records are appended to. Each folder is one log, and its
	// last file by name is the newest.
	Logs []string
	// Votes are the files and folders that a raft voter must never lose: its identity, votes and
	// log. Raft guarantees nothing about a voter that forgets them.
	Votes []string
	// Synced is the server's promise to sync what it acknowledges. It must then survive a power
	// loss of all nodes.
	Synced bool
}

// referenceDisk needs no Logs, as the broker's fault shim takes its power.
var referenceDisk = Disk{Votes: []string{"node.json", "raft"}}

// Kept is what a node keeps of its disk when it loses the rest: nothing, unless it votes.
func (c Config) Kept(id int32) []string {
	if disk := c.Profile().Disk; disk != nil && c.Controls(id) {
		return disk.Votes
	}
	return nil
}

// Spared is what a node keeps when its disk is erased, or else when it loses power. A server that
// syncs has no unsynced byte to rely on, among its votes or elsewhere.
func (c Config) Spared(id int32, erased bool) []string {
	if !erased && c.Profile().Syncs() {
		return nil
	}
	return c.Kept(id)
}

// Syncs reports whether the profile promises Disk.Synced.
func (p Profile) Syncs() bool { return p.Disk != nil && p.Disk.Synced }

// WatchesSyncs reports whether the driver must see what nodes sync, so that they can lose power.
func (c Config) WatchesSyncs() bool { return c.DiskFaults && c.Profile().LosesTails() }

// KeepsUndo reports whether the driver must record each unsynced change, so that a power loss can
// undo it. That slows writes, so other servers only lose the ends of their files.
func (c Config) KeepsUndo() bool { return c.WatchesSyncs() && (c.Profile().Syncs() || c.UndoAsked) }

// TakesOrders reports whether the nodes' watch sees all calls on files, and can hold or fail them.
func (c Config) TakesOrders() bool { return c.WatchCalls || c.KeepsUndo() }

// LosesTails reports whether a power loss is brought about from outside, by cutting logs.
func (p Profile) LosesTails() bool { return p.Silent && p.Disk != nil && len(p.Disk.Logs) > 0 }
