package servers

import (
	"slices"

	"soak/checkers"
	"soak/internal/machine"
)

// The machine's load is read once a second while runs are under way, so the first four are seconds.
const (
	// firstLook is how long the first run is watched alone, unless it ends sooner. That covers the
	// start of its cluster, which costs most, and some of its load.
	firstLook = 30
	// settling is how long a new run is watched before the next one begins.
	settling = 5
	// starving is how long the pressure must be starvedPressure for the machine to count as starved.
	starving = 10
	// remembered is how long the cost of a run is averaged: about the length of one.
	remembered = 120

	// starvedPressure is the one from which checkers excuse a missed bound. No further run begins
	// at highPressure, so that the machine stays well below it.
	starvedPressure, highPressure = 80, 50
	// The shares of the cores that runs may fill. Without a true pressure, more is left for peaks.
	usableShare, blindShare = 0.85, 0.6
	// spareMemory stays free beside twice that of a run, which grows until it is judged.
	spareMemory = 256 << 20
	// forgiving is after how many runs without starvation one more may run at once again.
	forgiving = 10
)

// second is one reading, and how many runs were under way.
type second struct {
	machine.Load
	runs int
}

// room decides whether the machine can take one more run. It knows no server: the cost of a run is
// the machine's load divided by the runs. Other programs' work counts as theirs, which errs towards
// fewer runs. Containers count too, although they are no children of Soak.
type room struct {
	read func() (machine.Load, error)

	seconds   []second // the last ones
	known     bool     // the cost of a run
	sinceLast int      // seconds since a run began
	mostFree  int64    // memory
	memory    int64    // the most that a run took
	ceiling   int      // of runs at once, after starvation; 0: none
	unstarved int      // runs since the ceiling moved
}

// look takes a reading, and reports whether the machine is starved. A machine that cannot be read
// has no room.
func (r *room) look(runs int) (starved bool) {
	l, err := r.read()
	if err != nil {
		r.seconds = nil
		return false
	}
	r.mostFree = max(r.mostFree, l.Free)
	if runs == 0 {
		return false
	}
	r.memory = max(r.memory, (r.mostFree-l.Free)/int64(runs))
	r.seconds = append(r.seconds[max(0, len(r.seconds)+1-remembered):], second{l, runs})
	r.sinceLast++
	r.known = r.known || len(r.seconds) >= firstLook
	return len(r.seconds) >= starving && r.pressure(starving) >= starvedPressure
}

// pressure is the mean of the last n seconds.
func (r *room) pressure(n int) (mean int) {
	for _, s := range r.seconds[len(r.seconds)-n:] {
		mean += s.Pressure
	}
	return mean / n
}

// cost is that of one run, in cores.
func (r *room) cost() float64 {
	var busy, runs float64
	for _, s := range r.seconds {
		busy, runs = busy+s.Busy, runs+float64(s.runs)
	}
	return busy / runs
}

// admits reports whether a run may begin beside so many others.
func (r *room) admits(others int) bool {
	if !r.known || min(r.sinceLast, len(r.seconds)) < settling || r.ceiling > 0 && others >= r.ceiling {
		return false
	}
	now, share := r.seconds[len(r.seconds)-1], usableShare
	if now.Guessed {
		share = blindShare
	}
	return r.pressure(settling) < highPressure &&
		r.cost()*float64(others+1) <= share*now.Cores &&
		now.Free >= 2*r.memory+spareMemory
}

func (r *room) began() { r.sinceLast = 0 }

// ended takes a run that did not suffer from the others.
func (r *room) ended() {
	r.known = true
	if r.unstarved++; r.ceiling > 0 && r.unstarved >= forgiving {
		r.ceiling, r.unstarved = r.ceiling+1, 0
	}
}

// backOff takes a run that was starved as one of so many.
func (r *room) backOff(crowd int) {
	if r.ceiling == 0 || r.ceiling >= crowd {
		r.ceiling = crowd - 1
	}
	r.unstarved = 0
}

// blamesMachine reports whether checkers put something down to a machine that was too slow.
func (r *Result) blamesMachine() bool {
	return slices.ContainsFunc(r.Excused, func(x checkers.Excuse) bool { return x == "cpu-starvation" || x == "stall" })
}
