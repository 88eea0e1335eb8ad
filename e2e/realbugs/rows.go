package main

import (
	"errors"
	"fmt"
	"io"
	"text/tabwriter"
	"time"
)

// row is a ticket with the results of its two releases.
type row struct {
	ticket
	affected, fixed result
}

// words describe a result, with the given words for a bug that has shown and for one that has not.
func (r result) words(shown, absent string) string {
	switch {
	case r.found():
		return fmt.Sprintf("%s after %s", shown, r.after.Round(time.Second))
	case r.failure != "":
		return fmt.Sprintf("unknown (%s)", r.failure)
	case r.runs == 0:
		return "not run"
	case r.conclusive == 0:
		return "unknown (no run has a verdict)"
	}
	return fmt.Sprintf("%s (runs: %d)", absent, r.conclusive)
}

// printRows prints the table, each finding, and the sums. It fails if a fixed release shows its
// bug: then either the ticket's patterns are too wide, or Soak accuses falsely.
func printRows(w io.Writer, rows []row) error {
	if len(rows) == 0 {
		return nil
	}
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "ticket\tclass\taffected\t\tfixed\t")
	for _, r := range rows {
		control := r.fixed.words("SHOWS IT", "free")
		if r.fixedIn == "" {
			control = "none"
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\t%s\n",
			r.id, r.class, r.affectedIn, r.affected.words("found", "not found"), r.fixedIn, control)
	}
	err := table.Flush()
	for _, r := range rows {
		for _, of := range []result{r.affected, r.fixed} {
			if of.found() {
				fmt.Fprintf(w, "\n%s in %s\n  %s\n", r.id, of.folder, of.violation)
			}
		}
		if r.fixed.found() {
			err = errors.Join(err, fmt.Errorf("%s also shows in its fixed release", r.id))
		}
	}
	fmt.Fprintln(w)
	printSum(w, rows, false, "without a hint")
	printSum(w, rows, true, "by a scenario that aims at the bug")
	return err
}

// printSum does not count a bug as found if its fixed release shows the same.
func printSum(w io.Writer, rows []row, aimed bool, how string) {
	var all, found, unknown int
	for _, r := range rows {
		if r.aimed() != aimed {
			continue
		}
		all++
		switch {
		case r.affected.found() && !r.fixed.found():
			found++
		case r.affected.conclusive == 0 || r.affected.failure != "":
			unknown++
		}
	}
	if all > 0 {
		fmt.Fprintf(w, "%s: %d of %d found, %d not measured\n", how, found, all, unknown)
	}
}
