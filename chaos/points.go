package chaos

import (
	"cmp"
	"fmt"
)

// Sides of a call on which a node can die.
const (
	SideBefore = "before"
	SideAfter  = "after"
)

// Parts of a boot that a fault brings about, to meet a call in them.
const (
	DuringShutdown = "shutdown"
	DuringStart    = "start"    // after a shutdown
	DuringRecovery = "recovery" // the start after a kill
)

// Point is the call on a file that a fault of a profile's disk is aimed at. What is left out does
// not narrow the choice.
type Point struct {
	Call   string `json:"call,omitempty"`   // "rename"
	File   string `json:"file,omitempty"`   // a pattern in the data folder, or a class of files
	Nth    int64  `json:"nth,omitempty"`    // only this one of such calls
	Side   string `json:"side,omitempty"`   // see SideBefore
	During string `json:"during,omitempty"` // see DuringShutdown
}

// Words say where a fault strikes: "before rename of *.tmp during start". They are "" for no aim.
func (p Point) Words() string {
	if p == (Point{}) {
		return ""
	}
	words, of := cmp.Or(p.Side, "at")+" "+p.Call, " of "
	if p.Call == "" {
		words, of = words+"a call", " on "
	}
	if p.Nth > 1 {
		words += fmt.Sprintf(" no. %d", p.Nth)
	}
	if p.File != "" {
		words += of + p.File
	}
	if p.During != "" {
		words += " during " + p.During
	}
	return words
}

// optional makes fields that may be left out.
func optional(names ...string) (fields []Field) {
	for _, name := range names {
		fields = append(fields, Field{Name: name, Optional: true})
	}
	return fields
}
