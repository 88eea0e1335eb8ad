package cli

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"soak/campaign/clusters"
	"soak/chaos"
	"soak/results/narrate"
)

// sweepFlags ask for a sweep of crash points.
type sweepFlags struct {
	on bool
	clusters.CrashPoints
}

func (f *sweepFlags) add(fs *pflag.FlagSet) {
	fs.BoolVar(&f.on, "crash-points", false, "instead of seeds, try a kill, an I/O error and a power loss at each call that the server makes on its files")
	fs.StringVar(&f.Files, "crash-files", "", "with --crash-points: only files that fit this pattern, such as '*.log' or 'log/*/*.tmp'")
	fs.StringVar(&f.During, "crash-during", "", "with --crash-points: only the calls of a shutdown, start or recovery")
	fs.StringSliceVar(&f.Kinds, "crash-faults", nil, "with --crash-points: only some of "+strings.Join(clusters.SweptKinds(), ", "))
}

func (f *sweepFlags) check(fs *pflag.FlagSet, driver string) error {
	for _, name := range []string{"crash-files", "crash-faults", "crash-during"} {
		if fs.Changed(name) && !f.on {
			return usage("--"+name+" belongs to --crash-points", "add --crash-points, or leave it out")
		}
	}
	for _, name := range []string{"seeds", "from", "repeat", "duration", "to", "finalize"} {
		if fs.Changed(name) && f.on {
			return usage("--"+name+" does not go with --crash-points, which plans its own runs", "--time, --crash-files and --crash-faults limit a sweep")
		}
	}
	for _, kind := range f.Kinds {
		if !slices.Contains(clusters.SweptKinds(), kind) {
			return usage(fmt.Sprintf("--crash-faults: a sweep has no %q", kind), "faults: "+strings.Join(clusters.SweptKinds(), ", "))
		}
	}
	if parts := []string{chaos.DuringShutdown, chaos.DuringStart, chaos.DuringRecovery}; f.During != "" && !slices.Contains(parts, f.During) {
		return usage(fmt.Sprintf("--crash-during: a boot has no part %q", f.During), "parts: "+strings.Join(parts, ", "))
	}
	if _, err := path.Match(f.Files, ""); err != nil {
		return usage(fmt.Sprintf("--crash-files: %q is no pattern", f.Files), "--crash-files '*.log'")
	}
	if f.on && driver == "sim" {
		return usage("--crash-points needs real nodes", "leave out --driver sim")
	}
	return nil
}

// asked is nil for a campaign of seeds.
func (f *sweepFlags) asked() *clusters.CrashPoints {
	if !f.on {
		return nil
	}
	return &f.CrashPoints
}

func sweptWords(s *clusters.Swept) string {
	words := fmt.Sprintf("hit %d of %s", s.Hit, count(s.Points, "point"))
	if s.Left > 0 {
		words += fmt.Sprintf(", %d still to run", s.Left)
	}
	if s.Unreached {
		words += ", but no write of a record"
	}
	return words
}

// addSweep says how many crash points were hit, and counts those that the sweep says nothing about.
func (s profileSummary) addSweep(sum *narrate.Summary) {
	if s.Swept == nil {
		return
	}
	sum.Add(narrate.Caveat, "crash points", "The sweep "+sweptWords(s.Swept)+".")
	if n := len(s.Swept.Untested) + len(s.Swept.Missed) + len(s.Swept.Unjudged); n > 0 {
		sum.Add(narrate.Caveat, "gap", "The sweep could not test or judge "+count(n, "point")+".")
	}
	sum.Add(narrate.Limit, "not tested", "Soak does not see the first start, or writes through mmap or io_uring.")
}

// mostPointsNamed keeps the failures in sight. --json has all points.
const mostPointsNamed = 12

// printUntested names the points that a sweep says nothing about.
func (s profileSummary) printUntested() {
	if s.Swept == nil {
		return
	}
	e := s.env
	list := func(title string, points []string) {
		if len(points) > 0 {
			e.print("\n%s: %d\n", title, len(points))
		}
		for _, point := range points[:min(len(points), mostPointsNamed)] {
			e.printLine("  %s", point)
		}
	}
	list("what no fault could reach on this server", s.Swept.Untested)
	list("points whose call did not come again", s.Swept.Missed)
	list("points whose runs had no verdict", s.Swept.Unjudged)
}

func (s profileSummary) printFailedPoints() {
	if s.Swept == nil {
		return
	}
	e := s.env
	for _, p := range s.Swept.Failed {
		e.print("\n")
		e.printLine("%s, alone: %s", p.Point, p.Words())
		e.failureWords(&p.Finding)
		s.printCommands(&p.Row)
	}
}

type sweptJSON struct {
	*clusters.Swept
	Failures []failedPointJSON `json:"failures"`
}

type failedPointJSON struct {
	Point     string `json:"point"`
	Failure   string `json:"failure"`
	Sentence  string `json:"sentence"`
	Folder    string `json:"folder"`
	Reproduce string `json:"reproduce"`
}

func (s profileSummary) sweptObject() *sweptJSON {
	if s.Swept == nil {
		return nil
	}
	o := &sweptJSON{Swept: s.Swept, Failures: []failedPointJSON{}}
	for _, p := range s.Swept.Failed {
		o.Failures = append(o.Failures, failedPointJSON{p.Point, p.ID, p.Sentence, s.folder(p.Folder), s.reproducing(&p.Row)})
	}
	return o
}
