package clients

import (
	"cmp"
	"slices"
	"strings"
	"sync"

	"soak/history"
	"soak/internal/kafka/clientlib"
)

// recordCounts has how often each input record was seen, by its number.
type recordCounts map[int32]int

// ranges lists the numbers that pass a test.
func (c recordCounts) ranges(passes func(number int32) bool) (all []history.RecordRange) {
	var numbers []int32
	for number := range c {
		if passes(number) {
			numbers = append(numbers, number)
		}
	}
	slices.Sort(numbers)
	for _, number := range numbers {
		if last := len(all) - 1; last >= 0 && all[last].Last+1 == number {
			all[last].Last = number
		} else {
			all = append(all, history.RecordRange{First: number, Last: number})
		}
	}
	return all
}

func everyRecord(int32) bool { return true }

// copyGroup is a consumer group that copies the input, and what its members have reported.
type copyGroup struct {
	history.ClientGroup
	tag                  string // ends its name, and begins the values of its copies
	libraries            []string
	isPinned             bool
	hasOlderTransactions bool

	mu        sync.Mutex
	acked     recordCounts
	progress  int    // records that it has reported since resetProgress
	lastError string // that a program has reported for this group
	lastLog   string // a library's last line, which may be about any group
	waits     []history.ClientWait
	hasCopied map[string]bool   // by library
	errors    map[string]string // the last one of each library
	caughtUp  int32             // the last record of the round that it has copied; 0 until then
}

func newCopyGroup(mode history.ClientMode, libraries ...clientlib.Library) *copyGroup {
	g := &copyGroup{isPinned: true, acked: recordCounts{}, hasCopied: map[string]bool{}, errors: map[string]string{}}
	for _, l := range libraries {
		g.libraries = append(g.libraries, l.Name)
		g.isPinned = g.isPinned && l.IsPinned
	}
	g.ClientGroup = history.ClientGroup{Library: strings.Join(g.libraries, " and "), Mode: mode}
	if len(libraries) == 1 {
		g.Version = libraries[0].Version
	}
	g.tag = strings.Join(g.libraries, "-") + "-" + string(mode)
	return g
}

func (g *copyGroup) locked(do func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	do()
}

func (g *copyGroup) noteCopied(library string, number int32) {
	g.locked(func() {
		g.hasCopied[library] = true
		g.acked[number]++
		g.progress++
	})
}

func (g *copyGroup) hasCopiedNothing() (is bool) {
	g.locked(func() { is = len(g.acked) == 0 })
	return is
}

func (g *copyGroup) resetProgress() {
	g.locked(func() { g.progress, g.lastError, g.lastLog = 0, "", "" })
}

// hasCaughtUp notes and reports whether the group has copied the round that ends with a record.
func (g *copyGroup) hasCaughtUp(last int32) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	for number := last - partitions + 1; number <= last; number++ {
		if g.acked[number] == 0 {
			return false
		}
	}
	g.caughtUp = last
	return true
}

func (g *copyGroup) noteWait(wait history.ClientWait) {
	g.locked(func() {
		wait.Copied = g.progress
		g.waits = append(g.waits, wait)
	})
}

// describe is for after its processes have ended.
func (g *copyGroup) describe(logs topicContents) *history.ClientCopyOp {
	op := &history.ClientCopyOp{
		ClientGroup: g.ClientGroup, Pinned: g.isPinned, OlderTransactions: g.hasOlderTransactions,
		Waits: g.waits, Acked: g.acked.ranges(everyRecord), Damage: logs.damage[g.tag],
	}
	if g.caughtUp == 0 {
		op.Error = cmp.Or(g.lastError, g.lastLog)
	}
	for _, library := range g.libraries {
		if g.caughtUp != 0 && !g.hasCopied[library] && g.errors[library] != "" {
			op.Idle = library + " has copied nothing; its last error: " + g.errors[library]
		}
	}
	copies := logs.copies[g.tag]
	op.Due = logs.input.ranges(func(number int32) bool { return number <= g.caughtUp })
	op.Found = copies.ranges(everyRecord)
	op.Repeated = copies.ranges(func(number int32) bool { return copies[number] > max(1, logs.input[number]) })
	return op
}
