// Package late decides which messages between nodes a fault holds back. The simulator and the
// driver process show it each message, and do the holding.
//
//	census := late.NewCensus(now, session)
//	rule := census.Rule(spec, nodes, seed, now)
//	census.See("AlterPartition", now)
//	if m := rule.Take(late.Message{…}, now); m != nil { … m.Released = now }
//
// A fault that names no type takes the first message whose type it has waited long enough for. It
// waits longer for a type that passes all the time, and for one that has met its transition before.
// So it prefers rare and untried types, even those that it has never seen.
//
// The package reads no clock, and is not safe for concurrent use.
package late

import (
	"time"

	"soak/history"
)

// Census knows how common each type of request is, and which pairs the faults have tried.
type Census struct {
	began    int64
	patience time.Duration
	types    map[string]*presence
	tried    map[history.LatePair]int
}

// presence counts the seconds in which a type has passed.
type presence struct {
	seconds    int64
	lastSecond int64
}

// longestPatience is enough for a cluster to act on a fault's end.
const longestPatience = 3 * time.Second

// NewCensus is for a cluster that starts now. Its session timeout tells how slow it is.
func NewCensus(now int64, session time.Duration) *Census {
	return &Census{
		began:    now,
		patience: min(session, longestPatience),
		types:    map[string]*presence{},
		tried:    map[history.LatePair]int{},
	}
}

// See counts a request.
func (c *Census) See(request string, now int64) {
	p := c.types[request]
	if p == nil {
		p = &presence{}
		c.types[request] = p
	}
	if second := now / int64(time.Second); second != p.lastSecond {
		p.lastSecond = second
		p.seconds++
	}
}

// steadiness is 0 for a new type, and 1 for one that has passed in every second second or more.
// The cluster's start and its faults keep any type from passing in all of them.
func (c *Census) steadiness(request string, now int64) float64 {
	p := c.types[request]
	if p == nil {
		return 0
	}
	seconds := 1 + (now-c.began)/int64(time.Second)
	return min(1, 2*float64(p.seconds-1)/float64(seconds))
}
