package cli

import (
	"cmp"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/cmd/soak/internal/accept"
	"soak/internal/knownfile"
	"soak/internal/shell"
	"soak/results/huntreport"
)

const defaultKnownFile = "known.yaml"

func acceptCommand(e *env) *cobra.Command {
	var o accept.Options
	c := e.command("accept [HUNT] [FLAGS]", "accept the failures of a hunt, so that only other ones fail the next",
		"Add each failure of a hunt to known_failures in a file, for soak hunt --known. HUNT is the hunt's folder (default: the newest).\n"+
			"The file may be new, or a gate file. Its entries and comments stay as they are (docs/gate.md).",
		0, 1, func(fs *pflag.FlagSet) (int, error) {
			if err := e.completeAcceptance(&o, fs, time.Now()); err != nil {
				return 0, err
			}
			dir := fs.Arg(0)
			if fs.NArg() == 0 {
				dir = newestHunt(e.out)
			}
			if dir == "" {
				return 0, usage("there is no hunt in "+cmp.Or(e.out, "."), "run soak hunt first, or name the hunt's folder")
			}
			return exitHolds, e.acceptFailures(dir, o)
		})
	c.Example = "examples:\n" +
		"  soak accept                                      all failures of the last hunt, into " + defaultKnownFile + "\n" +
		"  soak accept --failure records-lost --why KS-41   only this one\n" +
		"  soak hunt --known " + defaultKnownFile + "                     fails only for other failures"
	fs := c.Flags()
	fs.StringVar(&o.File, "known", defaultKnownFile, "the file to write or extend")
	fs.StringArrayVar(&o.Names, "failure", nil, "accept only this failure, or this known bug of Kafka; may be repeated")
	fs.StringVar(&o.Owner, "owner", "", "who answers for the failures (default: your user name)")
	fs.StringVar(&o.Why, "why", "", "a remark for each entry, such as a ticket")
	fs.StringVar(&o.Expires, "expires", "", "the last day of the entries, as 2030-12-31 (default: in "+count(knownfile.Days, "day")+")")
	fs.StringVar(&e.out, "out", defaultOut, "folder in which to look for the newest hunt")
	return c
}

// completeAcceptance checks the flags, and fills in their defaults.
func (e *env) completeAcceptance(o *accept.Options, fs *pflag.FlagSet, now time.Time) error {
	for _, name := range []string{"known", "owner", "expires"} {
		if fs.Changed(name) && strings.TrimSpace(fs.Lookup(name).Value.String()) == "" {
			return usage("--"+name+" has an empty value", "add it; a variable that is not set gives nothing")
		}
	}
	o.Owner = cmp.Or(o.Owner, e.getenv("USER"), e.getenv("USERNAME"), "unassigned")
	o.Expires = cmp.Or(o.Expires, now.AddDate(0, 0, knownfile.Days).Format(time.DateOnly))
	day, err := time.Parse(time.DateOnly, o.Expires)
	if err != nil || !now.Before(day.AddDate(0, 0, 1)) {
		return usage("--expires "+quoted(o.Expires)+": want a day that is not over", "write it as YYYY-MM-DD, or leave it out")
	}
	return nil
}

// newestHunt is the folder below parent whose hunt has ended last; "" if there is none.
func newestHunt(parent string) string {
	if hunts := huntreport.List(parent); len(hunts) > 0 {
		return hunts[0].Dir
	}
	return ""
}

func (e *env) acceptFailures(dir string, o accept.Options) error {
	h, err := accept.Open(dir)
	if err != nil {
		return err
	}
	added, err := h.Accept(o, time.Now())
	if err != nil {
		return err
	}
	if len(added) == 0 {
		return e.printText("nothing to add: no failure of %s needs a new entry in %s", dir, o.File)
	}
	for _, entry := range added {
		e.printLine("%s", entry.Why)
		e.printLine("  %s", entry.Subject())
	}
	e.printLine("accepted these failures of %s in %s, until %s (owner: %s)", dir, o.File, o.Expires, o.Owner)
	return e.printText("next, with your other flags: %s", shell.Command(append(e.program(), "hunt", "--known", o.File)...))
}

// acceptHint names the command that accepts a hunt's failures. known is the hunt's file, or "".
func (e *env) acceptHint(dir, known string) string {
	words := append(e.program(), "accept", dir)
	if known != "" {
		words = append(words, "--known", known)
	}
	return e.style().Text("to accept these failures: " + shell.Command(words...))
}
