package servers

import (
	"fmt"
	"slices"
	"sync"
)

// Waits are what the start of a cluster waits for, so that nobody looks at a silent screen. The
// zero value is ready, and nil keeps nothing. It is safe for concurrent use.
type Waits struct {
	mu   sync.Mutex
	open []*Wait
}

// Wait is one of them.
type Wait struct {
	of    *Waits
	what  string
	last  string // the last error
	times int    // that it came in a row
}

// Begin notes a wait, which the words complete: "waiting for …".
func (w *Waits) Begin(format string, args ...any) *Wait {
	if w == nil {
		w = &Waits{}
	}
	wait := &Wait{of: w, what: fmt.Sprintf(format, args...)}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.open = append(w.open, wait)
	return wait
}

// Failed notes why another attempt is needed.
func (w *Wait) Failed(err error) {
	w.of.mu.Lock()
	defer w.of.mu.Unlock()
	if w.times++; w.last != err.Error() {
		w.last, w.times = err.Error(), 1
	}
}

// End says that the wait is over.
func (w *Wait) End() {
	w.of.mu.Lock()
	defer w.of.mu.Unlock()
	w.of.open = slices.DeleteFunc(w.of.open, func(o *Wait) bool { return o == w })
}

// String is the oldest wait, with the error that repeats; "" if there is none.
func (w *Waits) String() string {
	if w == nil {
		return ""
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.open) == 0 {
		return ""
	}
	text := w.open[0].what
	if more := len(w.open) - 1; more > 0 {
		text += fmt.Sprintf(" (and %d more)", more)
	}
	if first := w.open[0]; first.times > 0 {
		text += ": " + Repeated(first.last, first.times)
	}
	return text
}

// Repeated words an error that has come several times in a row.
func Repeated(text string, times int) string {
	if times < 2 {
		return text
	}
	return fmt.Sprintf("%s (%d times)", text, times)
}
