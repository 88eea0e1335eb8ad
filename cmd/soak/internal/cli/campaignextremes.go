package cli

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"soak/campaign/clusters"
	"soak/internal/text/english"
	"soak/results/narrate"
)

// extremesFlags ask for a sweep of extreme settings.
type extremesFlags struct {
	on bool
	clusters.Extremes
}

func (f *extremesFlags) add(fs *pflag.FlagSet) {
	fs.BoolVar(&f.on, "extremes", false, "instead of faults, try extreme values of each setting that the server has")
	fs.StringVar(&f.Keys, "extreme-keys", "", "with --extremes: only settings that fit this pattern, such as 'log.*'")
}

// check refuses flags that do not go together. named is the scenario, if there is one.
func (f *extremesFlags) check(fs *pflag.FlagSet, named, driver string) error {
	if !f.on {
		if fs.Changed("extreme-keys") {
			return usage("--extreme-keys belongs to --extremes", "add --extremes, or leave it out")
		}
		return nil
	}
	others := []string{"crash-points", "repeat", "duration", "to", "finalize", "client", "client-protocol"}
	for _, name := range others {
		if fs.Changed(name) {
			return usage("--"+name+" does not go with --extremes, which plans its own runs", "--time and --extreme-keys limit a sweep")
		}
	}
	if _, err := path.Match(f.Keys, ""); err != nil {
		return usage(fmt.Sprintf("--extreme-keys: %q is no pattern", f.Keys), "--extreme-keys 'log.*'")
	}
	if named != "" {
		return usage("--extremes has its own load, and takes no scenario", "leave out "+named)
	}
	if driver == "sim" {
		return usage("--extremes needs real nodes", "leave out --driver sim")
	}
	return nil
}

// asked is nil for any other campaign.
func (f *extremesFlags) asked() *clusters.Extremes {
	if !f.on {
		return nil
	}
	return &f.Extremes
}

// triedWords are as in "tried 120 of 1,400 values of 290 settings".
func triedWords(s *clusters.SweptExtremes) string {
	return fmt.Sprintf("tried %d of %s of %s", s.Tried(), count(s.Values, "value"), count(s.Settings, "setting"))
}

// addExtremes says how many values were tried, and what the sweep says nothing about.
func (s profileSummary) addExtremes(sum *narrate.Summary) {
	const mostNamed = 3
	x := s.Extremes
	if x == nil {
		return
	}
	sum.Add(narrate.Caveat, "extremes", "Soak "+triedWords(x)+".")
	if len(x.WithoutService) > 0 {
		sum.Add(narrate.Limit, "allowed", "These values stop the service, as they may: "+english.Some(x.WithoutService, mostNamed)+".")
	}
	if reasons := slices.Sorted(maps.Keys(x.LeftOut)); reasons != nil {
		counted := func(why string) string { return fmt.Sprintf("%d (%s)", len(x.LeftOut[why]), why) }
		sum.Add(narrate.Caveat, "left out", "Soak skipped some settings: "+english.Join(reasons, ", ", counted)+".")
	}
	if len(x.Unused) > 0 {
		sum.Add(narrate.Caveat, "not judged", "These fail with ordinary settings too: "+strings.Join(x.Unused, ", ")+".")
	}
}
