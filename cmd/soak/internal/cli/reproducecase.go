package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"soak/campaign/gate"
	"soak/campaign/reproduce"
	"soak/internal/input/localfile"
	"soak/internal/input/runspec"
	"soak/internal/text/shell"
	"soak/results"
	"soak/results/again"
	"soak/servers/profiles"
)

// caseFlags say which failure reproduce and shrink look for, and where.
type caseFlags struct {
	reproduce.Changes
	failure string
	yes     bool

	wholeNight bool // of a night, and not only the round with the failure

	unpacked *results.Folder // the run, if it was named as an archive
}

// accept makes an archive's run the latest, as the next command is about it. A run that is refused
// must not become that: a script's next step would judge it instead of its own.
func (f *caseFlags) accept() error {
	if f.unpacked == nil {
		return nil
	}
	return f.unpacked.MakeLatest()
}

// serverChanges are the flags that ask for another server than the run's.
var serverChanges = []string{"profile", "set", "config", "image", "release", "to", "bug"}

func (f *caseFlags) add(c *cobra.Command) {
	fs := c.Flags()
	fs.StringVar(&f.failure, "failure", "", "the failure to look for, by its name or its position (default: the worst)")
	fs.StringVar(&f.Profile, "profile", "", "start this profile (default: the run's own copy)")
	suggest(c, "profile", profiles.Names())
	fs.StringToStringVar(&f.Set, "set", nil, "replace a variable of the profile, such as a path or a secret; may be repeated")
	configFlag(fs, &f.Config, "replace the run's broker settings")
	fs.StringVar(&f.Image, "image", "", "start this container image")
	releaseFlag(fs, &f.Release)
	toFlag(fs, &f.To, "replace the new release of an upgrade, as a VERSION, home=DIR or image=IMAGE")
	fs.StringVar(&f.Driver, "driver", "", "where nodes run: docker, process or sim (default: as in the run)")
	choice(c, "driver", "driver", drivers)
	fs.StringArrayVar(&f.Bugs, "bug", nil, "replace the run's injected bugs; none for the unmodified broker")
	suggest(c, "bug", append(bugNames(), "none"))
	fs.BoolVar(&f.yes, "yes", false, "agree to start the commands of a run from elsewhere")
}

// words are the flags again, without secrets, for the next command.
func (f *caseFlags) words() (words []string) {
	if f.failure != "" {
		words = []string{"--failure", f.failure}
	}
	changed := runspec.Spec{Profile: f.Profile, Config: f.Config, Image: f.Image, Release: f.Release, Driver: f.Driver, Bugs: f.Bugs, Set: f.Set, To: f.To}
	return append(words, changed.Hidden().Flags()...)
}

// openOrImport finds a run. It imports an archive, unless that has been done. Of a gate or a
// hunt it takes the worst run.
func (e *env) openOrImport(ref string, flags *caseFlags) (*results.Folder, error) {
	if !localfile.IsRegular(ref) {
		if g, err := gate.Open(e.out, ref); err == nil && g.Worst() != "" {
			return g.Run(g.Worst())
		}
		hunt, err := e.openHunt(ref)
		if err != nil {
			return nil, err
		}
		if hunt == nil {
			return results.Open(e.out, ref)
		}
		var folder *results.Folder
		folder, flags.failure, err = huntedRun(hunt, flags.failure)
		return folder, err
	}
	if strings.HasSuffix(ref, ".yaml") || strings.HasSuffix(ref, ".json") {
		return nil, usage(ref+" is a file, not a run", "name the run's folder; soak run makes a run of a scenario")
	}
	if g, err := e.importGate(ref, importLimit); !errors.Is(err, gate.ErrNoGate) {
		if err != nil {
			return nil, err
		}
		return e.openOrImport(g.Dir, flags)
	}
	f, m, err := e.importRun(ref, importLimit)
	if err == nil {
		e.say("imported as %s", f.Path())
	} else if m != nil && m.Run != "" {
		stored, _ := results.List(e.out) // the import's error stands
		if i := slices.IndexFunc(stored, func(x results.Entry) bool { return x.Run == m.Run }); i >= 0 {
			e.say("it is there already: %s", stored[i].Folder.Path())
			f, err = stored[i].Folder, nil
		}
	}
	flags.unpacked = f
	return f, err
}

// openCase chooses the failure, and gets consent. Signals must be taken already.
func (e *env) openCase(folder *results.Folder, f *caseFlags) (*reproduce.Case, error) {
	run, err := ended(folder)
	if err != nil {
		return nil, err
	}
	report, err := folder.Report()
	if err != nil {
		return nil, usage(fmt.Sprintf("%s has no verdict: %v", folder.Path(), err), shell.Command("soak", "check", folder.Path())+" judges it")
	}
	failure, err := chooseRepeatable(report, f.failure)
	if err != nil {
		return nil, err
	}
	if failure == nil {
		hint := "soak list shows the runs and their verdicts"
		if words := again.Words(e.program(), run, folder.Path(), false); words != nil {
			hint = shell.Command(words...) + " runs it again as it was"
		}
		return nil, usage(folder.Path()+" has no failure to look for", hint)
	}
	f.Bugs = slices.DeleteFunc(f.Bugs, func(name string) bool { return name == "none" })
	if err := checkBugs(f.Bugs); err != nil {
		return nil, err
	}
	if !f.wholeNight {
		if folder, failure, err = reproduce.Round(folder, failure); err != nil {
			return nil, err
		}
	}
	c, err := reproduce.Open(folder, failure, f.Changes)
	if err != nil {
		return nil, err
	}
	e.yes = f.yes
	if err := c.Ask(e.stop.ctx); err != nil {
		return nil, err
	}
	return c, f.accept()
}
