// Command realbugs measures which real bugs of Apache Kafka a build of Soak finds. For each ticket
// of a table it runs a user's command on the affected release. If that finds the bug, it runs the
// same command on the fixed release. It reads only the files that the commands write.
//
//	go run ./e2e/realbugs -soak bin/soak
//	go run ./e2e/realbugs -soak bin/soak -only 'settings|19367' -time 20m
//	go run ./e2e/realbugs -soak old/soak -out results/baseline
//	go run ./e2e/realbugs -only 19427 results/campaign-kafka
//
// Tickets with the same release and command share one run, which ends once all of them are found.
// After Ctrl-C, the same command goes on where it stopped. With folders as arguments it runs
// nothing, and judges the results in them. tickets.yaml describes the table.
//
// The exit code is 1 if a fixed release shows its bug. A bug that is not found is only counted.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"
	"time"
)

type options struct {
	table, only, command string
	soak, out            string
	time, poll           time.Duration
	folders              []string
}

func main() {
	o := options{poll: 5 * time.Second}
	flag.StringVar(&o.table, "table", "e2e/realbugs/tickets.yaml", "the table of tickets")
	flag.StringVar(&o.only, "only", "", "a regular expression for the ids or classes of the tickets")
	flag.StringVar(&o.command, "command", "", "a command for all tickets, instead of the table's")
	flag.StringVar(&o.soak, "soak", "bin/soak", "the build of Soak to measure")
	flag.StringVar(&o.out, "out", "results/real-bugs", "folder for the results; one for each build")
	flag.DurationVar(&o.time, "time", time.Hour, "the time for each campaign")
	flag.Parse()
	o.folders = flag.Args()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := measure(ctx, o, os.Stdout)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "error:", err)
		os.Exit(1)
	}
}

// measure prints a row for each chosen ticket, also after an interruption.
func measure(ctx context.Context, o options, w io.Writer) error {
	if o.time < time.Second {
		return errors.New("-time must be a second or more")
	}
	tickets, err := chooseTickets(o)
	if err != nil {
		return err
	}
	var rows []row
	if len(o.folders) > 0 {
		rows, err = judgeFolders(tickets, o.folders)
	} else {
		rows, err = runSeries(ctx, o, tickets, w)
	}
	return errors.Join(err, printRows(w, rows))
}

// judgeFolders looks for each ticket in results that exist, whichever command made them.
func judgeFolders(tickets []ticket, folders []string) ([]row, error) {
	var runs []judgedRun
	for _, folder := range folders {
		more, err := readRuns(folder)
		if err != nil {
			return nil, err
		}
		if len(more) == 0 {
			return nil, fmt.Errorf("%s holds no results of Soak", folder)
		}
		runs = append(runs, more...)
	}
	var rows []row
	for _, t := range tickets {
		affected := t.resultIn(runsOf(t.affectedIn, runs))
		fixed := t.resultIn(runsOf(t.fixedIn, runs))
		rows = append(rows, row{ticket: t, affected: affected, fixed: fixed})
	}
	return rows, nil
}
