package faults

import (
	"sync"
	"time"

	"soak/chaos"
	"soak/history"
	"soak/internal/node/nodedisk"
	"soak/servers"
)

// Watch is the watch of the calls that one node of a profile makes on its files. It takes the
// orders of faults, and records which calls there are. Its driver attaches it.
type Watch struct {
	nodedisk.Control
	node    int32
	observe func(history.Body)

	mu       sync.Mutex
	life     Life
	boot     uint64    // before that life
	start    string    // how it began; "": it is the first
	starting time.Time // when it was last seen to start
	recorded map[history.DiskCallSeen]bool
}

// watched is a node that may have a Watch.
type watched interface {
	damageable
	Watch() *Watch // nil if it was started without
}

// NewWatch makes the watch of a node. disk may be nil.
func NewWatch(node int32, disk *servers.Disk, observe func(history.Body)) *Watch {
	w := &Watch{node: node, observe: observe, recorded: map[history.DiskCallSeen]bool{}}
	if w.Seen = w.record; disk != nil {
		w.Literal, w.Logs = disk.Votes, disk.Logs
	}
	return w
}

// Begin is called before a life's first call. A nil Watch does nothing.
func (w *Watch) Begin(l Life) {
	if w == nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case w.life == nil:
	case over(w.life) && w.life.InOrder():
		w.start = chaos.DuringStart
	default:
		w.start = chaos.DuringRecovery
	}
	w.life, w.boot = l, l.Boot()
}

// Detach ends all faults, and lets the calls go on that they hold. A nil Watch does nothing.
func (w *Watch) Detach() {
	if w != nil {
		w.Close()
	}
}

// watchOf is the watch of a node, nil if it has none.
func watchOf(n Node) *Watch {
	if w, is := n.(watched); is {
		return w.Watch()
	}
	return nil
}

// untested is the evidence of what a fault could not reach.
func untested(limits []string) []history.Evidence {
	var evidence []history.Evidence
	for _, limit := range limits {
		e := Seen("before", 0, "not tested: %s", limit)
		e.Untested = true
		evidence = append(evidence, e)
	}
	return evidence
}

// replyWithin bounds a question to a watch, which is frozen with its container.
const replyWithin = 3 * time.Second

// catchingUp is how long after its start a node's calls still belong to that.
const catchingUp = 3 * time.Second

// maxRecorded bounds the events of a server whose names of files follow no rule.
const maxRecorded = 2000

// record leaves out the first start, which no fault can bring about again.
func (w *Watch) record(p nodedisk.Point) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.life == nil {
		return
	}
	if w.life.Boot() == w.boot {
		w.starting = time.Now()
	}
	seen := history.DiskCallSeen{Of: w.node, Call: string(p.Call), File: p.File}
	switch {
	case w.life.Expected() && w.life.Boot() != w.boot:
		seen.During = chaos.DuringShutdown
	case time.Since(w.starting) >= catchingUp:
	case w.start == "":
		return
	default:
		seen.During = w.start
	}
	if !w.recorded[seen] && len(w.recorded) < maxRecorded {
		w.recorded[seen] = true
		w.observe(&seen)
	}
}
