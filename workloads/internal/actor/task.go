package actor

import (
	"fmt"
	"iter"
	"math"
	"runtime/debug"
	"slices"
	"time"
)

const never = math.MaxInt64

// Task is a coroutine.
type Task struct {
	Done Event // set when it has ended

	s      *scheduler
	resume func() (struct{}, bool)
	yield  func(struct{}) bool
	queued bool
	killed bool
	wake   int64    // while it blocks
	bounds []*bound // outermost first
}

// bound is a call of Within or Until. It is also the value of the panic that unwinds to that call.
type bound struct {
	deadline int64
	event    *Event // may be nil
}

// killed unwinds a whole task.
var killed = new(bound)

// Kill ends a task at the call in which it blocks, or at its next one. None of its code runs
// after that call, but what it has deferred. A nil task is left alone.
func (t *Task) Kill() {
	if t != nil {
		t.killed = true
		t.wakeUp()
	}
}

func (t *Task) wakeUp() {
	if !t.queued && !t.Done.set {
		t.queued = true
		t.s.ready = append(t.s.ready, t)
	}
}

// Event is something that tasks wait for. The zero value is not set.
type Event struct {
	set     bool
	waiters []*Task
}

// Set wakes those who wait. It does not block.
func (e *Event) Set() {
	e.set = true
	for _, t := range e.waiters {
		t.wakeUp()
	}
}

// Reset is for the task that waits: one that has not run since Set would miss the event.
func (e *Event) Reset() { e.set = false }

// IsSet is false for a nil event.
func (e *Event) IsSet() bool { return e != nil && e.set }

func (e *Event) watch(t *Task) {
	if e != nil {
		e.waiters = append(e.waiters, t)
	}
}

func (e *Event) unwatch(t *Task) {
	if e != nil {
		i := slices.Index(e.waiters, t)
		e.waiters = slices.Delete(e.waiters, i, i+1)
	}
}

// scheduler runs tasks in the order in which they became ready.
type scheduler struct {
	now     int64
	tasks   []*Task // that have not ended, oldest first
	ready   []*Task
	current *Task
	wake    int64 // the earliest of all tasks, 0: none
}

// Now is the virtual time, in Unix ns.
func (s *scheduler) Now() int64 { return s.now }

// Wake is when a task wants a Tick, 0 if none does.
func (s *scheduler) Wake() int64 { return s.wake }

// Tick runs the tasks that are ready or due.
func (s *scheduler) Tick(now int64) {
	s.now = now
	if s.wake != 0 && s.wake <= now {
		for _, t := range s.tasks {
			if t.wake <= now {
				t.wakeUp()
			}
		}
	}
	if len(s.ready) == 0 {
		return
	}
	for i := 0; i < len(s.ready); i++ {
		t := s.ready[i]
		s.current, t.queued = t, false
		t.resume()
	}
	s.current, s.ready, s.wake = nil, s.ready[:0], 0
	for _, t := range s.tasks {
		if t.wake != never && (s.wake == 0 || t.wake < s.wake) {
			s.wake = t.wake
		}
	}
}

// Go starts a task, which first runs when the caller blocks.
func (s *scheduler) Go(f func()) *Task {
	t := &Task{s: s, wake: never}
	t.resume, _ = iter.Pull(func(yield func(struct{}) bool) {
		defer func() {
			s.tasks = slices.DeleteFunc(s.tasks, func(other *Task) bool { return other == t })
			t.Done.Set()
			if r := recover(); r != nil && r != killed {
				panic(fmt.Sprintf("%v\n%s", r, debug.Stack())) // iter.Pull would lose this stack
			}
		}()
		if t.yield = yield; !t.killed {
			f()
		}
	})
	s.tasks = append(s.tasks, t)
	t.wakeUp()
	return t
}

// Each calls f for 0 to n-1, all at once, and waits for them. They are killed if the caller is
// unwound.
func (s *scheduler) Each(n int, f func(i int)) {
	if n == 1 {
		f(0)
		return
	}
	tasks := make([]*Task, n)
	for i := range tasks {
		tasks[i] = s.Go(func() { f(i) })
	}
	defer func() {
		for _, t := range tasks {
			t.Kill()
		}
	}()
	for _, t := range tasks {
		s.Wait(&t.Done)
	}
}

// Sleep blocks for d.
func (s *scheduler) Sleep(d time.Duration) { s.block(nil, s.now+int64(d)) }

// Wait blocks until e is set.
func (s *scheduler) Wait(e *Event) { s.block(e, never) }

// WaitFor blocks until e is set, at most for d. It reports whether e is set.
func (s *scheduler) WaitFor(e *Event, d time.Duration) bool {
	s.block(e, s.now+int64(d))
	return e.IsSet()
}

// Within calls f, and unwinds it after d. It reports whether f returned.
func (s *scheduler) Within(d time.Duration, f func()) bool {
	return s.bounded(&bound{deadline: s.now + int64(d)}, f)
}

// Until calls f, and unwinds it when e is set. It reports whether f returned.
func (s *scheduler) Until(e *Event, f func()) bool {
	return !e.IsSet() && s.bounded(&bound{deadline: never, event: e}, f)
}

func (s *scheduler) bounded(b *bound, f func()) (returned bool) {
	t := s.current
	t.bounds = append(t.bounds, b)
	b.event.watch(t)
	defer func() {
		t.bounds = t.bounds[:len(t.bounds)-1]
		b.event.unwatch(t)
		if r := recover(); r != nil && r != b {
			panic(r)
		}
	}()
	f()
	return true
}

func (s *scheduler) block(e *Event, until int64) {
	t := s.current
	e.watch(t)
	defer e.unwatch(t)
	for s.unwindIfDue(); !e.IsSet() && s.now < until; s.unwindIfDue() {
		t.wake = until
		for _, b := range t.bounds {
			t.wake = min(t.wake, b.deadline)
		}
		t.yield(struct{}{})
	}
}

func (s *scheduler) unwindIfDue() {
	if s.current.killed {
		panic(killed)
	}
	for _, b := range s.current.bounds {
		if b.event.IsSet() || s.now >= b.deadline {
			panic(b)
		}
	}
}
