package cli

import (
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/internal/input/secret"
	"soak/internal/text/exitcode"
	"soak/internal/text/nearest"
)

// valueWords are what help texts call the values of flags; those of other flags are called by their type.
var valueWords = map[string]string{
	"out": "DIR", "to": "FILE", "bug": "NAME", "client": "NAME", "driver": "DRIVER", "scenario": "NAME", "verdict": "VERDICT", "image": "IMAGE", "records": "FORM", "flush": "POLICY",
	"metrics-addr": "HOST:PORT", "class": "CHECKER/KIND", "trace": "KIND,...", "threshold": "SHARE", "cluster": "ID", "seed": "SEED", "from": "SEED",
	"for": "DURATION", "every": "DURATION", "by": "DURATION", "jitter": "DURATION", "way": "in|out", "factor": "N", "files": "KIND", "ppm": "N", "bytes-per-second": "N",
	"bootstrap": "HOST:PORT,...", "command-config": "FILE", "map": "ID=HOST:PORT", "like": "TOPIC", "release": "VERSION", "attach": "PROJECT", "kubernetes": "NAMESPACE/NAME", "yes": "ID", "unguarded": "GUARD,...", "reassignment": "FILE", "logs": "DIR", "profile": "NAME", "config": "FILE", "set": "NAME=VALUE",
	"client-protocol": "RELEASE", "request": "TYPE", "client-id": "ID", "count": "N", "commands": "FILE", "prefix": "PREFIX", "topic-config": "KEY=VALUE",
	"input": "TOPIC,...", "output": "TOPIC,...", "topic": "TOPIC,...", "sample": "FILE", "key": "TEXT", "read": "COMMAND", "write": "COMMAND", "kill": "COMMAND",
	"expect": "PROMISE", "faults": "NAME,...", "error": "REQUEST=CODE",
	"invalid": "FILE", "header": "NAME=VALUE", "dead-letters": "TOPIC", "dependency": "NAME=HOST:PORT",
	"preload": "TOPIC=FILE", "break": "NAME=COMMAND", "heal": "NAME=COMMAND",
	"shard": "I/N", "label": "TEXT", "baseline": "GATE|RUNS", "failed": "GATE", "failure": "NAME", "against": "VERSION|PROFILE",
	"on": "PLACE", "runner-image": "IMAGE", "pod-cpu": "CORES", "pod-memory": "SIZE", "namespace": "NAME", "context": "NAME",
	"pod-secret": "NAME", "pull-secret": "NAME", "crash-files": "PATTERN", "crash-faults": "KIND,...", "crash-during": "PART",
	"check": "NAME", "forget": "NAME", "known": "FILE", "extreme-keys": "PATTERN", "owner": "NAME", "why": "TEXT", "expires": "DAY",
}

// valueWord is the annotation of a flag whose value is not that of its namesakes in valueWords.
const valueWord = "value"

// flagItems gives an item for each flag: how it is written, and what it does.
func flagItems(fs *pflag.FlagSet) []item {
	var items []item
	fs.VisitAll(func(f *pflag.Flag) {
		if f.Hidden || f.Name == "help" { // every command has that
			return
		}
		name := "      --" + f.Name
		if f.Shorthand != "" {
			name = "  -" + f.Shorthand + ", --" + f.Name
		}
		switch word, known := valueWords[f.Name]; {
		case f.Value.Type() == "bool":
		case f.Name == "upgrade-from", f.Name == "baseline" && f.Value.Type() == "stringToString":
			name += " VERSION|NAME=VALUE"
		case f.Value.Type() == "stringToString" && !strings.Contains(word, "="): // soak run --to; others have a file there
			name += " NAME=VALUE"
		case f.Annotations[valueWord] != nil:
			name += " " + f.Annotations[valueWord][0]
		case known:
			name += " " + word
		case f.Value.Type() == "duration":
			name += " DURATION"
		default:
			name += " N"
		}
		text := f.Usage
		if !slices.Contains([]string{"", "0", "0s", "false", "[]"}, f.DefValue) {
			text += " (default " + f.DefValue + ")"
		}
		items = append(items, item{f.Name, name + " ", text})
	})
	return items
}

// checked is a flag's value that may be refused once it is read.
type checked struct {
	pflag.Value
	check func(text string) error
}

func (v checked) Set(text string) error {
	if err := v.Value.Set(text); err != nil {
		return err
	}
	return v.check(text)
}

// positive has these flags refuse what is not above 0. Their defaults may be 0.
func positive(fs *pflag.FlagSet, names ...string) {
	for _, name := range names {
		f := fs.Lookup(name)
		least := "at least 1"
		if f.Value.Type() == "duration" {
			least = "more than nothing"
		}
		f.Value = checked{f.Value, func(string) error {
			if got := f.Value.String(); got == "0" || got == "0s" || got[0] == '-' {
				return usage("--"+name+" "+got+": want "+least, "leave it out for the default")
			}
			return nil
		}}
	}
}

// jobsFlag adds --jobs.
func jobsFlag(fs *pflag.FlagSet, jobs *int) {
	fs.IntVar(jobs, "jobs", runtime.NumCPU(), "number of worker processes")
	positive(fs, "jobs")
}

// maxLabel is in characters.
const maxLabel = 200

// labelFlag adds --label.
func labelFlag(c *cobra.Command, label *string) {
	c.Flags().StringVar(label, "label", "", "name the build that is tested, such as by its commit; lists and index.html show it")
	f := c.Flags().Lookup("label")
	f.Value = checked{f.Value, func(text string) error {
		*label = strings.TrimSpace(text)
		if !utf8.ValidString(text) || utf8.RuneCountInString(text) > maxLabel || strings.ContainsFunc(*label, unicode.IsControl) {
			return usage(fmt.Sprintf("--label takes one line of at most %d characters", maxLabel), `--label "$(git describe --always)"`)
		}
		if secret.Find(nil, nil).HideInMessage(text) != text {
			return usage("--label has a secret, and every result shows the label", `--label "$(git describe --always)"`)
		}
		return nil
	}}
}

// choice has a flag refuse all but these words, and shells complete them.
func choice(c *cobra.Command, flag, what string, words []string) {
	f := c.Flags().Lookup(flag)
	f.Value = checked{f.Value, func(text string) error {
		for word := range strings.SplitSeq(text, ",") {
			if !slices.Contains(words, word) && text != f.DefValue { // the default may be no word at all
				return unknown(what, word, words)
			}
		}
		return nil
	}}
	suggest(c, flag, words)
}

// bugFlag adds --bug. The names are sorted, each once.
func bugFlag(c *cobra.Command, bugs *[]string, help string) {
	c.Flags().StringArrayVar(bugs, "bug", nil, help+"; may be repeated")
	f := c.Flags().Lookup("bug")
	f.Value = checked{f.Value, func(string) error {
		slices.Sort(*bugs)
		*bugs = slices.Compact(*bugs)
		return checkBugs(*bugs)
	}}
	suggest(c, "bug", bugNames())
}

// suggest has shells complete these words as a flag's value.
func suggest(c *cobra.Command, flag string, words []string) {
	if err := c.RegisterFlagCompletionFunc(flag, cobra.FixedCompletions(words, cobra.ShellCompDirectiveNoFileComp)); err != nil {
		panic(err) // the command has no such flag
	}
}

// argument has shells complete these words as the first argument, and files where none fits.
func argument(c *cobra.Command, words []string) {
	c.ValidArgsFunction = func(_ *cobra.Command, before []string, _ string) ([]string, cobra.ShellCompDirective) {
		if len(before) > 0 {
			return nil, cobra.ShellCompDirectiveDefault
		}
		return words, cobra.ShellCompDirectiveDefault
	}
}

// unknown answers a word that is none of those that are known.
func unknown(what, word string, known []string) error {
	return usage("unknown "+what+" "+quoted(word), didYouMean(word, known, "one of "+strings.Join(known, ", ")))
}

// didYouMean names the known word nearest to the one that was written, or says otherwise if none is
// near.
func didYouMean(word string, known []string, otherwise string) string {
	if n := nearest.Word(word, known); n != "" {
		return fmt.Sprintf("did you mean %s? %s", n, otherwise)
	}
	return otherwise
}

// exclusive refuses more than one of these flags without a value at a time.
func exclusive(fs *pflag.FlagSet, names ...string) error {
	given := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return fs.Lookup(name).Value.String() != "true" })
	if len(given) < 2 {
		return nil
	}
	last := len(names) - 1
	words := "--" + strings.Join(names[:last], ", --") + " and --" + names[last] + " exclude each other"
	return usage(strings.Replace(words, "--quiet", "-q", 1), "leave out all but one of them")
}

// flagFailure puts pflag's errors into words.
func flagFailure(c *cobra.Command, err error) error {
	const hint = "--help shows the flags"
	var refused *exitcode.Error
	var missing *pflag.NotExistError
	var bad *pflag.InvalidValueError
	var lacks *pflag.ValueRequiredError
	switch {
	case errors.As(err, &refused):
		return refused
	case errors.As(err, &missing) && missing.GetSpecifiedShortnames() != "":
		return usage("unknown flag -"+missing.GetSpecifiedName(), hint)
	case errors.As(err, &missing):
		var known []string
		c.Flags().VisitAll(func(f *pflag.Flag) { known = append(known, "--"+f.Name) })
		written := "--" + missing.GetSpecifiedName()
		if written == "--time" && slices.Contains(known, "--duration") { // as campaigns call it
			return usage("unknown flag "+written, "did you mean --duration? "+hint)
		}
		return usage("unknown flag "+written, didYouMean(written, known, hint))
	case errors.As(err, &bad):
		return usage(fmt.Sprintf("--%s: %q is not %s", bad.GetFlag().Name, bad.GetValue(), wanted(bad.GetFlag().Value.Type())), hint)
	case errors.As(err, &lacks):
		return usage(fmt.Sprintf("--%s needs a value", lacks.GetSpecifiedName()), hint)
	}
	return usage(strings.TrimSpace(err.Error()), hint)
}

// wanted says in words what a flag of a type takes.
func wanted(flagType string) string {
	switch flagType {
	case "duration":
		return "a duration such as 90s or 2m"
	case "int", "uint64":
		return "a whole number"
	case "bool":
		return "true or false"
	}
	return "what this flag takes"
}

func quoted(s string) string { return fmt.Sprintf("%q", s) }
