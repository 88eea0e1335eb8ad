package kubernetes

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"soak/chaos"
	"soak/history"
)

// holdPause stops process $1, and prints its state for each line of input. It resumes the process
// when the input ends, or after $2 seconds without a line.
const holdPause = `
trap 'n=0' USR1; trap 'n=99' USR2; trap '' HUP PIPE; n=0
kill -STOP "$1" || exit
exec 3<&0
(while read -r _ && kill -USR1 $$; do read -r s </proc/$1/stat && echo "$s"; done; kill -USR2 $$ && kill -CONT "$1") <&3 &
while [ $n -lt $2 ]; do sleep 1; n=$((n + 1)); done
kill -CONT "$1"; kill $! 2>/dev/null; true`

// pauseLease is in seconds. It outlasts a hiccup of the API server.
const pauseLease = "8"

// detached runs the command $@ as a child. A container runtime may kill the process of an exec
// whose client is gone, and the child must outlive that to undo its fault.
const detached = `"$@"; exit $?`

// resume prints the state of process $1 after it was resumed; nothing if it is gone.
const resume = `kill -CONT "$1" 2>/dev/null && cat /proc/$1/stat; true`

// pause stops the broker's process with SIGSTOP.
type pause struct {
	broker *Broker
	lease  *lease
}

func (p *pause) pid() string { return strconv.Itoa(p.broker.process.pid) }

func (p *pause) strike(ctx context.Context, b *Broker) (_ []history.Evidence, err error) {
	p.broker = b
	if p.lease, err = takeLease(b.place, []byte("\n"), detached, "sh", "-c", holdPause, "sh", p.pid(), pauseLease); err != nil {
		return nil, err
	}
	if err := p.lease.until(ctx, "process "+p.pid()+" is stopped", stopped); err != nil {
		return nil, err
	}
	return p.probe()
}

// stopped reads /proc/PID/stat, where the state follows a name that may hold anything.
func stopped(stat string) bool {
	return strings.HasPrefix(stat[strings.LastIndexByte(stat, ')')+1:], " T ")
}

func (p *pause) probe() ([]history.Evidence, error) {
	if p.lease == nil {
		return nil, nil
	}
	switch stat, err := p.lease.report(); {
	case err != nil:
		return nil, fmt.Errorf("%w: %w", chaos.ErrLapsed, err)
	case stat == "":
		return nil, nil
	case !stopped(stat):
		return nil, fmt.Errorf("process %s of %s runs: %w", p.pid(), p.broker.pod, chaos.ErrLapsed)
	}
	return seen("during", 0, "process %s of %s is stopped", p.pid(), p.broker.pod), nil
}

func (p *pause) heal(ctx context.Context) ([]history.Evidence, error) {
	p.lease.release()
	err := await(ctx, func() error {
		stat, err := p.broker.run(ctx, resume, p.pid())
		if err == nil && stopped(stat) {
			err = fmt.Errorf("process %s is still stopped", p.pid())
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return seen("after", 0, "process %s of %s is no longer stopped", p.pid(), p.broker.pod), nil
}
