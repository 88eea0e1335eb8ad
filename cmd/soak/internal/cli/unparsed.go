package cli

import (
	"cmp"
	"io"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/internal/input/shard"
	"soak/internal/text/nearest"
)

// withdrawUnparsedOnError is for a command line that was refused before its command began. It finds
// the stored verdict that the command was to replace.
func (e *env) withdrawUnparsedOnError(c *cobra.Command) {
	fs := looseFlags(c.Flags(), e.words[min(1, len(e.words)):])
	out := fs.Lookup("out")
	if out == nil || c.Parent() != c.Root() || fs.Changed("dry-run") {
		return
	}
	e.out = out.Value.String()
	switch c.Name() {
	case "upgrade":
		e.withdrawUpgrade()
	case "gate":
		e.withdrawGateOnError()
	case "hunt":
		e.withdrawHuntOnError(fs)
	case "merge":
		e.withdrawAnyMergedOnError()
		if set, err := shard.Find(fs.Args()); err == nil {
			e.withdrawMergedOnError(set.Shards[0])
		}
	}
}

// looseFlags reads all of a command line, where the real flags stop at its first mistake. Any text
// is a value, and a misspelt flag counts as the one that was meant.
func looseFlags(strict *pflag.FlagSet, words []string) *pflag.FlagSet {
	fs := pflag.NewFlagSet("", pflag.ContinueOnError)
	fs.SetOutput(io.Discard)
	fs.ParseErrorsAllowlist.UnknownFlags = true
	var names []string
	strict.VisitAll(func(f *pflag.Flag) {
		fs.StringP(f.Name, f.Shorthand, f.DefValue, "")
		fs.Lookup(f.Name).NoOptDefVal = f.NoOptDefVal
		names = append(names, f.Name)
	})
	fs.SetNormalizeFunc(func(_ *pflag.FlagSet, name string) pflag.NormalizedName {
		return pflag.NormalizedName(cmp.Or(nearest.Within(name, names, min(2, len(name)/2)), name))
	})
	// A flag whose value was an unset variable would take the next flag for it.
	var kept []string
	for i, word := range words {
		if i > 0 && strings.HasPrefix(word, "--") && lacksValue(fs, words[i-1]) {
			kept = append(kept, "")
		}
		kept = append(kept, word)
	}
	_ = fs.Parse(kept) // only the last word can be wrong
	return fs
}

func lacksValue(fs *pflag.FlagSet, word string) bool {
	name, isFlag := strings.CutPrefix(word, "--")
	f := fs.Lookup(name)
	return isFlag && !strings.Contains(name, "=") && f != nil && f.NoOptDefVal == ""
}
