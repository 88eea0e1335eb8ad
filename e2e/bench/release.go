package main

import (
	"cmp"
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// releaseOptions are the flags of the part release.
type releaseOptions struct {
	rows           []ratio
	soak, source   string
	scenario       string
	time, duration time.Duration
	searchTime     time.Duration
	compiled       bool
}

func (o *releaseOptions) addFlags() {
	o.rows = ratios
	flag.Func("rows", "release: some of cpu,seeds,real,search,kafka-search,tests (default all)", func(list string) (err error) {
		o.rows, err = pickRatios(list)
		return err
	})
	flag.StringVar(&o.soak, "release-soak", "", "release: its binary (default: built from its checkout)")
	flag.StringVar(&o.source, "release-source", "", "release: its checkout (default: from git)")
	flag.StringVar(&o.scenario, "real-scenario", "takeover", "release: its scenario for the row real; empty: each build draws its own")
	flag.DurationVar(&o.time, "real-time", 8*time.Minute, "release: --time of each campaign of the row real")
	flag.DurationVar(&o.duration, "real-duration", 0, "release: their --duration (default: the scenario's)")
	flag.DurationVar(&o.searchTime, "search-time", 5*time.Minute, "release: --duration of each search")
	flag.BoolVar(&o.compiled, "compiled", false, "release: both trees' tests are in Go's cache, so do not compile them first")
}

func (o releaseOptions) wants(rows ...ratio) bool {
	return slices.ContainsFunc(rows, func(r ratio) bool { return slices.Contains(o.rows, r) })
}

// pair is this build and the last release.
type pair struct {
	options
	ours, theirs simulator
}

// againstRelease measures both in turn, and fails if a ratio has worsened.
func againstRelease(ctx context.Context, o options, dir string) error {
	rec, err := readStanding(standingText)
	if err != nil {
		return err
	}
	p, err := newPair(ctx, o, rec.Release, dir)
	if err != nil {
		return err
	}
	var errs []error
	for _, m := range []struct {
		wanted  bool
		measure func(context.Context) error
	}{
		{o.release.wants(cpuRow), p.quick}, {o.release.wants(seedsRow), p.simulated},
		{o.release.wants(realRow), p.real}, {o.release.wants(testsRow), p.tests},
		{o.release.wants(searchRow), p.searching(searchRow, "--profile", "black-box")},
		{o.release.wants(kafkaSearchRow), p.searching(kafkaSearchRow, "--release", "4.4.0")},
	} {
		if m.wanted && ctx.Err() == nil {
			errs = append(errs, m.measure(ctx))
		}
	}
	return errors.Join(append(errs, rec.gate(os.Stdout, o.release.rows, p.ours.table, p.theirs.table))...)
}

// newPair checks out and builds in dir what the rows need of the release, unless flags give it.
func newPair(ctx context.Context, o options, release, dir string) (*pair, error) {
	root, err := output(exec.CommandContext(ctx, "git", "rev-parse", "--show-toplevel"))
	if err != nil {
		return nil, err
	}
	ours := simulator{soak: o.soak, source: strings.TrimSpace(root), dir: dir, table: &table{of: "this build"}}
	theirs := simulator{soak: o.release.soak, source: o.release.source, dir: dir, table: &table{of: release}}
	var steps []*exec.Cmd
	builds := theirs.soak == "" && o.release.wants(cpuRow, seedsRow, realRow, searchRow, kafkaSearchRow)
	if theirs.source == "" && (builds || o.release.wants(testsRow)) {
		theirs.source = filepath.Join(dir, "src") // a clone, because some tests ask git
		steps = append(steps, exec.CommandContext(ctx, "git", "clone", "--quiet", "--shared", "--no-checkout", ours.source, theirs.source),
			exec.CommandContext(ctx, "git", "-C", theirs.source, "checkout", "--quiet", "--detach", release))
	}
	if builds {
		theirs.soak = filepath.Join(dir, "soak")
		build := exec.CommandContext(ctx, "go", "build", "-C", theirs.source, "-trimpath", "-o", theirs.soak, "./cmd/soak")
		build.Env = append(os.Environ(), "CGO_ENABLED=0")
		steps = append(steps, build)
	}
	for _, step := range steps {
		if _, err := output(step); err != nil {
			return nil, fmt.Errorf("getting the release %s, which git must have: %w", release, err)
		}
	}
	return &pair{o, ours, theirs}, nil
}

func (p *pair) inTurn(measure func(simulator) error) error {
	return errors.Join(measure(p.ours), measure(p.theirs))
}

func (p *pair) quick(ctx context.Context) error {
	file, err := scenarioOf(ctx, p.theirs.soak, "quick", p.theirs.dir)
	for seed := 1; seed <= p.runs && err == nil; seed++ {
		err = p.inTurn(func(s simulator) error {
			t, err := s.timed(ctx, "run", file, "--driver", "sim", "--seed", strconv.Itoa(seed))
			if err == nil {
				cpuRow.add(s.table, t.processor.Seconds())
			}
			return err
		})
	}
	return err
}

func (p *pair) simulated(ctx context.Context) error {
	files, err := draws(ctx, p.theirs.soak, p.theirs.dir)
	if err != nil {
		return err
	}
	each := max(p.seeds/len(files), 1)
	return p.inTurn(func(s simulator) error {
		sum, err := s.timedCampaigns(ctx, files, each)
		if err == nil {
			seedsRow.add(s.table, float64(each*len(files))/sum.wall.Seconds())
		}
		return err
	})
}

// real divides by the time that a campaign took: it ends once no further run fits into --time.
func (p *pair) real(ctx context.Context) error {
	args := []string{"campaign", "--driver", "process", "--json", "--time", p.release.time.String()}
	if p.release.duration > 0 {
		args = append(args, "--duration", p.release.duration.String())
	}
	if p.release.scenario != "" {
		file, err := scenarioOf(ctx, p.theirs.soak, p.release.scenario, p.theirs.dir)
		if err != nil {
			return err
		}
		args = append(args, file)
	}
	return p.inTurn(func(s simulator) error {
		profile, err := p.blackBox(ctx, s)
		if err != nil {
			return err
		}
		t, err := s.timed(ctx, slices.Concat(args, profile)...)
		if err != nil {
			return err
		}
		var summary struct{ Runs map[string]int }
		if err := json.Unmarshal([]byte(t.said), &summary); err != nil {
			return fmt.Errorf("reading the summary of %s: %w", s.soak, err)
		}
		fmt.Fprintf(os.Stderr, "%s: runs %v in %s\n", s.table.of, summary.Runs, t.wall.Round(time.Second))
		realRow.add(s.table, float64(summary.Runs["holds"])/t.wall.Hours()) // a violation was an error
		return nil
	})
}

//go:embed black-box.yaml
var olderBlackBox []byte

// blackBox returns the flags that have a build start the black-box broker. One without that profile
// starts this build's broker.
func (p *pair) blackBox(ctx context.Context, s simulator) ([]string, error) {
	if exec.CommandContext(ctx, s.soak, "profiles", "black-box").Run() == nil {
		return []string{"--profile", "black-box"}, nil
	}
	soak, err := filepath.Abs(p.ours.soak)
	if err != nil {
		return nil, err
	}
	file := filepath.Join(s.dir, "black-box.yaml")
	return []string{"--profile", file, "--set", "soak=" + soak}, os.WriteFile(file, olderBlackBox, 0o600)
}

// tests reports a failed test, and the time all the same.
func (p *pair) tests(ctx context.Context) error {
	return p.inTurn(func(s simulator) error {
		test := func(flags ...string) error {
			_, err := output(exec.CommandContext(ctx, "go", slices.Concat([]string{"test", "-C", s.source, "-count=1"}, flags, []string{"./..."})...))
			return err
		}
		if !p.release.compiled {
			if err := test("-run", "^$"); err != nil { // it also fills the cache of vet, and of TestMain's builds
				return err
			}
		}
		began := time.Now()
		err := test()
		if ctx.Err() == nil {
			testsRow.add(s.table, time.Since(began).Seconds())
		}
		return cmp.Or(ctx.Err(), err)
	})
}
