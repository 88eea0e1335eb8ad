package nodedisk

import (
	"path"
	"slices"
)

// Reach says which writes of a server pass its watch unseen.
type Reach struct {
	// Unseen are such writes, in words: "writes through io_uring".
	Unseen []string `json:"unseen,omitempty"`
	// LogsOnly says that records may be among them. An order without a file then meets only calls
	// on logs, as a failed write to a side file would prove nothing.
	LogsOnly bool `json:"logs_only,omitempty"`
}

// isLog reports whether a path in the data folder fits one of a profile's patterns for logs.
func isLog(patterns []string, file string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		fits, _ := path.Match(pattern, file) // the profile's reader has checked it
		return fits
	})
}

// noteUnseen notes a way of writing that makes no call for each write.
func (o *Orders) noteUnseen(way string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.reach = Reach{Unseen: withText(o.reach.Unseen, "writes through "+way), LogsOnly: true}
}

// maxUnseen bounds the words of a server that maps many classes of files.
const maxUnseen = 4

// noteMapped notes a file that is mapped for writing. Kafka maps its indexes and no records, so
// only logs count, unless the profile names none.
func (o *Orders) noteMapped(file string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	ofLog := isLog(o.logs, file)
	o.reach.LogsOnly = o.reach.LogsOnly || ofLog
	if (ofLog || len(o.logs) == 0) && len(o.reach.Unseen) < maxUnseen {
		o.reach.Unseen = withText(o.reach.Unseen, "writes through mmap to "+classOf(file, o.literal))
	}
}

// breakDown has all replies say why the watch cannot be relied on.
func (o *Orders) breakDown(why error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.broken = why.Error()
}
