package checkers

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"soak/history"
)

// Kinds of violation of errors-quiet.
const (
	KindFailingInQuiet = "failing-in-quiet" // a share of failed operations that no fault explains
	KindUnexpected     = "unexpected-error" // a server met an error that it has no code for
)

const (
	// quietErrors is how many of a hundred operations may fail in time without faults. A correct broker
	// refuses a request now and then, for example while it moves a partition's leader.
	quietErrors = 5
	// quietAttempts is the lowest number of operations of one kind for which a share is judged.
	quietAttempts = 100
	// quietMoves is how many refusals by an old leader are excused: leaders move without faults too.
	quietMoves = 9
	// warmUp is how long a cluster that Soak did not start may take to get used to the load (ns). The first
	// writes to Kafka take seconds, because Java has not compiled their way yet.
	warmUp = 10 * nanosOfSecond
)

// errorsQuiet finds operations that keep failing though nothing is wrong: a codec that a broker
// lacks, a request that it does not know. Clients try again, so every other checker may
// hold. It also finds each answer by which a server admits a bug of its own.
type errorsQuiet struct {
	violations
	of    map[string]map[int64]*tally
	sends map[string][]history.Request // by kind
	// doubtful has the first attempt of each second that met an unexpected error which a fault
	// might explain.
	doubtful map[int64]*history.Operation

	writers map[uint32]string // the class of each producer
}

// tally counts the operations of one kind that began within a second.
type tally struct {
	all, failed int64
	moved       int64              // of those that failed: refused by a node that does not lead any more
	first       *history.Operation // that failed
	doubtful    *history.Operation // the first that met an unexpected error, which a fault might explain
	until       int64              // when the last of those that failed was given up
}

func newErrorsQuiet(s *shared) *errorsQuiet {
	return &errorsQuiet{violations: violations{shared: s, id: ErrorsQuiet}, of: map[string]map[int64]*tally{}, sends: map[string][]history.Request{}, doubtful: map[int64]*history.Operation{}, writers: map[uint32]string{}}
}

// attempt names the class in which an operation's failure counts, "" if in none.
func attempt(op *history.Operation) string {
	if p := op.Payload(); p != nil {
		return p.Class(op)
	}
	return ""
}

// class is attempt, which words the class of a producer's writes only once.
func (c *errorsQuiet) class(op *history.Operation) string {
	p, ok := op.Payload().(*history.ProduceOp)
	if !ok {
		return attempt(op)
	}
	class, known := c.writers[p.Producer]
	if !known {
		class = p.Class(op)
		c.writers[p.Producer] = class
	}
	return class
}

// consumerFetches can violate, but do not count as judged: a fetch without an answer leaves no
// record, so a low share of failures proves nothing.
const consumerFetches = history.ClassFetches

// Operation implements Checker.
func (c *errorsQuiet) Operation(op *history.Operation) {
	if a := op.Attempt(); a != nil {
		c.attempted(op, a)
		return
	}
	if op.Sticky() { // it asks a node that cannot serve it, on purpose
		if unexpected(op.Error) && !c.traits().mayErrInFaults {
			c.unexpected(op)
		}
		return
	}
	kind := c.class(op)
	if kind == "" || op.Complete == 0 || failedByQuota(op) {
		return
	}
	seconds := c.of[kind]
	if seconds == nil {
		seconds = map[int64]*tally{}
		c.of[kind], c.sends[kind] = seconds, requestsOf(op)
	}
	at := op.Invoke / nanosOfSecond
	s := seconds[at]
	if s == nil {
		s = &tally{}
		seconds[at] = s
	}
	s.all++
	if op.Outcome == history.OK {
		return
	}
	_, whole := op.Payload().(*history.TransactionOp) // its error is that of one of its attempts
	switch {
	case strings.HasPrefix(op.Error, "NOT_LEADER"):
		s.moved++
	case !unexpected(op.Error), whole:
	case !c.traits().mayErrInFaults:
		c.unexpected(op)
	case s.doubtful == nil:
		s.doubtful = op
	}
	if s.failed++; s.first == nil {
		s.first = op
	}
	s.until = max(s.until, op.Complete)
}

// attempted looks for an unexpected error in the answer to one request. Other errors are normal
// there. A coordinator gives this one when a fault keeps it from writing to its log.
func (c *errorsQuiet) attempted(op *history.Operation, a *history.Attempt) {
	switch at := op.Invoke / nanosOfSecond; {
	case !unexpected(op.Error):
	case a.Request == history.RequestProduce && !c.traits().mayErrInFaults:
		c.unexpected(op)
	case c.doubtful[at] == nil:
		c.doubtful[at] = op
	}
}

const nanosOfSecond = int64(1e9)

// unexpected reports whether a server met an error that it did not foresee, such as an exception
// that nothing caught. The reference broker and Kafka with KRaft have a code for each error that a
// fault may cause, so no fault excuses this one. Other servers give it for lack of a better one,
// too.
func unexpected(text string) bool {
	code, is := strings.CutPrefix(text, "UNKNOWN_SERVER_ERROR")
	return is && (!strings.HasPrefix(code, " (") || strings.HasPrefix(code, " (-1)")) // older runs gave this name to all codes that they did not know
}

func (c *errorsQuiet) unexpected(op *history.Operation) {
	if c.counted(KindUnexpected) {
		return
	}
	asked := "a request"
	switch {
	case op.Produce != nil:
		asked = fmt.Sprintf("a write to %s-%d", op.Produce.Topic, op.Produce.Partition)
	case op.Consume != nil:
		asked = fmt.Sprintf("a fetch of %s-%d", op.Consume.Topic, op.Consume.Partition)
	case op.Meta != nil:
		asked = fmt.Sprintf("a topic operation (%s) on %s", op.Meta.Kind, op.Meta.Name)
	case op.Attempt() != nil:
		asked = requestWords(op)
	case op.Tagged != nil:
		asked = "one of the " + attempt(op)
	}
	who, by := "a node", []int32(nil)
	if c.run.IsNode(op.Node) {
		who, by = node(op.Node), []int32{op.Node}
	}
	c.report(KindUnexpected, by, c.answerTo(op), fmt.Sprintf("%s met an error that it did not expect: it answered %s with %s", who, asked, op.Error), op)
}

// requestWords names an attempt: "Produce v9 of transaction T2.17 to out-1".
func requestWords(op *history.Operation) string {
	text := fmt.Sprintf("%s v%d", op.Attempt().Request, op.Attempt().Version)
	r, ok := op.Payload().(*history.TxnRequestOp)
	if !ok || r.Txn == (history.TxnID{}) {
		return text + " of " + cmp.Or(op.Client, "a client")
	}
	text += " of transaction " + r.Txn.String()
	if len(r.Partitions) == 1 {
		text += " to " + r.Partitions[0].String()
	}
	return text
}

// Finish implements Checker.
func (c *errorsQuiet) Finish() Verdict {
	var judged, worst int64
	stalls := c.stallWindows()
	windows := without(c.quiet(), stalls)
	for _, at := range slices.Sorted(maps.Keys(c.doubtful)) { // a cold server is slow, but meets no such error
		if op := c.doubtful[at]; slices.ContainsFunc(windows, func(w window) bool { return w.from <= op.Invoke && op.Complete <= w.to }) {
			c.unexpected(op)
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(c.of)) {
		windows := c.warm(without(c.quietFor(c.sends[kind]...), stalls))
		for _, at := range slices.Sorted(maps.Keys(c.of[kind])) {
			op := c.of[kind][at].doubtful
			if op != nil && slices.ContainsFunc(windows, func(w window) bool { return w.from <= op.Invoke && op.Complete <= w.to }) {
				c.unexpected(op)
			}
		}
		all, failed, first := c.count(c.of[kind], windows)
		if all < quietAttempts {
			continue
		}
		if kind != consumerFetches {
			judged += all
			worst = max(worst, failed*100/all)
		}
		if failed*100 <= all*quietErrors {
			continue
		}
		sentence := fmt.Sprintf("%d of %d %s failed in fault-free time, more than %d %%; the first: %s", failed, all, kind, quietErrors, cmp.Or(first.Error, string(first.Outcome)))
		if c.run.HarnessError != "" {
			c.excused = append(c.excused, sentence+"; the harness failed: "+c.run.HarnessError)
			continue
		}
		if _, unexplained, _ := c.count(c.unstarved(c.of[kind]), windows); unexplained*100 <= all*quietErrors {
			c.excused = append(c.excused, sentence+"; the machine was starved meanwhile: "+starvedAdvice)
			continue
		}
		c.report(KindFailingInQuiet, nil, Facts{}, sentence, first)
	}
	return c.quietVerdict(judged, fmt.Sprintf("of %s in fault-free time, at most %d %% of a kind failed", plural(judged, "operation"), worst),
		fmt.Sprintf("no kind of operation was seen %d times in fault-free time", quietAttempts))
}

// warm leaves out the time in which a server gets used to the load.
func (c *errorsQuiet) warm(windows []window) []window {
	if len(windows) == 0 || !c.traits().mayWarmUp {
		return windows
	}
	begin := windows[0].from
	return without(windows, []stallWindow{{window: window{begin, begin + warmUp}}})
}

// count adds up the seconds that lie in a window with all their failures, but for the excused ones.
func (c *errorsQuiet) count(seconds map[int64]*tally, windows []window) (all, failed int64, first *history.Operation) {
	var moved int64
	// A producer that gives a batch up gives up all behind it. Other servers are slow enough for a
	// batch of the warm-up or of a fault to take those of quiet time with it, until this time.
	var dragged int64
	for _, at := range slices.Sorted(maps.Keys(seconds)) {
		s := seconds[at]
		from := at * nanosOfSecond
		for len(windows) > 0 && windows[0].to < from {
			windows = windows[1:]
		}
		if len(windows) == 0 {
			break
		}
		if from < windows[0].from || max(from+nanosOfSecond, s.until) > windows[0].to {
			dragged = max(dragged, s.until)
			continue
		}
		if from <= dragged && c.traits().mayWarmUp {
			continue
		}
		all, failed, moved = all+s.all, failed+s.failed, moved+s.moved
		if first == nil {
			first = s.first
		}
	}
	return all, failed - min(moved, quietMoves), first
}

// without cuts stalls out of windows. Both are disjoint and ascending.
func without(windows []window, stalls []stallWindow) []window {
	var out []window
	for _, w := range windows {
		for _, s := range stalls {
			if s.to <= w.from || s.from >= w.to {
				continue
			}
			if s.from > w.from {
				out = append(out, window{w.from, s.from})
			}
			w.from = s.to
		}
		if w.from < w.to {
			out = append(out, w)
		}
	}
	return out
}
