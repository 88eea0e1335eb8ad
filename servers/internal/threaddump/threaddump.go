// Package threaddump reads the stacks that a Go or Java server prints on SIGQUIT, and says in one
// phrase where its threads are blocked. The log collector of package chaos feeds it. It sends no
// signal: a kill with chaos.Spec.DumpThreads does.
//
//	var r threaddump.Reader
//	r.Line(line) // each line of the log
//	r.Summary()  // "12 of 80 threads are blocked in pusher.(*Pusher).write"
package threaddump

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// maxPlaces bounds the memory that a log can take.
const maxPlaces = 1000

var (
	goThread   = regexp.MustCompile(`^goroutine \d+ .*\[(.*)\]:$`)
	javaThread = regexp.MustCompile(`^".*" #\d`)
	// goLock matches the states of a goroutine that another one holds up. Idle goroutines wait in
	// select, in I/O, or for a channel's next value.
	goLock   = regexp.MustCompile(`^(sync\.(RW)?Mutex|semacquire|chan send)`)
	javaLock = regexp.MustCompile(`State: BLOCKED|parking to wait for .*(Reentrant(ReadWrite)?Lock|CompletableFuture)\$`)
	// libraryFrame belongs to the runtime, so it says nothing about the server.
	libraryFrame = regexp.MustCompile(`^(runtime|sync|internal|java|jdk|sun|scala)[./]`)
)

// Reader takes the lines of one process. The zero value has seen no dump.
type Reader struct {
	threads int
	ended   bool
	virtual bool           // the JVM has begun to run virtual threads
	blocked bool           // the thread that is being read, until its place is known
	places  map[string]int // of blocked threads
}

// Line takes the next line, without its end.
func (r *Reader) Line(line string) {
	if state := goThread.FindStringSubmatch(line); state != nil {
		r.threads++
		r.blocked = goLock.MatchString(state[1])
		return
	}
	switch {
	case javaThread.MatchString(line):
		r.threads++
		r.blocked = false
		r.virtual = r.virtual || strings.HasPrefix(line, `"VirtualThread-`) // a helper of their scheduler
	case strings.HasPrefix(line, "JNI global ref"):
		r.ended = true
	case javaLock.MatchString(line):
		r.blocked = true
	case r.blocked:
		r.frame(line)
	}
}

func (r *Reader) frame(line string) {
	call, isJava := strings.CutPrefix(line, "\tat ")
	arguments := strings.LastIndexByte(call, '(')
	isGoFile := !isJava && strings.HasPrefix(line, "\t")
	if arguments < 0 || isGoFile || libraryFrame.MatchString(call) {
		return
	}
	function := call[:arguments]
	function = function[strings.LastIndexByte(function, '/')+1:]
	r.blocked = false
	if r.places == nil {
		r.places = map[string]int{}
	}
	if r.places[function] > 0 || len(r.places) < maxPlaces {
		r.places[function]++
	}
}

// Ended reports whether a JVM has printed its last thread. A Go program exits instead.
func (r *Reader) Ended() bool { return r.ended }

// LacksVirtualThreads reports whether a JVM has threads that only ReadAllThreads can show.
func (r *Reader) LacksVirtualThreads() bool { return r.virtual }

// Summary names the two places at which most threads are blocked. It is "" without a dump.
func (r *Reader) Summary() string {
	if r.threads == 0 {
		return ""
	}
	if len(r.places) == 0 {
		return fmt.Sprintf("none of %d threads waits for a lock", r.threads)
	}
	places := slices.SortedFunc(maps.Keys(r.places), func(a, b string) int {
		return cmp.Or(cmp.Compare(r.places[b], r.places[a]), cmp.Compare(a, b))
	})
	summary := fmt.Sprintf("%d of %d threads are blocked in %s", r.places[places[0]], r.threads, places[0])
	if len(places) > 1 {
		summary += fmt.Sprintf(", and %d in %s", r.places[places[1]], places[1])
	}
	return summary
}
