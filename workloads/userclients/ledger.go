package userclients

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"soak/history"
)

// recordID is a record's producer, by its tag, and its number.
type recordID struct {
	producer string
	number   int
}

func parseRecordID(producer, number string) (_ recordID, isValid bool) {
	n, err := strconv.Atoi(number)
	return recordID{producer, n}, err == nil
}

// send is the outcome of one. Its times are Unix ns.
type send struct {
	began, ended int64
	isAcked      bool
}

// delivery is when a consumer first got a record, and how often it did.
type delivery struct {
	first int64
	count int
}

// client is what one producer or consumer has reported.
type client struct {
	history.UserClientOp // without seconds
	deliveries           map[recordID]delivery
	errors               map[int64]*history.ClientSecond // by their second
	lastError            string
	hasWorked, isDone    bool
}

// ledger has the reports of all clients. Many goroutines may use it.
type ledger struct {
	mu      sync.Mutex
	clients map[string]*client // by tag
	refused []*client
	sends   map[recordID]send
	// warmUntil ends the warm-up, in which clients connect and join their groups.
	warmUntil int64
	// readFrom is when Soak began to read the topic, which may lack the records of later sends.
	readFrom int64
}

func newLedger() *ledger { return &ledger{clients: map[string]*client{}, sends: map[recordID]send{}} }

func (l *ledger) add(tag string, described history.UserClientOp) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.clients[tag] = &client{UserClientOp: described, deliveries: map[recordID]delivery{}, errors: map[int64]*history.ClientSecond{}}
}

// take notes a program's report. If it cannot read one, that record has no outcome.
func (l *ledger) take(now int64, report []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(report) < 2 || l.clients[report[1]] == nil {
		return
	}
	kind, tag, rest := report[0], report[1], report[2:]
	c := l.clients[tag]
	switch {
	case kind == "done":
		c.isDone = true
	case kind == "refused":
		c.noteError(now, rest)
		c.Refused, c.errors = c.lastError, nil
		l.refused = append(l.refused, c)
		delete(l.clients, tag)
	case kind == "error":
		c.noteError(now, rest)
	case len(rest) < 2:
	case kind == "got":
		if id, isValid := parseRecordID(rest[0], rest[1]); isValid {
			before := c.deliveries[id]
			c.deliveries[id], c.hasWorked = delivery{first: cmp.Or(before.first, now), count: before.count + 1}, true
		}
	case kind == "acked", kind == "failed":
		id, isValid := parseRecordID(tag, rest[0])
		micros, err := strconv.ParseInt(rest[1], 10, 64)
		if !isValid || err != nil {
			return
		}
		s := send{began: now - micros*int64(time.Microsecond), ended: now, isAcked: kind == "acked"}
		l.sends[id], c.hasWorked = s, c.hasWorked || s.isAcked
		if !s.isAcked {
			c.noteError(s.began, rest[2:])
		}
	}
}

func secondOf(at int64) int64 { return at - at%int64(time.Second) }

func (c *client) noteError(at int64, words []string) {
	const longestQuote = 200
	text := strings.Join(words, " ")
	c.lastError = strings.ToValidUTF8(text[:min(len(text), longestQuote)], "")
	second := secondOf(at)
	if c.errors[second] == nil {
		c.errors[second] = &history.ClientSecond{Start: second, Error: c.lastError}
	}
	c.errors[second].Errors++
}

// all reports whether each client passes a test.
func (l *ledger) all(passes func(*client) bool) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return !slices.ContainsFunc(slices.Collect(maps.Values(l.clients)), func(c *client) bool { return !passes(c) })
}

func (l *ledger) endWarmUp(now int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.warmUntil = now
}

func (l *ledger) beginRead(now int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.readFrom = now
}

func (c *client) isProducer() bool { return c.Acks != "" }

// lacks counts the stored records that a consumer has not got.
func (c *client) lacks(stored map[recordID]int) (count int) {
	for id := range stored {
		if !c.isProducer() && c.deliveries[id].count == 0 {
			count++
		}
	}
	return count
}

// operations describes each client, a minute at a time. stored has how often the topic has each
// record. If the topic could not be read, unread says why.
func (l *ledger) operations(stored map[recordID]int, unread string) (ops []*history.UserClientOp) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, tag := range slices.Sorted(maps.Keys(l.clients)) {
		c := l.clients[tag]
		first := c.UserClientOp
		first.Unjudged = cmp.Or(c.whyUnjudged(stored), unread)
		seconds := l.secondsOf(tag, stored, unread == "")
		if len(seconds) == 0 {
			ops = append(ops, &first)
		}
		for minute := range slices.Chunk(seconds, 60) {
			op := first
			op.Seconds, first.Unjudged = minute, ""
			ops = append(ops, &op)
		}
	}
	return append(ops, l.refusals()...)
}

// refusals describe the clients whose library does not take their properties. A file is for one
// library, so only a client that no library runs is unjudged.
func (l *ledger) refusals() (ops []*history.UserClientOp) {
	for _, c := range l.refused {
		op := c.UserClientOp
		isTwin := func(other *client) bool { return other.Client == c.Client && other.Acks == c.Acks }
		if !slices.ContainsFunc(slices.Collect(maps.Values(l.clients)), isTwin) {
			op.Unjudged = "no library takes its properties: " + c.Refused
		}
		ops = append(ops, &op)
	}
	return ops
}

func (c *client) whyUnjudged(stored map[recordID]int) (why string) {
	switch lacking := c.lacks(stored); {
	case !c.hasWorked:
		why = "it has never worked"
	case c.isProducer() && !c.isDone:
		why = "its last sends have had no outcome"
	case lacking > 0:
		why = "it has not got " + strconv.Itoa(lacking) + " of the topic's records"
	default:
		return ""
	}
	return why + "; its last error: " + cmp.Or(c.lastError, "none")
}

func (l *ledger) secondsOf(tag string, stored map[recordID]int, isRead bool) (seconds []history.ClientSecond) {
	c, byStart := l.clients[tag], maps.Clone(l.clients[tag].errors)
	for id, s := range l.sends {
		got := c.deliveries[id]
		if id.producer != tag && got.count == 0 {
			continue
		}
		start := secondOf(s.began)
		if byStart[start] == nil {
			byStart[start] = &history.ClientSecond{Start: start}
		}
		second, waited := byStart[start], s.ended-s.began
		if !c.isProducer() {
			waited = max(0, got.first-s.ended)
		}
		if s.began >= l.warmUntil {
			second.Waits = append(second.Waits, waited/int64(time.Microsecond))
		}
		switch {
		case !c.isProducer():
			second.Records++
			second.Repeated += btoi(isRead && got.count > max(1, stored[id]))
		case s.isAcked:
			second.Records++
			second.Lost += btoi(isRead && s.ended <= l.readFrom && stored[id] == 0)
			second.Repeated += btoi(stored[id] > 1)
		}
	}
	for _, start := range slices.Sorted(maps.Keys(byStart)) {
		slices.Sort(byStart[start].Waits)
		seconds = append(seconds, *byStart[start])
	}
	return seconds
}

func btoi(b bool) int {
	if b {
		return 1
	}
	return 0
}
