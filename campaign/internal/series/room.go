package series

import (
	"soak/history"
	"soak/internal/node/machine"
)

// The machine's load is read once a second while runs are under way, so the first four are seconds.
const (
	// firstLook is how long the first run is watched alone, unless it ends sooner. That covers the
	// start of its cluster, which costs most, and some of its load.
	firstLook = 30
	// settling is how long a new run is watched before the next one begins.
	settling = 5
	// starving is how long the machine must be starved for the runs under way to count as starved.
	starving = 10
	// remembered is how long the cost of a run is averaged: about the length of one.
	remembered = 120

	// No further run begins at highPressure, so that the machine stays well short of starvation.
	highPressure = 50
	// The shares of the cores that runs may fill. Without a true pressure, more is left for peaks.
	usableShare, blindShare = 0.85, 0.6
	// spareMemory stays free beside twice that of a run, which grows until it is judged.
	spareMemory = 256 << 20
	// forgiving is after how many runs without starvation one more may run at once again.
	forgiving = 10
)

// loadSample is one reading, and how many runs were under way.
type loadSample struct {
	machine.Load
	runs int
}

// Room decides whether the machine can take one more run. It knows no server: the cost of a run is
// the machine's load divided by the runs. Other programs' work counts as theirs, which errs towards
// fewer runs. Containers count too, although they are no children of Soak.
type Room struct {
	Read func() (machine.Load, error)

	seconds   []loadSample // the last ones
	known     bool         // the cost of a run
	sinceLast int          // seconds since a run began
	mostFree  int64        // memory
	memory    int64        // the most that a run took
	ceiling   int          // of runs at once, after starvation; 0: none
	unstarved int          // runs since the ceiling moved
}

// look takes a reading, and reports whether the machine is starved. A machine that cannot be read
// has no room.
func (r *Room) look(runs int) (starved bool) {
	l, err := r.Read()
	if err != nil {
		r.seconds = nil
		return false
	}
	r.mostFree = max(r.mostFree, l.Free)
	if runs == 0 {
		return false
	}
	r.memory = max(r.memory, (r.mostFree-l.Free)/int64(runs))
	r.seconds = append(r.seconds[max(0, len(r.seconds)+1-remembered):], loadSample{l, runs})
	r.sinceLast++
	r.known = r.known || len(r.seconds) >= firstLook
	return len(r.seconds) >= starving && history.UnmeasuredWaits(int64(r.pressure(starving))).IsStarved()
}

// pressure is the mean of the last n seconds.
func (r *Room) pressure(n int) (mean int) {
	for _, s := range r.seconds[len(r.seconds)-n:] {
		mean += s.Pressure
	}
	return mean / n
}

// cost is that of one run, in cores.
func (r *Room) cost() float64 {
	var busy, runs float64
	for _, s := range r.seconds {
		busy, runs = busy+s.Busy, runs+float64(s.runs)
	}
	return busy / runs
}

// admits reports whether a run may begin beside so many others. The load must be known, have
// settled since the last run began, and leave enough CPU and memory.
func (r *Room) admits(others int) bool {
	if !r.known || !r.hasMemory(others) {
		return false
	}
	now, share := r.seconds[len(r.seconds)-1], usableShare
	if now.Guessed {
		share = blindShare
	}
	return r.pressure(settling) < highPressure && r.cost()*float64(others+1) <= share*now.Cores
}

// hasMemory is admits without regard to the CPU, unless a run has been starved.
func (r *Room) hasMemory(others int) bool {
	settled := min(r.sinceLast, len(r.seconds)) >= settling
	atCeiling := r.ceiling > 0 && others >= r.ceiling
	return settled && !atCeiling && r.seconds[len(r.seconds)-1].Free >= 2*r.memory+spareMemory
}

func (r *Room) began() { r.sinceLast = 0 }

// Suffered reports whether the runs beside it have starved a run that has ended, and then admits
// fewer at a time. unharmed says that its outcome rules that out. blamesMachine is
// checkers.BlamesMachine of its verdict. Without a Room, no run suffers.
func (r *Room) Suffered(crowd Crowd, unharmed, blamesMachine bool) bool {
	if r == nil {
		return false
	}
	starved := crowd.Starved || blamesMachine
	if crowd.Peak == 1 || unharmed || !starved {
		r.ended()
		return false
	}
	r.backOff(crowd.Peak)
	return true
}

// Ceiling is the most runs at a time since a run has suffered; 0 if none has.
func (r *Room) Ceiling() int { return r.ceiling }

// ended counts a run that did not suffer from the others. After enough of them, the ceiling rises.
func (r *Room) ended() {
	r.known = true
	r.unstarved++
	if r.ceiling > 0 && r.unstarved >= forgiving {
		r.ceiling++
		r.unstarved = 0
	}
}

// backOff lowers the ceiling below the size of a crowd in which a run was starved.
func (r *Room) backOff(crowd int) {
	if r.ceiling == 0 || r.ceiling >= crowd {
		r.ceiling = crowd - 1
	}
	r.unstarved = 0
}
