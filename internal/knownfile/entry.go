// Package knownfile writes entries of known_failures into a user's file. `soak accept` calls it.
//
//	entry := knownfile.Entry{Failure: "records-lost", MaxLost: 4, Owner: "ana", Expires: day}
//	extended, err := knownfile.Extend(src, []knownfile.Entry{entry})
//
// It must not decide what an entry accepts. Package gate reads the file, and does that.
package knownfile

import (
	"fmt"
	"strconv"
	"strings"

	"soak/history/failure"
)

const (
	// Days is how long an entry lasts, unless the user chooses a day.
	Days = 30
	// AllBugs is the value of known_bug that accepts every known bug of Kafka.
	AllBugs = "all"
)

// Entry is one item of known_failures. It has one of Failure, Probe and KnownBug.
type Entry struct {
	Failure string
	MaxLost int64

	Probe    string
	Versions []int16
	Harm     string

	KnownBug string

	// Rank, Facts and Aliases identify the failure under other names.
	Rank    failure.Rank
	Facts   failure.Facts
	Aliases []string

	Owner, Expires, Why string
}

// LossLimit is the max_lost for a run that has had so many losses, of which so many were records.
// It leaves room for chance, as losses vary from run to run. It stays below the loss of all
// acknowledged records, unless that is what happened.
func LossLimit(losses, lostRecords, ackedRecords int64) int64 {
	if lostRecords > 0 && ackedRecords > 0 {
		return max(losses, min(2*losses, ackedRecords-1))
	}
	return 2 * losses
}

// Subject is the part of the entry that names the failure and its limits.
func (e *Entry) Subject() string {
	var f fields
	f.text("known_bug", e.KnownBug)
	f.text("failure", e.Failure)
	if e.Failure != "" {
		f.add("max_lost", strconv.FormatInt(e.MaxLost, 10))
	}
	f.text("probe", e.Probe)
	if len(e.Versions) > 0 {
		f.add("versions", strings.ReplaceAll(fmt.Sprint(e.Versions), " ", ", "))
	}
	f.text("harm", e.Harm)
	return f.String()
}

// String is the entry as one line of YAML.
func (e *Entry) String() string {
	f := fields{e.Subject()}
	f.text("why", e.Why)
	f.text("owner", e.Owner)
	f.add("expires", e.Expires)
	if facts := e.facts(); facts != "" {
		f.add("facts", "{"+facts+"}")
	}
	return "{" + f.String() + "}"
}

// facts are "" if they could match no other name.
func (e *Entry) facts() string {
	identifies := e.Facts.Request != "" || e.Facts.Place != "" || len(e.Aliases) > 0
	if !identifies || e.Rank == 0 {
		return ""
	}
	var f fields
	rank, _ := e.Rank.MarshalText() // it never fails
	f.add("rank", string(rank))
	f.text("request", e.Facts.Request)
	f.text("field", e.Facts.Field)
	f.text("got", e.Facts.Got)
	f.text("due", e.Facts.Due)
	f.text("place", e.Facts.Place)
	f.text("odd", e.Facts.Odd)
	var aliases fields
	for _, alias := range e.Aliases {
		aliases = append(aliases, strconv.Quote(alias))
	}
	if aliases != nil {
		f.add("aliases", "["+aliases.String()+"]")
	}
	return f.String()
}

// fields are the items between a pair of YAML's braces or brackets.
type fields []string

func (f *fields) add(name, value string) { *f = append(*f, name+": "+value) }

// text adds a field unless it is empty. It always quotes, as users and servers write the values.
func (f *fields) text(name, value string) {
	if value != "" {
		f.add(name, strconv.Quote(value))
	}
}

func (f *fields) String() string { return strings.Join(*f, ", ") }
