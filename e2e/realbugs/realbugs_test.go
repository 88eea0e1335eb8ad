package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

// fakeSoak is called as: COMMAND RELEASE [TIME] --out DIR. Release 1 has two bugs, release 2 has
// one of them, and release 3 cannot start. A campaign on release 1 ends only when it is stopped.
const fakeSoak = `#!/bin/sh
for out; do :; done
echo "$1 $2" >> "$(dirname "$0")/calls"
[ "$2" = 3 ] && exit 2
mkdir -p "$out/run"
echo '{"format":1,"id":"x","seed":"1","server":{"version":"'$2'"},"phases":[{"name":"start","start":1,"end":7000000001}]}' > "$out/run/run.json"
found='{"kind":"stuck","sentence":"it needs b.ms"}'
[ "$2" = 1 ] && found=$found',{"kind":"lost","sentence":"gone","facts":{"known_flaw":"A"}}'
echo '{"outcome":"violated","verdicts":[{"checker":"c","violations":['"$found"']}]}' > "$out/run/verdict.json"
[ "$1 $2" = "campaign 1" ] && exec tail -f /dev/null
exit 1
`

func setUp(t *testing.T, tickets ...string) options {
	t.Helper()
	dir := t.TempDir()
	o := options{
		table: filepath.Join(dir, "tickets.yaml"),
		soak:  filepath.Join(dir, "soak"),
		out:   filepath.Join(dir, "out"),
		time:  time.Hour,
		poll:  10 * time.Millisecond,
	}
	write(t, o.soak, fakeSoak)
	write(t, o.table, "tickets:\n  - "+strings.Join(tickets, "\n  - "))
	return o
}

func write(t *testing.T, file, text string) {
	t.Helper()
	if err := os.WriteFile(file, []byte(text), 0o700); err != nil {
		t.Fatal(err)
	}
}

// expect measures, and wants the error and a match for each pattern in the output.
func expect(t *testing.T, o options, wantErr string, patterns ...string) {
	t.Helper()
	var out strings.Builder
	err := measure(t.Context(), o, &out)
	if (err == nil) != (wantErr == "") || !strings.Contains(fmt.Sprint(err), wantErr) {
		t.Errorf("error %v, want %q", err, wantErr)
	}
	for _, p := range patterns {
		if !regexp.MustCompile(p).MatchString(out.String()) {
			t.Errorf("no %q in:\n%s", p, &out)
		}
	}
}

func expectCalls(t *testing.T, o options, want string) {
	t.Helper()
	calls, err := os.ReadFile(filepath.Join(filepath.Dir(o.soak), "calls"))
	if got := strings.ReplaceAll(string(calls), "\n", ";"); err != nil || got != want {
		t.Errorf("calls %q (%v), want %q", got, err, want)
	}
}

func TestTicketsShareACampaignWhichEndsEarlyAndIsNotRepeated(t *testing.T) {
	o := setUp(t,
		`{id: A, affected: 1, fixed: 2, command: 'campaign {release} {time}'}`,
		`{id: B, affected: 1, command: 'campaign {release} {time}', finding: ['^c/stuck', 'b\.ms']}`)
	for range 2 {
		expect(t, o, "", `A +1 +found after \d+s +2 +free`, `B +1 +found after .* none`, "2 of 2 found, 0 not")
		expectCalls(t, o, "campaign 1;campaign 2;")
	}
	o.time *= 2
	expect(t, o, "")
	expectCalls(t, o, "campaign 1;campaign 2;campaign 2;")
}

func TestOnlyAFindingThatTheFixRemovesCounts(t *testing.T) {
	o := setUp(t,
		`{id: A, affected: 1, fixed: 3, command: 'run {release}', class: aimed}`,
		`{id: B, affected: 1, fixed: 2, command: 'run {release}', finding: [stuck]}`,
		`{id: C, affected: 1, fixed: 4, command: 'run {release}', finding: [stuck, gone]}`,
		`{id: D, affected: 3, command: 'run {release}'}`)
	expect(t, o, "B also shows in its fixed release",
		`A .* found after .* unknown \(exit status 2`, `B .* SHOWS IT`, `C +1 +not found .* not run`,
		`D +3 +unknown`, "without a hint: 0 of 3 found, 1 not measured", "aims at the bug: 1 of 1")

	o.folders, o.only = []string{o.out}, "A|C"
	expect(t, o, "", `A .* found after 7s +3 +not run`, `C +1 +not found`)
}

func TestAJournalGivesTheTimeAndTheRunsThatHeld(t *testing.T) {
	o := setUp(t, `{id: B, affected: 1, fixed: 2, command: 'campaign {release}', finding: [b.ms]}`)
	o.folders = []string{t.TempDir()}
	expect(t, o, "holds no results")
	write(t, filepath.Join(o.folders[0], "campaign.jsonl"), `{"format":1}
{"run":{"outcome":"holds","release":"1","took":60000000000}}
{"run":{"outcome":"violated","release":"0 to 1","took":5000000000,"failures":[{"sentence":"b.ms"}]}}
{"run":{"outcome":"inconclusive","release":"2","took":1}}
{"run":{"outc`)
	expect(t, o, "", `found after 1m5s +2 +unknown \(no run has a verdict`)
}

func TestBadTablesAreRefused(t *testing.T) {
	for ticket, want := range map[string]string{
		`{id: A, command: 'run {release}'}`:                              "affected release",
		`{id: A, affected: 1, command: run}`:                             "names no release",
		`{id: A, affected: 1, command: 'run {release}', finding: ['(']}`: "missing closing",
	} {
		expect(t, setUp(t, ticket), want)
	}
}

func TestTheTableHasEachTicketOnce(t *testing.T) {
	tickets, err := chooseTickets(options{table: "tickets.yaml"})
	if err != nil {
		t.Fatal(err)
	}
	var ids []string
	for _, ticket := range tickets {
		if slices.Contains(ids, ticket.id) {
			t.Errorf("%s is there twice", ticket.id)
		}
		ids = append(ids, ticket.id)
	}
}
