// Package ledger knows, while an application is tested, where each token is. Package app steers by
// it: how fast to write, when output flows again, when to stop. It gives no verdict: checkers read
// the history.
//
//	n := l.Next(lane, sample, false)
//	l.Written(n, offset)
//	l.Out(n, "invoices", 1)
//
// A lane is a partition of the input, or the command that hands tokens over.
package ledger

import (
	"slices"
	"sync"
	"time"

	"soak/history"
)

const (
	// quick is the latency below which the application can take a longer queue.
	quick = 1500 * time.Millisecond
	// burst is the distance of outputs that come in one batch.
	burst = 10 * time.Millisecond
)

type entry struct {
	lane    int
	sample  int
	offset  int64 // -1 until it is known
	began   time.Time
	probe   bool
	refused bool  // its write failed
	parked  bool  // it is a dead letter in a topic that is no output
	sent    bool  // a Produce request with it has reached a broker
	copies  []int // by output
}

// normal are the fewest and the most copies of a token in one output, without faults.
type normal struct{ least, most int }

// Ledger is safe for concurrent use. Tokens are numbered from 1, in the order of each lane.
type Ledger struct {
	Lanes []history.TopicPartition
	// DeadLetters is the output in which duplicates do not count, if any.
	DeadLetters string

	places []string

	mu      sync.Mutex
	entries []entry
	newest  []int            // by lane: the highest token that is out
	moved   []time.Time      // by lane: when any copy came out
	normal  map[int][]normal // by sample and output; nil until Calibrate
	behind  time.Time        // when a token last came out far later than without faults
	fresh   int              // tokens that are out
	pace    Pace
	first   time.Time // of any output
	last    time.Time
	outputs int
}

// Pace is how fast the application was without faults.
type Pace struct {
	Out     int           // tokens that came out, without probes
	Quick   int           // those of them that did not queue for long
	Latency time.Duration // the longest
	Gap     time.Duration // the mean time between two outputs; 0: not known yet
}

// New returns an empty ledger.
func New(lanes []history.TopicPartition, outputs []string) *Ledger {
	return &Ledger{Lanes: lanes, places: outputs, newest: make([]int, len(lanes)), moved: make([]time.Time, len(lanes))}
}

// Next numbers a token that is about to be written.
func (l *Ledger) Next(lane, sample int, probe bool) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.entries = append(l.entries, entry{
		lane: lane, sample: sample, offset: -1, began: time.Now(), probe: probe, copies: make([]int, len(l.places)),
	})
	return len(l.entries)
}

// Last is the highest number so far.
func (l *Ledger) Last() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.entries)
}

// change reports whether there is such a token: an application may write anything.
func (l *Ledger) change(n int, do func(*entry)) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	known := n >= 1 && n <= len(l.entries)
	if known {
		do(&l.entries[n-1])
	}
	return known
}

// Written notes a write that succeeded.
func (l *Ledger) Written(n int, offset int64) { l.change(n, func(e *entry) { e.offset = offset }) }

// Refused notes a write that did not. Its token is not owed.
func (l *Ledger) Refused(n int) { l.change(n, func(e *entry) { e.refused = true }) }

// Park notes a dead letter outside the outputs, and reports whether that is news. Its token is no
// longer owed.
func (l *Ledger) Park(n int) (news bool) {
	l.change(n, func(e *entry) { news, e.parked = !e.parked, true })
	return news
}

// Sent notes that the application has sent a token on to a broker.
func (l *Ledger) Sent(n int) { l.change(n, func(e *entry) { e.sent = true }) }

// Out notes more or fewer copies in an output, and reports whether Soak has made this token.
func (l *Ledger) Out(n int, output string, copies int) bool {
	return l.change(n, func(e *entry) {
		now, fresh := time.Now(), slices.Max(e.copies) == 0
		e.copies[slices.Index(l.places, output)] += copies
		l.newest[e.lane], l.moved[e.lane] = max(l.newest[e.lane], n), now
		if now.Sub(e.began) > max(quick, 2*l.pace.Latency) {
			l.behind = now
		}
		if !fresh {
			return
		}
		if l.fresh++; l.normal == nil {
			l.measure(e, now)
		}
	})
}

// CatchingUp is when the application last worked on a backlog. Some clients take one partition at a
// time, so the others are not stuck meanwhile.
func (l *Ledger) CatchingUp() time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.behind
}

// Progress grows whenever a token comes out for the first time.
func (l *Ledger) Progress() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.fresh
}

// Samples counts those of which at least so many tokens are owed.
func (l *Ledger) Samples(tokens int) (n int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	owed := map[int]int{}
	for _, e := range l.entries {
		if !e.owed() {
			continue
		}
		if owed[e.sample]++; owed[e.sample] == tokens {
			n++
		}
	}
	return n
}

// In lists the owed tokens that an output has.
func (l *Ledger) In(output string) (all []Token) {
	l.mu.Lock()
	defer l.mu.Unlock()
	place := slices.Index(l.places, output)
	for i, e := range l.entries {
		if place >= 0 && e.owed() && e.copies[place] > 0 {
			all = append(all, l.token(i))
		}
	}
	return all
}

func (l *Ledger) measure(e *entry, now time.Time) {
	if !e.probe {
		took := now.Sub(e.began)
		l.pace.Out++
		l.pace.Latency = max(l.pace.Latency, took)
		if took < quick || now.Sub(l.last) < burst {
			l.pace.Quick++
		}
	}
	if l.outputs++; l.outputs == 1 {
		l.first = now
	} else {
		l.pace.Gap = max(1, now.Sub(l.first)/time.Duration(l.outputs-1))
	}
	l.last = now
}

// spread finds how many copies the tokens up to mark have, by sample, and counts them all. It needs
// mu.
func (l *Ledger) spread(mark int) (by map[int][]normal, all int) {
	by = map[int][]normal{}
	for _, e := range l.entries[:mark] {
		if !e.owed() {
			continue
		}
		for i, n := range e.copies {
			if all += n; i == len(by[e.sample]) {
				by[e.sample] = append(by[e.sample], normal{n, n})
			}
			was := &by[e.sample][i]
			*was = normal{min(was.least, n), max(was.most, n)}
		}
	}
	return by, all
}

// Even reports whether each output has the tokens up to mark of each sample equally often, and
// each but the dead letters has some. It also counts the copies, which shows whether more are
// coming.
func (l *Ledger) Even(mark int) (even bool, copies int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	by, copies := l.spread(mark)
	for i, place := range l.places {
		reached := place == l.DeadLetters
		for _, n := range by {
			if n[i].least != n[i].most {
				return false, copies
			}
			reached = reached || n[i].least > 0
		}
		if !reached {
			return false, copies
		}
	}
	return true, copies
}

// Calibrate ends the time without faults. The tokens up to mark show how many copies are normal. It
// returns the most that each token of a sample has in one output.
func (l *Ledger) Calibrate(mark int) (copies int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.normal, _ = l.spread(mark)
	for _, outputs := range l.normal {
		for _, n := range outputs {
			copies = max(copies, n.least)
		}
	}
	return copies
}

// Pace is final after Calibrate.
func (l *Ledger) Pace() Pace {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.pace
}

func (e *entry) owed() bool { return !e.probe && !e.refused && !e.parked }

// Backlog counts the tokens that the application has not reached. Lost ones are not among them.
func (l *Ledger) Backlog() (n int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for i := slices.Min(l.newest); i < len(l.entries); i++ {
		if e := &l.entries[i]; !e.refused && i >= l.newest[e.lane] {
			n++
		}
	}
	return n
}

// Behind lists the lanes of which no token above mark is out, and when one of them last moved.
func (l *Ledger) Behind(mark int) (lanes []int, moved time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for lane, newest := range l.newest {
		if newest <= mark {
			if lanes = append(lanes, lane); l.moved[lane].After(moved) {
				moved = l.moved[lane]
			}
		}
	}
	return lanes, moved
}

// Newest returns the last token of a lane that was not refused; the zero value if there is none.
func (l *Ledger) Newest(lane int) Token {
	l.mu.Lock()
	defer l.mu.Unlock()
	for i, e := range slices.Backward(l.entries) {
		if e.lane == lane && !e.refused {
			return l.token(i)
		}
	}
	return Token{}
}

// Token is one that the ledger tells of.
type Token struct {
	Number    int
	Sample    int
	At        history.PartitionOffset // its Offset is -1 while it is being written
	Began     time.Time
	Sent      bool
	Overtaken bool // a later token of its lane is out
}

// Token returns the one with this number; the zero value if there is none.
func (l *Ledger) Token(n int) (t Token) {
	l.change(n, func(*entry) { t = l.token(n - 1) })
	return t
}

func (l *Ledger) token(i int) Token {
	e := &l.entries[i]
	at := history.PartitionOffset{TopicPartition: l.Lanes[e.lane], Offset: e.offset}
	return Token{Number: i + 1, Sample: e.sample, At: at, Began: e.began, Sent: e.sent, Overtaken: l.newest[e.lane] > i+1}
}

// Missing lists the owed tokens above from and up to mark that are not out, or only in part.
func (l *Ledger) Missing(from, mark int) (missing []Token) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for i := from; i < mark; i++ {
		if e := &l.entries[i]; e.owed() && l.lacks(e) {
			missing = append(missing, l.token(i))
		}
	}
	return missing
}

// lacks follows the checker: an output that only some tokens reach is enough, and else each output
// needs its normal copies. A duplicate in one does not make up for another.
func (l *Ledger) lacks(e *entry) bool {
	short := false
	for i, n := range l.normal[e.sample] {
		if n.least == 0 && e.copies[i] > 0 {
			return false
		}
		short = short || e.copies[i] < n.least
	}
	return short || slices.Max(e.copies) == 0
}

// Repeated lists the tokens that are out more often than is normal.
func (l *Ledger) Repeated() (numbers []int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for number, e := range l.entries {
		for i, n := range l.normal[e.sample] {
			if e.copies[i] > max(1, n.most) && l.places[i] != l.DeadLetters {
				numbers = append(numbers, number+1)
				break
			}
		}
	}
	return numbers
}
