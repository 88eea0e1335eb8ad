package scenario

import (
	"path"
	"slices"
	"strings"

	"soak/chaos"
	"soak/internal/input/yamlfile"
)

// calls are those of package nodedisk, which the simulator must not import.
var calls = []string{"mkdir", "create", "write", "truncate", "sync", "rename", "unlink", "rmdir"}

// outcomes are those of package nodedisk, too.
var outcomes = []string{"most", "all", "names", "data", "zeros", "torn", "earlier", "random"}

func (f *Fault) pointFields(o *yamlfile.Object) {
	p := &f.Point
	o.Word("lose", &f.Lose, outcomes...)
	o.Word("call", &p.Call, calls...)
	o.Text("file", &p.File, "")
	yamlfile.Number(o, "nth", &p.Nth, 0, 1, 1_000_000_000)
	o.Word("side", &p.Side, chaos.SideBefore, chaos.SideAfter)
	o.Word("during", &p.During, chaos.DuringShutdown, chaos.DuringStart, chaos.DuringRecovery)
}

func (f *Fault) checkPoint(o *yamlfile.Object) {
	const example = `file: "log/*/*.log"`
	p := f.Point
	switch _, err := path.Match(p.File, ""); {
	case err != nil:
		o.Fail("file", example, "file: %q is no pattern", p.File)
	case path.IsAbs(p.File) || strings.HasPrefix(p.File, "../") || strings.HasPrefix(p.File, "./"):
		o.Fail("file", example, "file: want a path inside the node's data folder")
	case f.Kind == chaos.DiskFull && !slices.Contains([]string{"", "mkdir", "create", "write"}, p.Call):
		o.Fail("call", "kind: write-error refuses any call", "call: %s needs no space, so a full disk allows it", p.Call)
	case f.Kind == chaos.PowerLoss && f.Files != "" && f.Files != chaos.FilesSegment:
		o.Fail("files", "files: segment, or leave it out for all files", "files: a power loss cannot be limited to %s", f.Files)
	case f.When != "" && (p.During != "" || f.Kind == chaos.PowerLoss && p != chaos.Point{}):
		o.Fail("when", "leave when out", "when: this fault waits for its call instead")
	}
}

// waitsForCall reports whether a fault on a profile's server needs a watch of all its calls.
func (f Fault) waitsForCall() bool {
	return chaos.Needs(f.Kind, chaos.DiskCalls|chaos.CrashPoints) || f.Point != chaos.Point{}
}

// WatchesCalls reports whether the nodes of a profile must be started with such a watch.
func (s *Scenario) WatchesCalls() bool {
	return slices.ContainsFunc(s.Faults, Fault.waitsForCall) ||
		slices.ContainsFunc(s.Mix.Kinds, func(kind string) bool { return Fault{Kind: kind}.waitsForCall() })
}

// AsksForUndo reports whether a power loss says what its nodes lose.
func (s *Scenario) AsksForUndo() bool {
	return slices.ContainsFunc(s.Faults, func(f Fault) bool { return f.Lose != "" })
}

// refusePoints returns an *Error if a fault is aimed at a call, for a cluster that has no watch.
func (s *Scenario) refusePoints() error {
	for _, f := range s.Faults {
		words := f.Point.Words()
		if words == "" && f.Lose != "" {
			words = "with lose: " + f.Lose
		}
		if words != "" {
			return &Error{
				Msg:  "the scenario has a " + f.Kind + " " + words + ", and Soak sees such calls only on real nodes of a profile",
				Hint: "--profile black-box --driver process runs the reference broker so",
			}
		}
	}
	return nil
}
