package reproduce

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"soak/chaos/owner"
	"soak/history"
	"soak/internal/secret"
	"soak/internal/shell"
	"soak/results"
	"soak/results/again"
)

// A folder cannot vouch for itself, and it need not have come through soak import. So the state
// directory has an empty file for each set of commands that this user has run, or has agreed to.
const consented = "consented"

func remember(key string) error {
	dir, err := owner.StateDir()
	if err == nil {
		err = os.MkdirAll(filepath.Join(dir, consented), 0o700)
	}
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, consented, key), nil, 0o600)
}

func remembered(key string) bool {
	dir, err := owner.StateDir()
	return err == nil && exists(filepath.Join(dir, consented, key))
}

// commandsOf digests all that says what a run starts.
func commandsOf(folder *results.Folder, r *history.Run) string {
	parts := []string{r.Driver, imageOf(r)}
	if s := r.Server; s != nil {
		parts = append(parts, s.Profile, fmt.Sprintf("%q %q %q", s.Set, s.To, s.Relative))
	}
	if end := slices.Index(r.Command, "--"); r.App != nil && end > 0 {
		parts = append(parts, fmt.Sprintf("%q %q", appFlags(r.Command[1:end]), r.Command[end:]))
	}
	for _, name := range []string{again.Profile, again.Settings} {
		text, _ := os.ReadFile(filepath.Join(folder.Path(), name)) // most runs have none
		parts = append(parts, string(text))
	}
	return digest(parts...)
}

// MadeHere notes that this user has started a run's commands, so that they need no consent.
func MadeHere(folder *results.Folder, r *history.Run) error { return remember(commandsOf(folder, r)) }

// Own refuses an imported run whose commands this user has never started. It is for soak replay,
// which must go on taking the user's older runs without a question.
func Own(folder *results.Folder, r *history.Run) error {
	hint := "soak reproduce takes --set, and asks; or read and run: " + shell.Command(again.Words([]string{"soak"}, r, folder.Path(), false)...)
	switch {
	case slices.Contains(slices.Collect(maps.Values(r.Server.Set)), secret.Mask):
		return problem(hint, "%s had a secret among its variables, and did not keep it", folder.Path())
	case exists(filepath.Join(folder.Path(), again.Imported)) && !remembered(commandsOf(folder, r)):
		return problem(hint, "%s was imported, and would start somebody else's commands", folder.Path())
	}
	return nil
}

func (c *Case) madeHere() bool { return remembered(commandsOf(c.folder, c.run)) }

// Foreign are the lines that show somebody else's commands; nil if none needs consent.
func (c *Case) Foreign() (lines []string) {
	if c.madeHere() || remembered(digest(append(c.foreign, c.run.Driver)...)) {
		return nil
	}
	for _, text := range c.foreign {
		lines = append(lines, strings.Split(strings.ReplaceAll(strings.TrimSpace(text), "\n", "\n  "), "\n")...)
	}
	return lines
}

// Consent allows those commands, from now on.
func (c *Case) Consent() error {
	if c.asStored {
		return MadeHere(c.folder, c.run)
	}
	return remember(digest(append(c.foreign, c.run.Driver)...))
}
