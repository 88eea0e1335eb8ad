package scenario

import (
	"slices"
	"strings"
)

// How the notes begin that the opening of a run leaves out or sums up.
const (
	noteLowered    = "minimums lowered with this server's load and faults: "
	noteNoFaults   = "left out, as this server and driver cannot have them: "
	noteNotOffered = "not offered: "
)

// Opening sorts the notes of an adapted scenario for the first lines of a run. It returns those
// that deserve a line, and the faults and features that the server lacks, each once.
func Opening(notes []string) (shown, lacks []string) {
	add := func(list *[]string, items ...string) {
		for _, item := range items {
			if !slices.Contains(*list, item) {
				*list = append(*list, item)
			}
		}
	}
	for _, note := range notes {
		switch {
		case strings.HasPrefix(note, noteLowered): // it only follows from the others
		case strings.HasPrefix(note, noteNoFaults):
			add(&lacks, strings.Split(note[len(noteNoFaults):], ", ")...)
		case strings.HasPrefix(note, noteNotOffered):
			what, _, _ := strings.Cut(note[len(noteNotOffered):], "; so ")
			add(&lacks, what)
		default:
			add(&shown, note)
		}
	}
	return shown, lacks
}
