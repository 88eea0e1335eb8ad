package cli

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"soak/internal/input/localfile"
)

// configValue joins the files of a repeated --config, as commas do.
type configValue struct{ files *string }

func (v configValue) String() string { return *v.files }
func (v configValue) Type() string   { return "string" }

func (v configValue) Set(file string) error {
	if *v.files != "" && file != "" {
		file = *v.files + "," + file
	}
	*v.files = file
	return nil
}

func configFlag(fs *pflag.FlagSet, files *string, help string) {
	fs.Var(configValue{files}, "config", help)
}

const oneConfigEach = "give one --config for each file: --config node1.properties --config node2.properties"

// lacksConfigFlag reports whether a command's last argument was meant for --config, as when a shell
// has expanded node*.properties. The command takes at most so many arguments.
func lacksConfigFlag(fs *pflag.FlagSet, args []string, most int) bool {
	if !fs.Changed("config") || len(args) == 0 || !localfile.IsRegular(args[len(args)-1]) {
		return false
	}
	ext := filepath.Ext(args[len(args)-1])
	return len(args) > most || ext == ".properties" || ext == ".env"
}

// sayOfSetup is say for placing a run. It prints each line about the user's settings once, though a
// gate places each of its runs, and the child process that makes the run does so again.
func (e *env) sayOfSetup(format string, args ...any) {
	line := fmt.Sprintf(format, args...)
	if strings.HasPrefix(line, "settings: ") || strings.HasPrefix(line, "shape: ") {
		if e.isChild || slices.Contains(e.saidOfSettings, line) {
			return
		}
		e.saidOfSettings = append(e.saidOfSettings, line)
	}
	e.say("%s", line)
}
