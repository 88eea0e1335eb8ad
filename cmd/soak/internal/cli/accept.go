package cli

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/cmd/soak/internal/accept"
	"soak/internal/text/shell"
	"soak/results/known"
	"soak/results/listing"
)

const defaultKnownFile = "known.yaml"

func acceptCommand(e *env) *cobra.Command {
	var o accept.Options
	var expires string
	c := e.command("accept [RESULT] [FLAGS]", "accept the failures of a result, so that only other ones fail the next",
		"Add each failure and gap of a result to known_failures in a file, for --known. RESULT is the folder of any result, or the "+
			"--json of a run, a probe, an inspection or an upgrade (default: the newest result).\n"+
			"The file may be new, or a gate file. Its entries and comments stay as they are (docs/gate.md).",
		0, 1, func(fs *pflag.FlagSet) (int, error) {
			if err := e.completeAcceptance(&o, expires, fs, time.Now()); err != nil {
				return 0, err
			}
			ref := fs.Arg(0)
			if fs.NArg() == 0 {
				ref = accept.Newest(e.out)
			}
			if ref == "" {
				return 0, usage("there is no hunt in "+cmp.Or(e.out, ".")+", and no other result", "run one first, or name its folder")
			}
			return e.acceptFailures(ref, o)
		})
	c.Example = "examples:\n" +
		"  soak accept                                      all failures of the last result, into " + defaultKnownFile + "\n" +
		"  soak accept --failure records-lost --why KS-41   only this one\n" +
		"  soak accept gates/latest --known release.yaml    those of a gate, into its own file\n" +
		"  soak hunt --known " + defaultKnownFile + "                     fails only for other failures"
	fs := c.Flags()
	fs.StringVar(&o.File, "known", defaultKnownFile, "the file to write or extend")
	fs.StringArrayVar(&o.Names, "failure", nil, "accept only this failure, gap, or known bug of Kafka; may be repeated")
	fs.StringVar(&o.Owner, "owner", "", "who answers for the failures (default: your user name)")
	fs.StringVar(&o.Why, "why", "", "a remark for each entry, such as a ticket")
	fs.StringVar(&expires, "expires", "", "the last day of the entries, as 2030-12-31 (default: in "+count(known.Days, "day")+")")
	fs.StringVar(&e.out, "out", defaultOut, "folder in which to look for the newest result")
	return c
}

// completeAcceptance checks the flags, and fills in their defaults.
func (e *env) completeAcceptance(o *accept.Options, expires string, fs *pflag.FlagSet, now time.Time) error {
	for _, name := range []string{"known", "owner", "expires"} {
		if fs.Changed(name) && strings.TrimSpace(fs.Lookup(name).Value.String()) == "" {
			return usage("--"+name+" has an empty value", "add it; a variable that is not set gives nothing")
		}
	}
	o.Owner = cmp.Or(o.Owner, e.getenv("USER"), e.getenv("USERNAME"), "unassigned")
	expires = cmp.Or(expires, now.AddDate(0, 0, known.Days).Format(time.DateOnly))
	day, err := time.Parse(time.DateOnly, expires)
	o.Until = day.AddDate(0, 0, 1)
	if err != nil || !now.Before(o.Until) {
		return usage("--expires "+quoted(expires)+": want a day that is not over", "write it as YYYY-MM-DD, or leave it out")
	}
	return nil
}

func (e *env) acceptFailures(ref string, o accept.Options) (int, error) {
	result, err := accept.Open(e.out, ref)
	if err != nil {
		return 0, err
	}
	added, err := result.Accept(o, time.Now())
	if err != nil {
		return 0, err
	}
	if len(result.Lacking) > 0 {
		e.note("no entry can accept this, so %s does not pass: %s", result.Path, result.Lacking[0])
	}
	if len(added) == 0 {
		code := exitHolds
		if len(result.Lacking) > 0 {
			code = exitInconclusive
		}
		return code, e.printText("nothing to add: no failure of %s needs a new entry in %s", result.Path, o.File)
	}
	for _, note := range result.Notes {
		e.note("%s", note)
	}
	for _, entry := range added {
		e.printLine("%s", entry.Why)
		e.printLine("  %s", entry.Subject())
	}
	e.printLine("accepted these failures of %s in %s, until %s (owner: %s)", result.Path, o.File, added[0].LastDay(), o.Owner)
	next := append(e.program(), result.Command...)
	if !slices.Contains(result.Command, o.File) { // a gate reads its own file
		next = append(next, "--known", o.File)
	}
	return exitHolds, e.printText("next, with your other flags: %s", shell.Command(next...))
}

// keepForAccept stores the entries that would accept an inspection or a probe, for soak accept.
func (e *env) keepForAccept(command string, outcome listing.Verdict, entries []string) {
	if err := accept.Keep(cmp.Or(e.out, defaultOut), command, outcome, entries, time.Now()); err != nil {
		e.note("soak accept will not find this result: %v", err)
	}
}

// acceptHint names the command that accepts a hunt's failures. known is the hunt's file, or "".
func (e *env) acceptHint(dir, known string) string {
	words := append(e.program(), "accept", dir)
	if known != "" {
		words = append(words, "--known", known)
	}
	return e.style().Text("to accept these failures: " + shell.Command(words...))
}
