package stored

import "fmt"

// DamageError says that a file is not what was written, in a way that no crash explains.
type DamageError struct {
	File   string
	Pos    int64 // byte in the file, -1 where the file is read as a whole
	Reason string
	Torn   bool // nothing says that these bytes were ever synced: a crash does explain them, and a planted bug refuses them
}

func (e *DamageError) Error() string {
	if e.Pos < 0 {
		return fmt.Sprintf("damaged: %s: %s", e.File, e.Reason)
	}
	return fmt.Sprintf("damaged: %s at byte %d: %s", e.File, e.Pos, e.Reason)
}

// Hint says what a person can do. A raft node that forgot its vote must not come back under its old
// id as if nothing were.
func (e *DamageError) Hint() string {
	return "keep a copy of the file and restore this node's data directory from a backup taken while it was stopped; do not empty it: raft's vote lies in it, and the node would vote twice in a term"
}

// FormatError says that a file has a format that this version does not know.
type FormatError struct {
	File       string
	RaftLog    bool // the file belongs to one
	Have, Want int
}

func (e *FormatError) Error() string {
	if e.RaftLog {
		return fmt.Sprintf("%s has raft log format %d, this version reads format %d", e.File, e.Have, e.Want)
	}
	return fmt.Sprintf("%s says format %d, this version opens format %d", e.File, e.Have, e.Want)
}

// Hint says what a person can do.
func (e *FormatError) Hint() string {
	if e.Have > e.Want {
		return "a newer version wrote it: start that one, or a newer one still"
	}
	return "start the version that wrote it, or give this one an empty data directory"
}

// NodeError says that a file or directory is another node's.
type NodeError struct {
	Path       string
	Have, Want int32
}

func (e *NodeError) Error() string {
	return fmt.Sprintf("%s belongs to node %d, this is node %d", e.Path, e.Have, e.Want)
}

// Hint says what a person can do.
func (e *NodeError) Hint() string {
	return fmt.Sprintf("start it with id %d, or give node %d a data directory of its own", e.Have, e.Want)
}
