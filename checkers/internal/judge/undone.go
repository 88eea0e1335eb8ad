package judge

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"soak/history"
)

// InThatPowerLoss begins the words for the changes that a power loss undid.
const InThatPowerLoss = "In that power loss, "

// undoneBy lists what a fault undid on some nodes, or on any.
func undoneBy(f *history.Fault, nodes []int32) []string {
	var undone []string
	for _, e := range f.Evidence {
		onNode := slices.ContainsFunc(nodes, func(id int32) bool { return strings.HasPrefix(e.What, fmt.Sprintf("on n%d ", id)) })
		if e.Undone && (onNode || len(nodes) == 0) {
			undone = append(undone, e.What)
		}
	}
	return undone
}

// undoneWords names the likeliest mistake, which comes first, and one more change. That is one
// which bears on the violation, if there is any.
func undoneWords(undone []string, bearsOn func(change string) bool) string {
	if len(undone) == 1 {
		return undone[0]
	}
	rest := undone[1:]
	return undone[0] + "; " + rest[max(0, slices.IndexFunc(rest, bearsOn))]
}

// UndoneBefore says what a power loss undid on a violation's nodes, if that was their last fault
// before it; "" otherwise.
func (s *Shared) UndoneBefore(v *Violation) string {
	var last *history.Fault
	for _, f := range s.Faults() {
		isLater := last == nil || f.Asked > last.Asked
		onNodes := len(v.Nodes) == 0 || slices.ContainsFunc(v.Nodes, func(id int32) bool { return slices.Contains(f.Nodes, id) })
		if f.Asked <= v.Time && isLater && onNodes {
			last = f
		}
	}
	if last == nil || undoneBy(last, v.Nodes) == nil {
		return ""
	}
	sharesPath := func(change string) bool { // a server that cannot start mostly names its file
		return slices.ContainsFunc(strings.Fields(change), func(word string) bool {
			return strings.ContainsAny(word, "./") && strings.Contains(v.Sentence, word)
		})
	}
	return fmt.Sprintf("in the power loss before (fault %d), %s", last.ID, undoneWords(undoneBy(last, v.Nodes), sharesPath))
}

// UndoneAfter says how long after a write's acknowledgement the power failed, and what that undid
// of a partition; "" if no power loss undid anything between then and a time.
func (s *Shared) UndoneAfter(write *history.Operation, until int64, partition string) string {
	var first *history.Fault
	for _, f := range s.Faults() {
		between := f.Effective >= write.Complete && f.Asked <= until
		isEarlier := first == nil || f.Asked < first.Asked
		if between && isEarlier && undoneBy(f, nil) != nil {
			first = f
		}
	}
	if first == nil {
		return ""
	}
	failed := first.Effective
	if i := slices.IndexFunc(first.Evidence, func(e history.Evidence) bool { return e.Phase == "during" }); i >= 0 {
		failed = first.Evidence[i].Time // of the kill
	}
	ofPartition := func(change string) bool { return strings.Contains(change, partition+"/") }
	before := time.Duration(max(0, failed-write.Complete)).Round(time.Millisecond)
	return fmt.Sprintf("The acknowledgement came %v before the power failed (fault %d). %s%s",
		before, first.ID, InThatPowerLoss, undoneWords(undoneBy(first, nil), ofPartition))
}

// UntestedOnDisk lists what the disk faults of a run could not reach.
func UntestedOnDisk(faults []*history.Fault) []string {
	var untested []string
	for _, f := range faults {
		for _, e := range f.Evidence {
			what := strings.TrimPrefix(e.What, "not tested: ")
			if e.Untested && !slices.Contains(untested, what) {
				untested = append(untested, what)
			}
		}
	}
	return untested
}
