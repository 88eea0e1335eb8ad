package app

import (
	"context"
	"fmt"
	"slices"
	"syscall"
	"time"

	"soak/history"
	"soak/internal/ctxtime"
	"soak/workloads/app/internal/child"
)

const (
	maxExits      = 10 // by itself; then the test gives up
	maxEarlyExits = 2  // before it was ready
	closeWithin   = 10 * time.Second
	killWithin    = 30 * time.Second // of the user's command
	termWithin    = 15 * time.Second
	lastTerm      = 5 * time.Second
	shownLines    = 12
)

// supervisor is the part of a trial that knows the application's processes.
type supervisor struct {
	current  *boot
	alive    []*boot // two, while a zombie is about
	manual   bool    // a fault looks after the processes
	wasReady bool
	exits    []string // by itself: the status and the last line
	evicted  int      // times that dead members were removed
	firstIDs int      // transactional ids of the first boot
}

// boot is one start of the application.
type boot struct {
	number  int
	group   *child.Group
	process *child.Process
}

func closed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

func (r *trial) start() error {
	commits, err := r.admin.commits(r.ctx, r.watch.Facts().Groups, r.c.Inputs)
	if err != nil {
		return err
	}
	b := &boot{number: 1}
	if r.current != nil {
		b.number += r.current.number
	}
	if b.group, err = child.NewGroup(r.fill(r.c.Kill), r.environment()...); err != nil {
		return err
	}
	var argv []string
	for _, word := range r.c.Command {
		argv = append(argv, r.fill(word))
	}
	r.watch.Boot(b.number)
	r.log.Mark("start %d", b.number)
	r.event(history.AppEventOp{Change: history.AppStarted, Boot: b.number, Offsets: commits})
	if b.process, err = b.group.Start(argv, r.environment(), r.log.Follow); err != nil {
		b.group.Close()
		return r.cannotStart(err.Error(), "run the command by hand first")
	}
	r.current, r.alive = b, append(r.alive, b)
	return nil
}

// supervise restarts an application that has exited, as production would. That is no violation.
func (r *trial) supervise() error {
	b := r.current
	if r.manual || !slices.Contains(r.alive, b) || !closed(b.process.Exited) {
		return nil
	}
	status := b.process.Status()
	if _, err := r.end(history.AppExited, status); err != nil {
		return err
	}
	r.until(time.Second, func() bool { return closed(b.process.Silent) })
	exit := status
	if last := r.log.Last(1); last != nil {
		exit += fmt.Sprintf(", after %.200q", last[0])
	}
	r.exits = append(r.exits, exit)
	switch connected := len(r.watch.Facts().Requests) > 0; {
	case !r.wasReady && (!connected || len(r.exits) > maxEarlyExits):
		return r.cannotStart("it ended with "+status, "it must run until it is stopped, and stay in the foreground")
	case len(r.exits) > maxExits:
		return &gaveUp{fmt.Sprintf("the application exited %d times by itself; the last time with %s", len(r.exits), exit), adviceLog}
	}
	r.env.Say("the application ended by itself with %s: restarting it", status)
	if err := ctxtime.Sleep(r.ctx, time.Duration(len(r.exits))*time.Second/4); err != nil {
		return err
	}
	return r.restart()
}

// until is await without supervision.
func (r *trial) until(within time.Duration, is func() bool) bool {
	for end := time.Now().Add(within); !is(); {
		if time.Now().After(end) || ctxtime.Sleep(r.ctx, look) != nil {
			return false
		}
	}
	return true
}

// end kills all that is left of the application, and returns how many connections that closed. Only
// these confirm a kill: the process may have been a wrapper.
func (r *trial) end(how history.AppChange, detail string) (connections int, err error) {
	connections, left := r.watch.Connections()
	ended := r.alive
	failure := r.abandon()
	for _, b := range ended {
		r.log.Mark("%s: %s", how, detail)
		r.event(history.AppEventOp{Change: how, Boot: b.number, Detail: detail})
	}
	gone := func() bool {
		return left() == 0 && !slices.ContainsFunc(ended, func(b *boot) bool { return !closed(b.process.Exited) })
	}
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

// abandon kills the processes, even if the run is interrupted. The error is that of --kill, which
// also fails for an application that is gone.
func (r *trial) abandon() (err error) {
	if len(r.alive) > 0 && r.c.Kill != "" {
		ctx, cancel := context.WithTimeout(context.Background(), killWithin)
		defer cancel()
		var shell child.Shell
		defer shell.Close()
		err = shell.Run(ctx, r.fill(r.c.Kill), r.environment(), nil)
	}
	for _, b := range r.alive {
		b.group.Close()
	}
	r.alive = nil
	return err
}

// crash kills and restarts the application. dead is called in between. f may be nil, and so may
// dead.
func (r *trial) crash(f *attempt, dead func()) error {
	connections, err := r.end(history.AppKilled, "SIGKILL")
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

// terminate sends SIGTERM, and kills what has not ended in time. It says how the application ended.
func (r *trial) terminate(within time.Duration) (how string, err error) {
	b := r.current
	if !slices.Contains(r.alive, b) {
		return "", nil
	}
	r.log.Mark("SIGTERM")
	b.group.Signal(syscall.SIGTERM)
	b.group.Signal(syscall.SIGCONT)
	how = fmt.Sprintf("SIGKILL after %s", within)
	if r.until(within, func() bool { return closed(b.process.Exited) && closed(b.process.Silent) }) {
		how = b.process.Status()
	}
	_, err = r.end(history.AppTerminated, how)
	return how, err
}

func (r *trial) restart() error {
	if err := r.bury(); err != nil {
		return err
	}
	return r.start()
}

// bury does at once what timeouts would do: dead members leave their groups, and open transactions
// are aborted.
func (r *trial) bury() error {
	f := r.watch.Facts()
	if r.current.number == 1 {
		r.firstIDs = len(f.TxnIDs)
	}
	if err := r.evict(); err != nil {
		return err
	}
	return r.admin.fence(r.ctx, f.TxnIDs)
}

func (r *trial) evict() error {
	members, err := r.admin.evict(r.ctx, r.watch.Facts().Groups)
	r.evicted += min(members, 1)
	return err
}
