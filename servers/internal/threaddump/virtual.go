package threaddump

import (
	"regexp"
	"slices"
	"strings"
)

// The dump that a JVM prints on SIGQUIT lacks its virtual threads. This file reads the one of
// "jcmd PID Thread.dump_to_file", which has all threads. From Java 25 on it has their monitors too,
// but the JVM looks for no deadlock in it.

var (
	// jcmdThread begins a thread that has a state: `#31 "" virtual BLOCKED 2025-09-16T10:00:00Z`.
	jcmdThread = regexp.MustCompile(`^#\d+ ".*" (?:virtual )?([A-Z_]+) \S+$`)
	jcmdLock   = regexp.MustCompile(`^- (locked|waiting to lock|waiting on) <(.+)>$`)
)

// monitorUser is a thread, with the monitors that it holds and the one that it is blocked on.
type monitorUser struct {
	place    string // its first method outside the runtime
	holds    []string
	wants    string
	released string // by Object.wait, although its frames may still list it as locked
}

// ReadAllThreads reads the whole output of Thread.dump_to_file. The Reader has seen no dump if the
// JVM is too old to print the states of its threads.
func ReadAllThreads(dump string) (*Reader, []Deadlock) {
	r := new(Reader)
	var threads []*monitorUser
	for line := range strings.Lines(dump) {
		line = strings.TrimSpace(line)
		if state := jcmdThread.FindStringSubmatch(line); state != nil {
			r.threads++
			r.blocked = state[1] == "BLOCKED"
			threads = append(threads, new(monitorUser))
		} else if len(threads) > 0 {
			r.Line("\t" + line)
			threads[len(threads)-1].take(line)
		}
	}
	return r, findDeadlocks(threads)
}

func (t *monitorUser) take(line string) {
	call, isFrame := strings.CutPrefix(line, "at ")
	if isFrame && t.place == "" && !libraryFrame.MatchString(call) {
		t.place = classAndMethod(call)
	}
	switch lock := jcmdLock.FindStringSubmatch(line); {
	case lock == nil:
	case lock[1] == "locked":
		t.holds = append(t.holds, lock[2])
	case lock[1] == "waiting to lock":
		t.wants = lock[2]
	default:
		t.released = lock[2]
	}
}

// findDeadlocks finds the cycles of threads in which each is blocked on a monitor of the next.
func findDeadlocks(threads []*monitorUser) (found []Deadlock) {
	owners := map[string]*monitorUser{}
	for _, t := range threads {
		for _, monitor := range t.holds {
			// A thread that returns from Object.wait is blocked on a monitor that it seems to hold.
			if monitor != t.released && monitor != t.wants {
				owners[monitor] = t
			}
		}
	}
	visited := map[*monitorUser]bool{}
	for _, t := range threads {
		var chain []*monitorUser
		for ; t != nil && !visited[t]; t = owners[t.wants] {
			visited[t] = true
			chain = append(chain, t)
		}
		if start := slices.Index(chain, t); start >= 0 {
			found = append(found, deadlockOf(chain[start:]))
		}
	}
	return found
}

func deadlockOf(cycle []*monitorUser) Deadlock {
	var places []string
	for _, t := range cycle {
		if t.place != "" && len(places) < mostDeadlocked {
			places = append(places, t.place)
		}
	}
	slices.Sort(places)
	return Deadlock{slices.Compact(places)}
}
