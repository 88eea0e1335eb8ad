package sim

import (
	"soak/broker/core"
)

// event is one thing that happens at an instant of virtual time. Events at the same instant happen
// in the order in which they were set.
type event struct {
	do    happening // nil for the kinds below, which are the most frequent
	node  *node
	life  int        // node.life that the event is for: void if that has changed. 0: any
	input core.Input // delivered to node; nil with node set: the node is to be turned
}

// happening is what an event does. The frequent ones are values that are used again, where a
// function would be allocated each time.
type happening interface{ happen() }

// call is a function as a happening.
type call func()

func (f call) happen() { f() }

// due is an event in the queue. It holds no pointer, so the queue is cheap to reorder.
type due struct {
	at    int64
	order uint64
	slot  int // in world.events
}

func (a due) before(b due) bool { return a.at < b.at || a.at == b.at && a.order < b.order }

// world is the queue of everything that is still to happen.
type world struct {
	now    int64 // Unix ns, virtual
	queue  []due // a heap
	order  uint64
	events []event
	free   []int // slots of events
	count  int64 // events that happened

	seed uint64
	rng  switchboard
}

// at has f called at an instant.
func (w *world) at(when int64, f func()) { w.set(when, call(f)) }

// set has something happen at an instant.
func (w *world) set(when int64, h happening) { w.push(when).do = h }

// deliver has an input reach a node at an instant, if node.life is still the same then (0: in any
// case).
func (w *world) deliver(when int64, n *node, life int, in core.Input) {
	e := w.push(when)
	e.node, e.life, e.input = n, life, in
}

// turn has a node turned at an instant.
func (w *world) turn(when int64, n *node) { w.deliver(when, n, n.life, nil) }

// push puts an empty event into the queue, for the caller to fill at once.
func (w *world) push(when int64) *event {
	w.order++
	d := due{at: max(when, w.now), order: w.order, slot: len(w.events)}
	if last := len(w.free) - 1; last >= 0 {
		d.slot, w.free = w.free[last], w.free[:last]
	} else {
		w.events = append(w.events, event{})
	}
	w.queue = append(w.queue, d)
	q := w.queue
	i := len(q) - 1
	for i > 0 {
		p := (i - 1) / 2
		if d.at >= q[p].at { // its order is the highest
			break
		}
		q[i] = q[p]
		i = p
	}
	q[i] = d
	return &w.events[d.slot]
}

func (w *world) pop() due {
	n := len(w.queue) - 1
	q := w.queue
	top, last := q[0], q[n]
	i := 0
	for c := 1; c < n; c = 2*i + 1 {
		if c+1 < n && q[c+1].before(q[c]) {
			c++
		}
		if !q[c].before(last) {
			break
		}
		q[i] = q[c]
		i = c
	}
	q[i] = last
	w.queue = w.queue[:n]
	return top
}

// next lets the next thing happen; false if there is none.
func (w *world) next() bool {
	if len(w.queue) == 0 {
		return false
	}
	d := w.pop()
	w.now = d.at
	w.count++
	e := w.events[d.slot]
	w.events[d.slot] = event{}
	w.free = append(w.free, d.slot)
	switch n := e.node; {
	case e.do != nil:
		e.do.happen()
	case e.life != 0 && e.life != n.life:
	case e.input != nil:
		n.receive(e.input)
	default:
		n.turnDue()
	}
	return true
}
