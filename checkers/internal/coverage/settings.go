package coverage

import (
	"fmt"
	"slices"
	"strings"

	"soak/checkers/internal/judge"
	"soak/history"
	"soak/internal/text/english"
)

// untestedSettings lists the safety settings that the run did not test, each with what to do.
func untestedSettings(run *history.Run) []string {
	return slices.DeleteFunc(slices.Clone(judge.TraitsOf(run).Settings), func(d history.SettingDifference) bool { return !d.Decisive }).Lines()
}

// caveatsShown keeps the verdict to a line or two. The summary and the report have all.
const caveatsShown = 4

// SettingsCaveat ends the sentence of a run that holds with the settings that it may not hold for.
// That sentence is all that -q and a gate's table show.
func SettingsCaveat(run *history.Run) string {
	return differencesCaveat(run) + rulesCaveat(run)
}

// rulesCaveat says what the rules could not judge in the user's files, and what was assumed.
func rulesCaveat(run *history.Run) (text string) {
	traits := judge.TraitsOf(run)
	if missing := traits.Rules.Missing(); missing != nil {
		text = "; not judged: " + strings.Join(missing, ", ")
	}
	for _, assumed := range traits.Assumed {
		text += "; assumed: " + assumed
	}
	return text
}

func differencesCaveat(run *history.Run) string {
	var safer, others []string
	for _, d := range judge.TraitsOf(run).Settings {
		list := &others
		if d.Safer {
			list = &safer
		}
		if text := caveat(d); !d.Routine() && !slices.Contains(*list, text) {
			*list = append(*list, text)
		}
	}
	all := append(safer, others...)
	if len(all) == 0 {
		return ""
	}
	return "; but " + strings.Join(english.Abridge(all, caveatsShown), ", ")
}

func caveat(d history.SettingDifference) string {
	switch d.Kind {
	case history.SettingUnknown:
		return d.Key + " is unknown"
	case history.SettingDropped:
		return d.Release + " drops " + d.Key
	case history.SettingDisputed:
		return "your nodes differ in " + d.Key
	case history.SettingOfController:
		return "the controllers' settings were not given"
	case history.SettingUnset:
		return d.Key + " was not given"
	case history.SettingsDynamicOnly:
		return "the static settings were not given"
	case history.SettingsLeftOut:
		return "without your " + d.Key
	case history.SettingsUnread:
		return "the settings were not read back"
	}
	return fmt.Sprintf("%s was %s instead of %s", d.Key, d.Tested, d.Wanted)
}
