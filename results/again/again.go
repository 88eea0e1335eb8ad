// Package again writes the command that does a run again.
package again

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"soak/history"
)

// Schedule is the file of a run folder that holds the executed schedule.
const Schedule = "schedule.yaml"

// Scenario is the file of a run folder that holds the scenario which an attached run was given.
const Scenario = "scenario.yaml"

// Settings is the file of a run folder that holds the user's settings of the server, as the nodes had
// them. The user's own file may have changed since.
const Settings = "server.properties"

// Profile is the file of a run folder that holds the user's own profile, without its secrets.
const Profile = "profile.yaml"

// Sample is the file of a run folder that holds the value of an application's input records.
const Sample = "sample"

// FileOf is the file of a run folder that holds what a use of --sample or --invalid named. Uses
// count from 0.
func FileOf(flag string, use int) string {
	if use == 0 {
		return flag
	}
	return fmt.Sprint(flag, "-", use+1)
}

// Tries is the folder within a run's that holds the runs of soak reproduce and soak shrink.
const Tries = "tries"

// Imported is an empty folder that marks an imported run. No export has or removes it.
const Imported = ".imported"

// Reproduce is the command that a verdict prints. It is that of Words, unless soak reproduce can
// look for the run's failure: it cannot bring an attached cluster, or the clients of a Go test.
func Reproduce(program []string, r *history.Run, folder string, violated bool) []string {
	repeatable := r.ScenarioYAML != "" && !r.Steered || r.App != nil && ofApp(program, r.Command) != nil
	if violated && folder != "" && r.Attached == nil && repeatable {
		return append(slices.Clone(program), "reproduce", folder)
	}
	return Words(program, r, folder, violated)
}

// Words are the command that does a run again, nil if none can. folder is the run's, "" if the command
// is for another machine. A violation need not be waited out.
//
// A run that came to its end is done again by its executed schedule. Of one that ended early, the
// schedule holds times that the end cut off, so it is asked for as it was the first time.
func Words(program []string, r *history.Run, folder string, violated bool) []string {
	if r.Attached != nil {
		return attached(program, r, folder)
	}
	if r.App != nil {
		return ofApp(program, r.Command)
	}
	if folder != "" && r.SimHash != 0 && r.Server == nil && Whole(r) {
		return append(slices.Clone(program), "replay", folder) // the very same run, not only its schedule
	}
	asked, known := askedFor(r.Command)
	schedule := filepath.Join(folder, Schedule)
	if _, err := os.Stat(schedule); folder == "" || err != nil {
		schedule = ""
	}
	var what []string
	switch {
	// The executed schedule of a simulated run is another scenario, and so another run.
	case schedule != "" && r.Driver != "sim" && (Whole(r) || !known):
		what = []string{schedule}
		if i := slices.Index(asked, "--image"); i >= 0 {
			what = append(what, asked[i:i+2]...)
		}
	case known:
		what = asked
		if r.Scenario != "" && (len(asked) == 0 || strings.HasPrefix(asked[0], "--")) {
			what = append([]string{r.Scenario}, asked...)
		}
	case len(r.Command) > 0 || r.Scenario == "":
		return nil // a program made the run, and no file holds its scenario
	default:
		what = []string{r.Scenario}
	}
	words := append(Run(program, what, r.Driver, r.Seed, r.Bugs), server(r, folder)...)
	if violated {
		words = append(words, "--fail-fast")
	}
	return words
}

// attached is the command as it was asked for, with the seed that chose the faults. Where Soak
// injected none, what disturbed the cluster was somebody else's doing.
func attached(program []string, r *history.Run, folder string) []string {
	if r.Attached.BrokenBy == "" && !r.Attached.RequestFaults || len(r.Command) < 2 {
		return nil
	}
	words := slices.Clone(program)
	stored := filepath.Join(folder, Scenario)
	_, missing := os.Stat(stored)
	for i := 1; i < len(r.Command); i++ {
		switch word := r.Command[i]; {
		case folder != "" && missing == nil && i == scenarioAt(r.Command):
			words = append(words, stored) // the user's file may have changed
		case word == "--seed":
			i++
		case strings.HasPrefix(word, "--seed="), slices.Contains([]string{"--json", "--quiet", "-q"}, word):
		default:
			words = append(words, word)
		}
	}
	if r.Attached.BrokenBy == "" { // such a run takes no seed
		return words
	}
	return append(words, "--seed", fmt.Sprint(r.Seed))
}

// ofApp is the command that tested an application, nil if a Go test did.
func ofApp(program, command []string) []string {
	end := slices.Index(command, "--")
	if end < 1 || !slices.Contains(command[1:end], "app") {
		return nil
	}
	flags := slices.DeleteFunc(slices.Clone(command[1:end]), func(w string) bool { return slices.Contains([]string{"--json", "--quiet", "-q"}, w) })
	return slices.Concat(program, flags, command[end:])
}

// scenarioAt is the index of the scenario in a command line of `soak run`, -1 without one.
func scenarioAt(command []string) int {
	for i := slices.Index(command, "run") + 1; i > 0 && i < len(command); i++ {
		name, long := strings.CutPrefix(command[i], "--")
		switch {
		case !strings.HasPrefix(command[i], "-"):
			return i
		case long && name != "" && !strings.Contains(name, "=") && !slices.Contains(plain, name):
			i++ // its value
		}
	}
	return -1
}

// server are the flags that say what the nodes run.
func server(r *history.Run, folder string) []string {
	if r.Server == nil {
		return nil
	}
	words := []string{"--profile", r.Server.Profile}
	if r.Server.Release != "" {
		words = append(words, "--release", r.Server.Release)
	}
	for _, name := range slices.Sorted(maps.Keys(r.Server.Set)) {
		words = append(words, "--set", name+"="+r.Server.Set[name])
	}
	for _, name := range slices.Sorted(maps.Keys(r.Server.To)) {
		words = append(words, "--to", name+"="+r.Server.To[name])
	}
	if r.Server.Config == "" {
		return words
	}
	stored := filepath.Join(folder, Settings)
	if _, err := os.Stat(stored); folder == "" || err != nil {
		stored = r.Server.Config
	}
	return append(words, "--config", stored)
}

// Run are the words that run a scenario, with the flags that belong to it.
func Run(program, scenario []string, driver string, seed uint64, bugs []string) []string {
	words := append(append(slices.Clone(program), "run"), scenario...)
	if driver != "" {
		words = append(words, "--driver", driver)
	}
	words = append(words, "--seed", fmt.Sprint(seed))
	for _, b := range bugs {
		words = append(words, "--bug", b)
	}
	return words
}

// Whole reports whether the run came to the end of its final read: nothing ended it before.
func Whole(r *history.Run) bool {
	return slices.ContainsFunc(r.Phases, func(p history.Phase) bool { return p.Name == "drain" && p.End != 0 })
}

// Flags of `soak run` that change what is run, beside those that a run's description holds; and flags
// without a value.
var (
	shaping = []string{"intervals", "duration", "election-interval", "session-timeout", "nodes", "image", "client", "client-protocol"}
	plain   = []string{"fail-fast", "json", "quiet", "verbose", "metadata", "back", "finalize", "majority", "keep-topic"}
)

// askedFor takes scenario and shaping flags from a recorded command line: the scenario first, each flag
// as two words. It is not known if the line is no `soak run`.
func askedFor(command []string) (words []string, known bool) {
	if len(command) < 2 || command[1] != "run" && !strings.HasPrefix(command[1], "-") {
		return nil, false
	}
	at := slices.Index(command, "run")
	if at < 0 {
		return nil, false
	}
	args := slices.Delete(slices.Clone(command), at, at+1)[1:]
	for i := 0; i < len(args); i++ {
		if args[i] == "--" { // the rest are no flags
			return append(slices.Clone(args[i+1:]), words...), true
		}
		long, isLong := strings.CutPrefix(args[i], "--")
		if !isLong {
			if !strings.HasPrefix(args[i], "-") {
				words = append([]string{args[i]}, words...)
			}
			continue
		}
		name, value, inOne := strings.Cut(long, "=")
		if !inOne && !slices.Contains(plain, name) {
			if i++; i < len(args) {
				value = args[i]
			}
		}
		if (name == "back" || name == "finalize") && value != "false" {
			words = append(words, "--"+name)
		}
		if slices.Contains(shaping, name) {
			words = append(words, "--"+name, value)
		}
	}
	return words, true
}
