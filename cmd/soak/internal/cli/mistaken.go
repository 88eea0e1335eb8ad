package cli

import (
	"io"
	"os"
	"regexp"

	"soak/chaos/scenario"
	"soak/internal/input/localfile"
	"soak/internal/text/shell"
)

// Keys that no scenario has at its top.
var (
	keyOfGate    = regexp.MustCompile(`(?m)^scenarios:`)
	keyOfProfile = regexp.MustCompile(`(?m)^command:`)
)

// mistaken gives the command for a gate or a profile that was named as a scenario; else "".
func mistaken(path string) string {
	if _, builtIn := scenario.Source(path); builtIn || !localfile.IsRegular(path) {
		return ""
	}
	file, err := os.Open(path)
	if err != nil {
		return "" // the scenario's reader says why
	}
	defer file.Close()
	text, _ := io.ReadAll(io.LimitReader(file, 1<<20)) // likewise
	switch {
	case keyOfGate.Match(text):
		return "it is a gate file: " + shell.Command("soak", "gate", path)
	case keyOfProfile.Match(text):
		return "it is a profile: " + shell.Command("soak", "run", "--profile", path)
	}
	return ""
}
