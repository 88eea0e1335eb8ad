// Package shard splits a gate or a campaign among machines, and finds its parts again.
//
//	part, err := shard.Parse("2/8")
//	if part.Takes(position) { … }    // each eighth job, from the second on
//	err = manifest.Write(dir)        // what this shard was asked, and whether it has finished
//	set, err := shard.Find(folders)  // refuses shards that were asked different things
//
// It knows no results: packages gate, campaign and servers merge their own.
package shard

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// Most bounds the shards of one gate or campaign.
const Most = 100_000

// Part is one of several shards. The zero value is the whole.
type Part struct {
	Number int `json:"number"` // from 1
	Of     int `json:"of"`
}

// Parse reads "2/8".
func Parse(text string) (Part, error) {
	first, second, _ := strings.Cut(text, "/")
	number, errNumber := strconv.Atoi(strings.TrimSpace(first))
	of, errOf := strconv.Atoi(strings.TrimSpace(second))
	if errNumber != nil || errOf != nil {
		return Part{}, errors.New("want two numbers, as 2/8")
	}
	p := Part{number, of}
	return p, p.check()
}

func (p Part) check() error {
	switch {
	case p.Of < 1 || p.Of > Most:
		return fmt.Errorf("want 1 to %d shards", Most)
	case p.Number < 1 || p.Number > p.Of:
		return fmt.Errorf("shards are numbered from 1 to %d", p.Of)
	}
	return nil
}

// Whole reports whether nothing is split.
func (p Part) Whole() bool { return p == Part{} }

// Takes reports whether the job at a position, counted from 0, belongs to this part.
func (p Part) Takes(position uint64) bool {
	return p.Whole() || position%uint64(p.Of) == uint64(p.Number-1)
}

// Next is the first position from this one on that the part takes.
func (p Part) Next(position uint64) uint64 {
	if p.Whole() {
		return position
	}
	of := uint64(p.Of)
	return position + (uint64(p.Number-1)+of-position%of)%of
}

// NextSeed is Next for the seeds of a campaign that begins with first.
func (p Part) NextSeed(first, seed uint64) uint64 { return first + p.Next(seed-first) }

// Count is how many of so many jobs the part takes.
func (p Part) Count(jobs uint64) uint64 {
	if p.Whole() {
		return jobs
	}
	if p.Next(0) >= jobs {
		return 0
	}
	return (jobs-1-p.Next(0))/uint64(p.Of) + 1
}

// String is "2/8", or "" for the whole.
func (p Part) String() string {
	if p.Whole() {
		return ""
	}
	return fmt.Sprintf("%d/%d", p.Number, p.Of)
}

// Words are for a verdict.
func (p Part) Words() string { return fmt.Sprintf("shard %d of %d", p.Number, p.Of) }
