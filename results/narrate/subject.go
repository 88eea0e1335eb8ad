package narrate

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"soak/history"
	"soak/results/words"
)

// reference is what people call the server of a run without a profile.
const reference = "reference broker"

var placesOfDrivers = map[string]string{"docker": " in containers", "process": " as processes", "sim": " in the simulator"}

// Subject names what a run tested: "Kafka 4.4.0 (abc123), 3 nodes in containers".
func Subject(run *history.Run) string {
	name, cluster := reference, words.Plural(int64(run.Nodes), "node")+placesOfDrivers[run.Driver]
	switch {
	case run.Attached != nil:
		name, cluster = cmp.Or(run.Attached.Software, "a running cluster"), words.Plural(int64(len(run.Attached.Brokers)), "broker")
	case run.Server != nil:
		name = run.Server.Words()
	}
	if run.App != nil && len(run.App.Command) > 0 {
		name, cluster = AppName(run.App), "with "+name
	}
	if run.Label != "" {
		name += fmt.Sprintf(" (%s)", words.Cut(run.Label, labelLength))
	}
	return name + ", " + cluster
}

// labelLength leaves a commit's whole hash.
const labelLength = 40

// AppName is the program with its first argument, which for an interpreter is the application.
func AppName(a *history.App) string {
	command := unwrapped(a.Command)
	name := filepath.Base(command[0])
	if len(command) > 1 && !strings.HasPrefix(command[1], "-") {
		name += " " + words.Cut(filepath.Base(command[1]), labelLength)
	}
	return name
}

// wrappers start another program. Each has its options that take the next word as their value.
var wrappers = map[string][]string{
	"env": {"-u", "--unset", "-C", "--chdir"}, "nice": {"-n"}, "stdbuf": {"-i", "-o", "-e"},
	"nohup": nil, "setsid": nil, "time": nil,
}

// unwrapped is a command without the wrappers in front of it, and without their arguments.
func unwrapped(command []string) []string {
	valued, wraps := wrappers[filepath.Base(command[0])]
	for i := 1; wraps && i < len(command); i++ {
		switch word := command[i]; {
		case slices.Contains(valued, word):
			i++
		case !strings.HasPrefix(word, "-") && !strings.Contains(word, "="):
			return unwrapped(command[i:])
		}
	}
	return command
}
