package app

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"soak/workloads/app/internal/child"
	"soak/workloads/app/internal/dependency"
	"soak/workloads/app/internal/traffic"
)

// This file has the faults in which a dependency responds with errors, or is down at a start.

// startFor is how long each kind of failure lasts at a start, if the dependency is used all the
// time. The application's retries are then tested by the other faults.
const startFor = 2 * time.Second

func (c *Config) checkBreaks() error {
	const example = "as in --dependency db=localhost:5432 --break db=./read-only.sh --heal db=./writable.sh"
	for _, name := range slices.Concat(slices.Sorted(maps.Keys(c.Break)), slices.Sorted(maps.Keys(c.Heal))) {
		switch {
		case c.Dependencies[name] == "":
			return problem(example, "--break and --heal: there is no dependency %.40q", name)
		case c.Break[name] == "" || c.Heal[name] == "":
			return problem(example, "the dependency %s needs both --break and --heal", name)
		}
	}
	return nil
}

func (r *trial) canFail(l link) bool { return r.c.Break[l.Name] != "" || l.Facts().HTTP }

func eachFailure(r *trial, _ traffic.Facts) (all []turn) {
	for _, l := range r.busyLinks() {
		all = append(all, turn{
			target: l.Name, do: failing(l, ""),
			lack: unless(r.c.Break[l.Name] != "" || l.Facts().StillHTTP, "error responses of "+l.Name+" are not judged: it has no plain HTTP/1, and no --break"),
		})
		// While all requests fail, a record gets no further than its first.
		if routes := l.Routes(); len(routes) > 1 {
			for i, route := range routes {
				all = append(all, turn{target: fmt.Sprintf("%s to %s, kind %d of %d", route.Method(), l.Name, i+1, len(routes)), do: failing(l, route)})
			}
		}
	}
	return all
}

func failing(l link, only dependency.Route) func(*trial, *attempt) error {
	return func(r *trial, a *attempt) error {
		if err := r.respondWithErrors(a, l, only, r.requestWithin(), r.c.Outage, func() {}); err != nil || !a.hit() {
			return err
		}
		return r.recovers(a)
	}
}

// respondWithErrors lasts for a time from the application's first write, or until it exits. It
// calls begun once no write can succeed. If only is given, other requests pass.
func (r *trial) respondWithErrors(a *attempt, l link, only dependency.Route, within, length time.Duration, begun func()) (err error) {
	r.cutOff = true
	defer func() { r.cutOff = false }()
	broken, how := r.c.Break[l.Name] != "", "gets 503 Service Unavailable, and so do all later ones"
	if only != "" {
		broken, how = false, how+" of its kind"
	}
	if broken {
		how = "comes while --break has broken it"
		defer func() { err = errors.Join(r.command("--heal", r.c.Heal[l.Name]), err) }()
		if err := r.command("--break", r.c.Break[l.Name]); err != nil {
			return err
		}
	}
	var met atomic.Bool
	defer l.Aim(a.fault.ID, func(w dependency.Write) dependency.Action {
		if only != "" && w.Route != only {
			return dependency.Action{}
		}
		if (broken || w.HTTP) && !met.Swap(true) {
			a.saw(1, "a request to %s %s", l.Name, how)
		}
		return dependency.Action{Unavailable: w.HTTP && !broken}
	})()
	begun()
	return r.outlast(met.Load, within, length)
}

// outlast waits until the application meets a failure, and then for its length or for an exit.
func (r *trial) outlast(met func() bool, within, length time.Duration) error {
	exits := len(r.exits)
	if came, err := r.await(within, met); !came || len(r.exits) > exits {
		return err
	}
	return r.awaitExit(length, never)
}

// command runs one of the user's, even if the run is interrupted: the server must be healed.
func (r *trial) command(flag, text string) error {
	ctx, cancel := context.WithTimeout(context.Background(), killWithin)
	defer cancel()
	var shell child.Shell
	defer shell.Close()
	if err := shell.Run(ctx, r.setting(nil).fill(text), r.setting(nil).environment(), nil); err != nil {
		return &gaveUp{fmt.Sprintf("%s failed: %v", flag, err), "it must exit with 0, and leave no process behind; see whether the server is healed"}
	}
	return nil
}

// eachStart takes all dependencies: one whose responses are cached is used only after a start.
func eachStart(r *trial, _ traffic.Facts) (all []turn) {
	for _, l := range r.links {
		cached := l.Facts().Reached[0] == 0 // the restarts of earlier faults will raise that
		all = append(all, turn{target: l.Name, do: func(r *trial, a *attempt) error { return r.startWithout(a, l, cached) }})
	}
	return all
}

// startWithout restarts the application with empty caches and with input waiting. One restart
// serves both kinds of failure: after the first, the application tries again or starts again.
func (r *trial) startWithout(a *attempt, l link, cached bool) error {
	resets, responses := startFor, startFor
	if cached {
		resets, responses = r.c.Outage/2, r.c.Outage/2
		if !r.canFail(l) {
			resets = r.c.Outage
		}
	}
	r.cutOff = true
	defer func() { r.cutOff = false }()
	end := func() {}
	defer func() { end() }()
	if err := r.crash(nil, func() {
		end = l.TurnAway(sync.OnceFunc(func() { a.saw(1, "the application has started again, and %s resets its connections", l.Name) }))
	}); err != nil {
		return err
	}
	flows := r.flowsBeyond(r.ledger.Last())
	var flowing time.Time
	spared := func() bool { // it works, and has not asked for a while
		if flowing.IsZero() && flows() {
			flowing = time.Now()
		}
		return !flowing.IsZero() && time.Since(flowing) > r.requestWithin()
	}
	if err := r.outlast(func() bool { return a.hit() || spared() }, r.patience(), resets); err != nil {
		return err
	}
	if !a.hit() {
		a.missed = "the application did not connect to " + l.Name + " after a restart"
		return nil
	}
	if r.canFail(l) {
		// A connection that passed in between would fill the cache.
		if err := r.respondWithErrors(a, l, "", r.startup+responses, responses, end); err != nil {
			return err
		}
	}
	end()
	return r.recovers(a)
}
