package reproduce

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"soak/chaos/owner"
	"soak/history"
	"soak/internal/runfiles"
	"soak/internal/runspec"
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

// commandsOf digests all of a folder that a Case turns into programs, images and their arguments.
// A release is not among it, as it only chooses among Apache's own builds. Users' state directories
// hold these digests, so their form must stay.
func commandsOf(folder *results.Folder, r *history.Run) string {
	parts := []string{r.Driver, imageOf(r)}
	if s := r.Server; s != nil {
		parts = append(parts, s.Profile, fmt.Sprintf("%q %q %q", s.Set, s.To, s.Relative))
	}
	if end := slices.Index(r.Command, "--"); r.App != nil && end > 0 {
		parts = append(parts, fmt.Sprintf("%q %q", appFlags(r.Command), r.Command[end:]))
	}
	for _, name := range []string{again.Profile, again.Settings} {
		text, _ := runfiles.Read(filepath.Join(folder.Path(), name)) // most runs have none
		parts = append(parts, string(text))
	}
	if text, err := runfiles.Read(filepath.Join(folder.Path(), again.Against)); err == nil {
		parts = append(parts, string(text))
	}
	return digest(parts...)
}

// appFlags are the names and values that describe an application's test, in their order.
// They come from the parser that starts the application, so none can hide from the digest.
func appFlags(command []string) [][2]string {
	notOfApp := []string{"profile", "set", "config", "release", "image", "driver", "seed", "out", "label", "json", "quiet", "verbose"}
	return slices.DeleteFunc(runspec.FlagsOf(command), func(flag [2]string) bool { return slices.Contains(notOfApp, flag[0]) })
}

// MadeHere notes that this user has started a run's commands, so that they need no consent.
func MadeHere(folder *results.Folder, r *history.Run) error { return remember(commandsOf(folder, r)) }

// Own refuses a run whose commands this user has neither started nor agreed to.
//
// Deprecated: use Replay, whose Case shows the commands and takes consent.
func Own(folder *results.Folder, _ *history.Run) error {
	c, err := Replay(folder, Changes{})
	if err != nil {
		return err
	}
	return c.needConsent()
}

// madeHere reports whether the user has chosen these commands, and the paths that they name.
func (c *Case) madeHere() bool {
	return remembered(commandsOf(c.folder, c.run)) || c.replay && recordedInPlace(c.folder.Path(), c.run)
}

// trusted also holds if the user has read all of the run's commands, and has agreed.
func (c *Case) trusted() bool { return c.madeHere() || remembered(c.wholeKey()) }

// wholeKey stands for the whole run, and shownKey for what flags have left of its commands.
func (c *Case) wholeKey() string { return digest("agreed", commandsOf(c.folder, c.run)) }
func (c *Case) shownKey() string { return digest(slices.Concat(c.foreign, []string{c.run.Driver})...) }

// Foreign are the lines that show somebody else's commands; nil if none needs consent.
func (c *Case) Foreign() (lines []string) {
	if c.trusted() || !c.unread && remembered(c.shownKey()) {
		return nil
	}
	for _, text := range c.foreign {
		lines = append(lines, strings.Split(strings.ReplaceAll(strings.TrimSpace(text), "\n", "\n  "), "\n")...)
	}
	return lines
}

// Consent allows those commands, from now on.
func (c *Case) Consent() error {
	key := c.shownKey()
	if c.asStored || c.unread {
		key = c.wholeKey()
	}
	if err := remember(key); err != nil {
		return err
	}
	if c.unread {
		return c.describe()
	}
	return nil
}

func (c *Case) needConsent() error {
	if c.Foreign() != nil {
		return problem("add --yes", "nobody has agreed to the run's commands")
	}
	return nil
}
