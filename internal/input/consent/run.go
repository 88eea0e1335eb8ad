package consent

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"

	"soak/history"
	"soak/internal/input/runfiles"
	"soak/internal/input/runspec"
)

// The files of a run folder that choose commands. results/again has the same names, a layer above.
const profileFile, againstFile, settingsFile = "profile.yaml", "against.yaml", "server.properties"

// RunKey digests all of a run's folder that becomes programs, images and their arguments when the
// run is repeated. A release is not among it, as it only chooses among Apache's own builds.
func RunKey(dir string, r *history.Run) string {
	asked, _ := runspec.Parse(r.Command) // older runs have their image only there
	parts := []string{r.Driver, cmp.Or(r.Image, asked.Image)}
	if s := r.Server; s != nil {
		parts = append(parts, s.Profile, fmt.Sprintf("%q %q %q", s.Set, s.To, s.Relative))
	}
	if end := slices.Index(r.Command, "--"); r.App != nil && end > 0 {
		parts = append(parts, fmt.Sprintf("%q %q", appFlags(r.Command), r.Command[end:]))
	}
	for _, name := range []string{profileFile, settingsFile} {
		text, _ := runfiles.Read(filepath.Join(dir, name)) // most runs have none
		parts = append(parts, string(text))
	}
	if text, err := runfiles.Read(filepath.Join(dir, againstFile)); err == nil {
		parts = append(parts, string(text))
	}
	return Key(parts...)
}

// appFlags are the names and values that describe an application's test, in their order.
// They come from the parser that starts the application, so none can hide from the digest.
func appFlags(command []string) [][2]string {
	notOfApp := []string{"profile", "set", "config", "release", "image", "driver", "seed", "out", "label", "json", "quiet", "verbose"}
	return slices.DeleteFunc(runspec.FlagsOf(command), func(flag [2]string) bool { return slices.Contains(notOfApp, flag[0]) })
}
