package reproduce

import (
	"context"
	"slices"
	"strings"

	"soak/internal/input/consent"
	"soak/internal/input/localfile"
	"soak/results/again"
)

// madeHere reports whether the user has chosen these commands, and the paths that they name.
func (c *Case) madeHere() bool {
	return consent.Known(c.runKey()) || c.replay && recordedInPlace(c.folder.Path(), c.run)
}

// trusted also holds if the user has read all of the run's commands, and has agreed.
func (c *Case) trusted() bool { return c.madeHere() || consent.Known(c.wholeKey()) }

// wholeKey stands for the whole run, and shownKey for what flags have left of its commands.
func (c *Case) wholeKey() string { return consent.Key("agreed", c.runKey()) }
func (c *Case) shownKey() string {
	return consent.Key(slices.Concat(c.foreign, []string{c.run.Driver})...)
}

func (c *Case) runKey() string { return consent.RunKey(c.folder.Path(), c.run) }

// Foreign are the lines that show somebody else's commands; nil if none needs consent.
func (c *Case) Foreign() (lines []string) {
	if c.trusted() || !c.unread && consent.Known(c.shownKey()) {
		return nil
	}
	for _, text := range c.foreign {
		lines = append(lines, strings.Split(strings.ReplaceAll(strings.TrimSpace(text), "\n", "\n  "), "\n")...)
	}
	return lines
}

// Ask gets the user's consent for those commands, if they need any.
func (c *Case) Ask(ctx context.Context) error {
	lines := c.Foreign()
	if lines == nil {
		return nil
	}
	err := consent.Require(ctx, consent.Request{
		Source: "the run " + c.folder.Path(), Lines: lines, Key: c.consentKey(),
		Hint: "add --yes; or replace them by flags, such as --profile and --set",
	})
	if err != nil {
		return err
	}
	return c.Consent()
}

// Consent allows those commands, from now on.
func (c *Case) Consent() error {
	if err := consent.Remember(c.consentKey()); err != nil {
		return err
	}
	if c.unread {
		return c.describe()
	}
	return nil
}

func (c *Case) consentKey() string {
	if c.asStored || c.unread {
		return c.wholeKey()
	}
	return c.shownKey()
}

// needConsent also passes the consent on to the tries, which know only the files of their profiles.
func (c *Case) needConsent() error {
	if c.Foreign() != nil {
		return problem("add --yes", "nobody has agreed to the run's commands")
	}
	// If remembering fails, the try says how to agree.
	if c.spec.Profile == c.file(again.Profile) && c.changes.Profile == "" {
		_ = consent.RememberFile(c.spec.Profile)
	}
	if localfile.IsRegular(c.against) {
		_ = consent.RememberFile(c.against)
	}
	return nil
}
