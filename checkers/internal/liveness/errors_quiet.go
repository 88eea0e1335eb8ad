package liveness

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"soak/checkers/internal/judge"
	"soak/history"
)

const (
	// quietErrors is how many of a hundred operations may fail in time without faults. A correct broker
	// refuses a request now and then, for example while it moves a partition's leader.
	quietErrors = 5
	// quietAttempts is the lowest number of operations of one kind for which a share is judged.
	quietAttempts = 100
	// quietMoves is how many refusals by an old leader are excused: leaders move without faults too.
	quietMoves = 9
	// movesApart is the rest after which further refusals are those of another move (ns).
	movesApart = 60 * judge.NanosOfSecond
	// warmUp is how long a cluster that Soak did not start may take to get used to the load (ns). The first
	// writes to Kafka take seconds, because Java has not compiled their way yet.
	warmUp = 10 * judge.NanosOfSecond
)

// ErrorsQuietID is the id in verdicts.
const ErrorsQuietID = "errors-quiet"

// ErrorsQuiet is a line of the table of checkers.
var ErrorsQuiet = &judge.Entry{
	Info: judge.Info{
		ID: ErrorsQuietID, Family: ErrorsQuietID,
		Short: "operations fail only for a reason",
		What:  "no server reports an unexpected error, and operations in fault-free time succeed",
	},
	Kinds: judge.Kinds{
		judge.KindFailingInQuiet: "",
		judge.KindUnexpected:     "",
	},
	New: newErrorsQuiet,
}

// errorsQuiet finds operations that keep failing though nothing is wrong: a codec that a broker
// lacks, a request that it does not know. Clients try again, so every other checker may
// hold. It also finds each answer by which a server admits a bug of its own.
type errorsQuiet struct {
	judge.Base
	of    map[string]map[int64]*tally
	sends map[string][]history.Request // by kind
	// doubtful are the operations that met an unexpected error which a fault might explain.
	doubtful map[doubtKey]*doubt

	writers map[uint32]string // the class of each producer
}

// doubtKey is a second, a node and a kind of operation; "" for attempts.
type doubtKey struct {
	second int64
	kind   string
	node   int32
}

// doubt is the first of some operations, and their number.
type doubt struct {
	op    *history.Operation
	count int64
}

func (c *errorsQuiet) doubt(op *history.Operation, kind string) {
	key := doubtKey{op.Invoke / judge.NanosOfSecond, kind, op.Node}
	if c.doubtful[key] == nil {
		c.doubtful[key] = &doubt{op: op}
	}
	c.doubtful[key].count++
}

// tally counts the operations of one kind that began within a second.
type tally struct {
	all, failed    int64
	moved          int64              // of those that failed: refused by a node that does not lead any more
	outright       int64              // of those that failed: at once, and no slow node explains that
	refused        int64              // of those that failed: at once, and not for a change of leader
	throttled      int64              // of those that failed: because of a quota
	first          *history.Operation // that failed otherwise
	firstThrottled *history.Operation
	until          int64 // when the last of those that failed was given up
}

func newErrorsQuiet(b judge.Base) judge.Checker {
	return &errorsQuiet{Base: b, of: map[string]map[int64]*tally{}, sends: map[string][]history.Request{}, doubtful: map[doubtKey]*doubt{}, writers: map[uint32]string{}}
}

// attempt names the class in which an operation's failure counts, "" if in none.
func attempt(op *history.Operation) string {
	switch p := op.Payload().(type) {
	case nil:
		return ""
	case *history.AdminOp:
		return adminClass(op, p)
	default:
		return p.Class(op)
	}
}

// adminChanges begins the classes of administrators. Like consumerFetches they can violate, and do
// not count as judged: of their failures, only the prompt refusals of changes count.
const adminChanges = "changes of an administrator's "

// adminClass leaves out descriptions, whose failures are not recorded, and timeouts, as these
// clients are hasty on purpose. A change that is meant to be refused is not recorded either.
func adminClass(op *history.Operation, p *history.AdminOp) string {
	const prompt = judge.NanosOfSecond * 9 / 10
	if len(p.Sets) == 0 || op.Outcome != history.OK && op.Complete-op.Invoke >= prompt && !unexpected(op.Error) {
		return ""
	}
	return adminChanges + string(p.Object)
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
		if unexpected(op.Error) && !c.Traits().MayErrInFaults {
			c.unexpected(op)
		}
		return
	}
	kind := c.class(op)
	if kind == "" || op.Complete == 0 {
		return
	}
	seconds := c.of[kind]
	if seconds == nil {
		seconds = map[int64]*tally{}
		c.of[kind], c.sends[kind] = seconds, judge.RequestsOf(op)
	}
	at := op.Invoke / judge.NanosOfSecond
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
	case judge.FailedByQuota(op):
		s.failed, s.throttled, s.firstThrottled = s.failed+1, s.throttled+1, cmp.Or(s.firstThrottled, op)
		return
	case strings.HasPrefix(op.Error, "NOT_LEADER"):
		s.moved++
	case !unexpected(op.Error), whole:
	case !c.Traits().MayErrInFaults && !strings.HasPrefix(kind, adminChanges): // a coordinator may, in a fault
		c.unexpected(op)
	default:
		c.doubt(op, kind)
	}
	if s.failed++; s.first == nil {
		s.first = op
	}
	s.outright += int64(judge.Btoi(judge.RefusedOutright(op)))
	s.refused += int64(judge.Btoi(judge.Refused(op)))
	s.until = max(s.until, op.Complete)
}

// attempted looks for an unexpected error in the answer to one request. Other errors are normal
// there. A coordinator gives this one when a fault keeps it from writing to its log.
func (c *errorsQuiet) attempted(op *history.Operation, a *history.Attempt) {
	switch {
	case !unexpected(op.Error):
	case a.Request == history.RequestProduce && !c.Traits().MayErrInFaults:
		c.unexpected(op)
	default:
		c.doubt(op, "")
	}
}

// unexpected reports whether a server met an error that it did not foresee, such as an exception
// that nothing caught. The reference broker and Kafka with KRaft have a code for each error that a
// fault may cause, so no fault excuses this one. Other servers give it for lack of a better one,
// too.
func unexpected(text string) bool {
	code, is := strings.CutPrefix(text, "UNKNOWN_SERVER_ERROR")
	return is && (!strings.HasPrefix(code, " (") || strings.HasPrefix(code, " (-1)")) // older runs gave this name to all codes that they did not know
}

func (c *errorsQuiet) unexpected(op *history.Operation) {
	if !c.Counted(judge.KindUnexpected) {
		c.Violate(c.unexpectedError(op))
	}
}

func (c *errorsQuiet) unexpectedError(op *history.Operation) judge.Violation {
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
	if c.Run.IsNode(op.Node) {
		who, by = judge.NodeName(op.Node), []int32{op.Node}
	}
	return judge.ShownBy(judge.KindUnexpected, by, c.AnswerTo(op), fmt.Sprintf("%s met an error that it did not expect: it answered %s with %s", who, asked, op.Error), op)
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

// judgeDoubts reports the unexpected errors that a fault might explain.
func (c *errorsQuiet) judgeDoubts() {
	calm := map[string][]judge.Window{}
	for _, key := range slices.SortedFunc(maps.Keys(c.doubtful), func(a, b doubtKey) int {
		return cmp.Or(cmp.Compare(a.second, b.second), cmp.Compare(a.kind, b.kind), cmp.Compare(a.node, b.node))
	}) {
		if _, known := calm[key.kind]; !known {
			calm[key.kind], _ = c.calmWithin(c.Calm(judge.ForClients).Ignoring(c.IsStep), key.kind) // no step explains one
		}
		d := c.doubtful[key]
		found, w := judge.Anomaly{Violation: c.unexpectedError(d.op), Count: d.count}, judge.Window{From: d.op.Invoke, To: d.op.Complete}
		// Operations other than these may have passed through further nodes.
		direct := d.op.Produce != nil || d.op.Consume != nil || d.op.Attempt() != nil
		starvation, wasStarved := c.StarvedBefore(w)
		switch {
		case judge.Inside(calm[key.kind], w):
		case !direct || c.Timeline().MayFailClients(key.node, w):
			place := "a node"
			if c.Run.IsNode(d.op.Node) {
				place = judge.NodeName(d.op.Node)
			}
			found = found.Plead(judge.Grounds{Excuse: judge.ExcuseDisturbed, Place: place, Window: w, Why: "it was not fault-free time, and this server may have no better code for that"})
		case wasStarved: // that may be like a fault of the node, but nothing shows it
			found = found.Plead(starvation)
		}
		c.Suspect(found)
	}
}

// calmFor is the quiet time of a kind of operation, without stalls and the server's warm-up.
func (c *errorsQuiet) calmFor(kind string) (calm []judge.Window, cold judge.Window) {
	return c.calmWithin(c.Calm(judge.ForClients), kind)
}

func (c *errorsQuiet) calmWithin(quiet judge.Calm, kind string) (calm []judge.Window, cold judge.Window) {
	if kind == "" { // a cold server is slow, but meets no unexpected error
		return judge.Without(quiet.Until(c.LoadEnd()), c.StallTimes()), cold
	}
	calm = judge.Without(quiet.Sending(c.sends[kind]...).Until(c.LoadEnd()), c.StallTimes())
	if len(calm) == 0 || !c.Traits().MayWarmUp {
		return calm, cold
	}
	cold = judge.Window{From: calm[0].From, To: calm[0].From + warmUp}
	return judge.Without(calm, []judge.Window{cold}), cold
}

// Finish implements Checker.
func (c *errorsQuiet) Finish() judge.Verdict {
	c.judgeDoubts()
	var judged, worst int64
	var kinds []judge.Measure // one with too few operations is missing
	stalls := c.StallWindows()
	for _, kind := range slices.Sorted(maps.Keys(c.of)) {
		if all, failed := c.judgeShare(kind, stalls); all >= quietAttempts && kind != consumerFetches && !strings.HasPrefix(kind, adminChanges) {
			judged += all
			worst = max(worst, failed*100/all)
			kinds = append(kinds, judge.Measure{Name: "judged: " + kind, Seen: all})
		}
	}
	v := c.QuietVerdict(judged, fmt.Sprintf("of %s in fault-free time, at most %d %% of a kind failed", judge.Plural(judged, "operation"), worst),
		fmt.Sprintf("no kind of operation was seen %d times in fault-free time", quietAttempts))
	v.Measures = append(v.Measures, kinds...)
	return v
}
