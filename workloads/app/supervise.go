package app

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"soak/history"
	"soak/internal/concurrent"
	"soak/workloads/app/internal/child"
)

const (
	maxExits      = 10 // by itself, without any output in between; then the test gives up
	maxEarlyExits = 2  // before it was ready
	longestPause  = 2 * time.Second
	closeWithin   = 10 * time.Second
	killWithin    = 30 * time.Second // of the user's command
	termWithin    = 30 * time.Second // the grace period of Kubernetes; many commit last of all
	lastTerm      = 5 * time.Second
	shownLines    = 12
)

// supervisor is the part of a trial that knows the application's processes.
type supervisor struct {
	aliveMu sync.Mutex // the proxies and the feeder read alive
	alive   []*boot    // in the order of their starts
	boots   int        // so far
	started time.Time  // the last of them
	// startedAfter is the ledger's progress at that time.
	startedAfter int

	wasReady bool
	startup  time.Duration // until the first output
	cutOff   bool          // from a dependency, or from its output: exits are expected
	exits    []string      // by itself: the status and the last line
	streak   exitStreak

	burial
}

// boot is one start of one instance.
type boot struct {
	number, instance, port int
	group                  *child.Group
	process                *child.Process
	signalled              atomic.Bool // with SIGTERM
}

// exitStreak counts the exits since the last output. Exiting on an error is a correct way to handle
// it, so only an application that gets nowhere is given up.
type exitStreak struct{ exits, counted, progress int }

// add returns the pause before the restart. An exit during an outage is expected.
func (s *exitStreak) add(progress int, expected bool) (pause time.Duration, hopeless bool) {
	if progress != s.progress {
		*s = exitStreak{progress: progress}
	}
	if s.exits++; !expected {
		s.counted++
	}
	return min(time.Duration(s.exits)*time.Second/4, longestPause), s.counted > maxExits
}

func (r *trial) running() []*boot {
	r.aliveMu.Lock()
	defer r.aliveMu.Unlock()
	return slices.Clone(r.alive)
}

// runs reports whether a connection of this boot can belong to a process that is alive.
func (r *trial) runs(number int) bool {
	all := r.running()
	return len(all) > 0 && number >= all[0].number
}

// signal reaches all instances: a request does not say which of them has sent it.
func (r *trial) signal(s syscall.Signal) {
	for _, b := range r.running() {
		b.group.Signal(s)
	}
}

func (r *trial) startAll() error {
	for instance := range r.c.Instances {
		if err := r.start(instance + 1); err != nil {
			return err
		}
	}
	return nil
}

func (r *trial) start(instance int) error {
	_, err := r.launch(instance, len(r.running()) == 0)
	return err
}

// launch starts an instance. One that is alone takes every partition over.
func (r *trial) launch(instance int, alone bool) (b *boot, err error) {
	var commits []history.PartitionOffset
	if err := r.unlessNodeDown(func(ctx context.Context) (err error) {
		commits, err = r.admin.commits(ctx, r.watch.Facts().Groups, r.c.Inputs)
		return err
	}); err != nil {
		return nil, err
	}
	b = &boot{number: r.boots + 1, instance: instance}
	if r.env.FreePort != nil {
		if b.port, err = r.env.FreePort(); err != nil {
			return nil, err
		}
	}
	own, its := r.setting(b), r.proxied(b)
	if b.group, err = child.NewGroup(own.fill(r.c.Kill), own.environment()...); err != nil {
		return nil, err
	}
	var argv []string
	for _, word := range r.c.Command {
		argv = append(argv, its.fill(word))
	}
	r.boots, r.started, r.startedAfter = b.number, time.Now(), r.ledger.Progress()
	r.watch.Boot(b.number, alone)
	r.log.Mark("start %d%s", b.number, r.which(b))
	r.event(history.AppEventOp{Change: history.AppStarted, Boot: b.number, Offsets: commits})
	if b.process, err = b.group.Start(argv, its.environment(), r.log.Follow); err != nil {
		b.group.Close()
		return nil, r.cannotStart(err.Error(), "run the command by hand first")
	}
	r.aliveMu.Lock()
	defer r.aliveMu.Unlock()
	r.alive = append(r.alive, b)
	return b, nil
}

func (r *trial) which(b *boot) string {
	if r.c.Instances == 1 {
		return ""
	}
	return fmt.Sprintf(" (instance %d)", b.instance)
}

// supervise restarts an instance that has exited, as production would. That is no violation.
func (r *trial) supervise() error {
	r.tidy()
	if err := r.followParking(); err != nil {
		return err
	}
	all := r.running()
	i := slices.IndexFunc(all, func(b *boot) bool { return concurrent.IsClosed(b.process.Exited) })
	if i < 0 {
		return nil
	}
	b := all[i]
	status := b.process.Status()
	if _, err := r.end([]*boot{b}, history.AppExited, status); err != nil {
		return err
	}
	r.until(time.Second, func() bool { return concurrent.IsClosed(b.process.Silent) })
	exit := status
	if last := r.log.Last(1); last != nil {
		exit += fmt.Sprintf(", after %.200q", last[0])
	}
	r.exits = append(r.exits, exit)
	pause, hopeless := r.streak.add(r.ledger.Progress(), r.cutOff || r.nodeDown)
	f := r.watch.Facts()
	switch early := !r.wasReady && (len(f.Requests) == 0 && r.c.Instances == 1 || len(r.exits) > maxEarlyExits*r.c.Instances); {
	case early && slices.ContainsFunc(r.running(), func(o *boot) bool { return o.number <= r.c.Instances && !concurrent.IsClosed(o.process.Exited) }):
		return r.cannotStart(fmt.Sprintf("instance %d ended with %s", b.instance, status), "if instances need ports or folders of their own, use {port} and {instance}")
	case early && len(f.Reads) > 0 && r.ledger.Progress() == 0:
		return r.rejectsInput()
	case early:
		return r.cannotStart("it ended with "+status, "it must run until it is stopped, and stay in the foreground")
	case hopeless:
		return &gaveUp{fmt.Sprintf("the application exited %d times by itself without any output; the last time with %s", r.streak.exits, exit), adviceLog}
	}
	r.env.Say("the application%s ended by itself with %s: restarting it", r.which(b), status)
	if err := r.bury(); err != nil {
		return err
	}
	if err := concurrent.Sleep(r.ctx, pause); err != nil {
		return err
	}
	return r.start(b.instance)
}

// awaitExit is await that also ends when the application has exited, which is a correct way to
// handle an error.
func (r *trial) awaitExit(within time.Duration, or func() bool) error {
	exits := len(r.exits)
	_, err := r.await(within, func() bool { return len(r.exits) > exits || or() })
	return err
}

func never() bool { return false }

// until is await without supervision.
func (r *trial) until(within time.Duration, is func() bool) bool {
	end := time.Now().Add(within)
	defer r.status.waits(end)()
	for !is() {
		if time.Now().After(end) || concurrent.Sleep(r.ctx, look) != nil {
			return false
		}
	}
	return true
}

// end kills all that is left of some boots, and returns how many connections that closed. Only
// these confirm a kill: the process may have been a wrapper. While other instances run, nobody
// knows whose a connection is, and the exit must do.
func (r *trial) end(ended []*boot, how history.AppChange, detail string) (connections int, err error) {
	connections, left := r.watch.Connections()
	failure := r.abandon(ended)
	for _, b := range ended {
		r.log.Mark("%s%s: %s", how, r.which(b), detail)
		r.event(history.AppEventOp{Change: how, Boot: b.number, Detail: detail})
	}
	defer r.watch.Orphan()
	exited := func() bool {
		return !slices.ContainsFunc(ended, func(b *boot) bool { return !concurrent.IsClosed(b.process.Exited) })
	}
	if len(r.running()) > 0 {
		r.until(closeWithin, exited)
		return 0, concurrent.Sleep(r.ctx, 10*look) // for the proxy to see its connections close
	}
	gone := func() bool { return left() == 0 && exited() }
	if !r.until(time.Second, gone) {
		r.feeder.interrupt() // the command of --write may be a producer, too
	}
	if r.until(closeWithin, gone) || r.ctx.Err() != nil {
		return connections, r.ctx.Err()
	}
	why := fmt.Sprintf("the application was killed, but %d of its connections stayed open, so it may still run", left())
	if failure != nil {
		why += "; --kill failed: " + failure.Error()
	}
	return 0, &gaveUp{why, "if it runs in a container or as a daemon, end it by hand, and give --kill a command that kills it"}
}

// abandon kills some boots, even if the run is interrupted. The error is that of --kill, which
// also fails for an application that is gone.
func (r *trial) abandon(ended []*boot) (err error) {
	ctx, cancel := context.WithTimeout(context.Background(), killWithin)
	defer cancel()
	var shell child.Shell
	defer shell.Close()
	for _, b := range ended {
		if s := r.setting(b); r.c.Kill != "" {
			err = errors.Join(err, shell.Run(ctx, s.fill(r.c.Kill), s.environment(), nil))
		}
		b.group.Close()
	}
	r.aliveMu.Lock()
	defer r.aliveMu.Unlock()
	r.alive = slices.DeleteFunc(r.alive, func(b *boot) bool { return slices.Contains(ended, b) })
	return err
}

// crash kills and restarts all instances. dead is called in between. f may be nil, and so may dead.
func (r *trial) crash(f *attempt, dead func()) error {
	connections, err := r.end(r.running(), history.AppKilled, "SIGKILL")
	if err != nil {
		return err
	}
	if f != nil {
		f.saw(connections, "the application is killed, and its %d connections have closed", connections)
	}
	if dead != nil {
		dead()
	}
	return r.restart()
}

// askToEnd sends SIGTERM, once: many programs take a second one for an order to quit at once.
func (r *trial) askToEnd(all []*boot) {
	for _, b := range all {
		if !b.signalled.Swap(true) {
			r.log.Mark("SIGTERM%s", r.which(b))
			r.event(history.AppEventOp{Change: history.AppSignalled, Boot: b.number})
			b.group.Signal(syscall.SIGTERM)
			b.group.Signal(syscall.SIGCONT)
		}
	}
}

// terminate sends SIGTERM, and kills what has not ended in time. It says how the boots ended.
func (r *trial) terminate(all []*boot, within time.Duration) (how string, err error) {
	if len(all) == 0 {
		return "", nil
	}
	r.askToEnd(all)
	how = fmt.Sprintf("SIGKILL after %s", within)
	if r.until(within, func() bool {
		return !slices.ContainsFunc(all, func(b *boot) bool {
			return !concurrent.IsClosed(b.process.Exited) || !concurrent.IsClosed(b.process.Silent)
		})
	}) {
		how = all[0].process.Status()
	}
	_, err = r.end(all, history.AppTerminated, how)
	return how, err
}

func (r *trial) restart() error {
	if err := r.bury(); err != nil {
		return err
	}
	return r.startAll()
}
