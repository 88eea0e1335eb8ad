package simclient

import "slices"

// timers are when tasks want to be looked at, the next first, and of equal times the one armed
// first. A task has one at most. There are never many: one for each request in flight, and some for
// pauses.
type timers struct {
	list []timer
	seq  uint64
}

type timer struct {
	at   int64
	seq  uint64 // in the order of arming
	task *task
}

// arm sets a task's timer, in the place of the one that it had.
func (ts *timers) arm(t *task, at int64) {
	ts.disarm(t)
	ts.seq++
	i := len(ts.list)
	for i > 0 && ts.list[i-1].at > at {
		i--
	}
	ts.list = slices.Insert(ts.list, i, timer{at: at, seq: ts.seq, task: t})
}

func (ts *timers) disarm(t *task) {
	for i := range ts.list {
		if ts.list[i].task == t {
			ts.list = slices.Delete(ts.list, i, i+1)
			return
		}
	}
}

// next is when the first timer goes off, 0 if there is none.
func (ts *timers) next() int64 {
	if len(ts.list) == 0 {
		return 0
	}
	return ts.list[0].at
}

// due is the task whose timer goes off next, with its timer gone; nil if none is due.
func (ts *timers) due(now int64) *task {
	if len(ts.list) == 0 || ts.list[0].at > now {
		return nil
	}
	t := ts.list[0].task
	ts.disarm(t)
	return t
}
