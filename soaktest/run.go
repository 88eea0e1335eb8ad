package soaktest

import (
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"soak/chaos/scenario"
	"soak/drivers/docker"
	"soak/drivers/process"
	soak "soak/run"
	"soak/run/control"
	"soak/run/launch"
)

// run is one run under way: what Start and Run have in common.
type run struct {
	t     testing.TB
	o     Options
	setup *launch.Setup
	plan  *scenario.Scenario

	run     *soak.Run
	session *soak.Session
	server  *control.Server // nil where nobody can be served
	keep    bool            // the folder stays whatever comes of the test

	release func() // ends the run's turn

	result *Result // of the test's goroutine
}

// begin starts a run, and has it ended and its folder removed with the test. Errors end the test.
func begin(t testing.TB, o Options, load loader, steered bool) *run {
	t.Helper()
	r := &run{t: t, o: o}
	if steered && o.Driver == soak.Simulated {
		t.Fatalf("soaktest: no client can connect to a simulated cluster: give Run a scenario, or Start another driver")
	}
	var err error
	if r.release, err = takeTurn(t, o.Driver == soak.Simulated); err != nil {
		t.Fatalf("soaktest: %v", err)
	}
	t.Cleanup(r.release)
	if r.setup, err = o.setup(load, r.logf); err != nil {
		t.Fatalf("soaktest: %s", words(err))
	}
	if err := r.prepare(steered); err != nil {
		t.Fatalf("soaktest: %v", err)
	}
	var stopped atomic.Bool
	r.session = r.run.Begin(soak.Hooks{
		Logf: r.logf,
		Signal: func() string {
			if stopped.Load() {
				return "the test's end"
			}
			return ""
		},
	})
	t.Cleanup(func() {
		stopped.Store(true)
		r.cleanup()
	})
	return r
}

func (r *run) logf(format string, args ...any) { r.t.Logf("soaktest: "+format, args...) }

// failIfRefused ends the test if the run is over because its server did not accept its settings.
func (r *run) failIfRefused() {
	r.t.Helper()
	if err := r.setup.Refused(r.session.Err()); err != nil && !r.run.Began() {
		r.t.Fatalf("soaktest: %s", words(err))
	}
}

// prepare makes the run's description and its folder.
func (r *run) prepare(steered bool) (err error) {
	r.cleanLeftovers()
	o := r.setup.Options(r.o.seed())
	r.plan, o.Command, o.Steered = o.Plan, os.Args, steered || o.App != nil
	for _, note := range o.Notes {
		r.logf("note: %s", note)
	}
	if r.run, err = soak.New(o); err != nil {
		return err
	}
	parent, err := r.parent()
	if err != nil {
		return err
	}
	return r.run.Create(parent)
}

// parent is where the run's folder goes.
func (r *run) parent() (dir string, err error) {
	artifacts := flag.Lookup("test.artifacts")
	switch {
	case r.o.Dir != "":
		dir, r.keep = r.o.Dir, true
	case os.Getenv("SOAKTEST_DIR") != "":
		dir, r.keep = os.Getenv("SOAKTEST_DIR"), true
	case artifacts != nil && artifacts.Value.String() == "true":
		dir, r.keep = r.t.ArtifactDir(), true
	default:
		if dir, err = os.MkdirTemp("", "soaktest-"); err != nil {
			return "", fmt.Errorf("making a place for the run's folder: %w", err)
		}
	}
	return filepath.Abs(dir)
}

// leftoversWithin bounds the removal of what killed tests have left.
const leftoversWithin = 10 * time.Second

func (r *run) cleanLeftovers() {
	ctx, cancel := context.WithTimeout(context.Background(), leftoversWithin)
	defer cancel()
	clean := process.Clean
	if r.setup.Driver == "docker" {
		clean = docker.Clean
	}
	if _, err := clean(ctx, func(string, ...any) {}); err != nil {
		r.t.Logf("soaktest: removing leftovers of earlier runs: %v", err)
	}
}

// serve lets soak cluster reach the cluster from outside the test, as long as that runs. It is no
// reason to fail where that cannot be.
func (r *run) serve() {
	id := r.run.Desc.ID
	home, err := control.Home(id)
	if err == nil {
		r.server, err = control.Serve(control.Info{
			ID: id, Driver: r.setup.Driver, Nodes: r.plan.Nodes, Bugs: r.o.Bugs, Home: home, Test: r.t.Name(),
		}, r.session)
	}
	if err != nil {
		r.t.Logf("soaktest: soak cluster does not reach this cluster: %v", err)
	}
}

// end waits until nothing of the run is left but its folder.
func (r *run) end() {
	<-r.session.Done()
	defer r.release()
	if r.server != nil {
		if err := r.server.Close(nil); err != nil {
			r.t.Logf("soaktest: %v", err)
		}
		r.server = nil
	}
}

// cleanup is the test's end.
func (r *run) cleanup() {
	r.session.Stop()
	r.end()
	if r.result == nil { // nobody looked: what was broken is told all the same
		if res, err := r.judge(); err != nil {
			r.t.Errorf("soaktest: %v", err)
		} else {
			res.tellViolations()
		}
	}
	if r.keep || r.t.Failed() {
		return
	}
	dir := r.run.Folder.Path()
	if err := os.RemoveAll(filepath.Dir(dir)); err != nil { // made for this run alone
		r.t.Logf("soaktest: removing the run's folder: %v", err)
	}
}
