package results

import (
	"strconv"
	"strings"
	"time"

	"soak/history"
	"soak/results/report"
)

// Facts are what a folder's records say of the run beside the verdict.
type Facts struct {
	Faults []history.Fault // in the order of their ids
	Acked  int64           // records acknowledged
	Outage Outage          // the longest of the load
	Notes  []string        // what of the records could not be read: a truncated last line, a file that is missing
}

// Outage is the longest time that one partition went without an acknowledged record during the
// load. The zero value says that there was none.
type Outage struct {
	Length    time.Duration
	Topic     string
	Partition int32
	Fault     int // id of the fault that was active in it, 0 if none was
}

// Facts reads the folder's records.
func (f *Folder) Facts(run *history.Run) (*Facts, error) {
	read, err := report.ReadFacts(f.path, run)
	facts := &Facts{Faults: read.Faults, Acked: read.Acked, Notes: read.Notes}
	if gap := read.Outage; gap.Length() > 0 {
		facts.Outage = Outage{Length: time.Duration(gap.Length()), Fault: gap.Fault}
		if at := strings.LastIndexByte(gap.Partition, '-'); at >= 0 {
			n, _ := strconv.ParseInt(gap.Partition[at+1:], 10, 32) // the report wrote it
			facts.Outage.Topic, facts.Outage.Partition = gap.Partition[:at], int32(n)
		}
	}
	return facts, err
}

// Proven counts the faults whose effect was seen.
func (f *Facts) Proven() int {
	n := 0
	for i := range f.Faults {
		if f.Faults[i].Proven() {
			n++
		}
	}
	return n
}

// ActiveAt gives the faults that were active at a time (Unix ns).
func (f *Facts) ActiveAt(t int64) []history.Fault {
	var out []history.Fault
	for _, x := range f.Faults {
		if x.Asked <= t && (x.Healed == 0 || t <= x.Healed) {
			out = append(out, x)
		}
	}
	return out
}

// ByID finds a fault; nil if the records have none of that id.
func (f *Facts) ByID(id int) *history.Fault {
	for i := range f.Faults {
		if f.Faults[i].ID == id {
			return &f.Faults[i]
		}
	}
	return nil
}
