package servers

import (
	"strconv"
	"strings"
)

// Thresholds are the sizes at which the reference broker takes its rare paths. With its defaults, a
// run of minutes reaches none of them. 0 is the broker's default.
type Thresholds struct {
	SnapshotEntries  int64 // raft entries from one snapshot to the next
	TrailingEntries  int64 // raft entries kept before a snapshot; a node further behind must install it
	RaftSegmentBytes int64
	SegmentBytes     int64 // of topics that name none
	FetchBytes       int64 // of one partition in a follower's fetch
	CacheBytes       int64 // of a replica's newest batches; older ones are read from disk
	QueuedBytes      int64 // on their way to the disk; further writes wait
}

// Threshold is one field of Thresholds.
type Threshold struct {
	Name  string // in a scenario; with dashes it is the broker's flag
	Value *int64
	Least int64
}

// Each lists the fields of t.
func (t *Thresholds) Each() []Threshold {
	return []Threshold{
		{"snapshot_entries", &t.SnapshotEntries, 1},
		{"trailing_entries", &t.TrailingEntries, 1},
		{"raft_segment_bytes", &t.RaftSegmentBytes, 1 << 10},
		{"segment_bytes", &t.SegmentBytes, 1 << 10},
		{"fetch_bytes", &t.FetchBytes, 1},
		{"cache_bytes", &t.CacheBytes, 1},
		{"queued_bytes", &t.QueuedBytes, 1},
	}
}

// env gives the thresholds to a broker as variables. An older release in a user's image ignores
// those that it does not know, whereas it would refuse such flags.
func (t Thresholds) env(prefix string) map[string]string {
	env := map[string]string{}
	for _, x := range t.Each() {
		if *x.Value > 0 {
			env[prefix+strings.ToUpper(x.Name)] = strconv.FormatInt(*x.Value, 10)
		}
	}
	return env
}

// Choice is a setting of a profile's server, and the values that a seed draws it from. The value ""
// leaves the setting as it is.
type Choice struct {
	Key    string
	Values []string
}
