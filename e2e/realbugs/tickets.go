package main

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	"soak/internal/input/yamlfile"
)

// The placeholders of a command.
const (
	releaseMark = "{release}"
	timeMark    = "{time}"
)

// ticket is a bug of Kafka, with the way to look for it. tickets.yaml explains the fields.
type ticket struct {
	id, class           string
	affectedIn, fixedIn string
	command             string
	finding             []*regexp.Regexp
}

func (t *ticket) fields(o *yamlfile.Object) {
	o.Text("id", &t.id, "")
	o.Text("class", &t.class, "")
	o.Text("affected", &t.affectedIn, "")
	o.Text("fixed", &t.fixedIn, "")
	o.Text("command", &t.command, "")
	yamlfile.Values(o, "finding", &t.finding, regexp.Compile)
	if t.id == "" || t.affectedIn == "" {
		o.Fail("id", "add them", "a ticket needs an id and an affected release")
	}
	if !strings.Contains(t.command, releaseMark) {
		o.Fail("command", "write it as in: run --release "+releaseMark, "the command names no release")
	}
	if len(t.finding) == 0 {
		t.finding = append(t.finding, regexp.MustCompile(`known=`+regexp.QuoteMeta(t.id)+` `))
	}
}

// aimed reports whether the command's scenario was written for this bug.
func (t *ticket) aimed() bool { return t.class == "aimed" }

// recognises reports whether a violation, as violationLine writes it, is this ticket's finding.
func (t *ticket) recognises(violation string) bool {
	return !slices.ContainsFunc(t.finding, func(r *regexp.Regexp) bool { return !r.MatchString(violation) })
}

// chooseTickets reads the table, and applies -only and -command to it.
func chooseTickets(o options) ([]ticket, error) {
	only, err := regexp.Compile(o.only)
	if err != nil {
		return nil, fmt.Errorf("-only: %w", err)
	}
	if o.command != "" && !strings.Contains(o.command, releaseMark) {
		return nil, fmt.Errorf("-command needs %s in the place of the release", releaseMark)
	}
	text, err := os.ReadFile(o.table)
	if err != nil {
		return nil, err
	}
	var all, chosen []ticket
	err = yamlfile.Read(o.table, "the table", text, func(root *yamlfile.Object) {
		yamlfile.List(root, "tickets", "ticket", &all, func(o *yamlfile.Object, t *ticket) { t.fields(o) })
	})
	if err != nil {
		return nil, err
	}
	for _, t := range all {
		if o.command != "" {
			t.command = o.command
		}
		if only.MatchString(t.id) || only.MatchString(t.class) {
			chosen = append(chosen, t)
		}
	}
	if len(chosen) == 0 {
		return nil, fmt.Errorf("%s has no ticket whose id or class matches %q", o.table, o.only)
	}
	return chosen, nil
}
