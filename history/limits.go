package history

// Limit is a limit of the machine. As the What of a LogLine, it says that the node has reached it.
type Limit string

// The limits that Soak recognises in the nodes' logs.
const (
	LimitFiles       Limit = "limit_files"        // open files of one process
	LimitSystemFiles Limit = "limit_system_files" // open files of all processes
	LimitMappings    Limit = "limit_mappings"     // memory mappings, or memory: the error is the same
	LimitThreads     Limit = "limit_threads"
	LimitDisk        Limit = "limit_disk"
	LimitMemory      Limit = "limit_memory" // the engine says so, and no log
)

// Footprint is an upper estimate of what the load adds to one idle node.
type Footprint struct {
	Files    int64 `json:"files"`    // open at any time: partitions and connections
	Segments int64 `json:"segments"` // open files that pile up during Length
	Bytes    int64 `json:"bytes"`    // of the records that are written during Length
	Length   int64 `json:"length"`   // ns
	// FileLimit is the limit of open files of a node whose measurements name none; 0: unknown.
	FileLimit int64 `json:"file_limit,omitempty"`
}
