package run

import (
	"maps"
	"slices"
	"strings"

	"soak/chaos/scenario"
	"soak/workloads/coordinator"
)

// opening is what a run says once a profile's server has shown what it offers. All that the server
// lacks is one line. The run's description has the notes in full.
func (r *Run) opening() (notes []string) {
	_, lacks := scenario.Opening(r.o.Notes) // the caller has shown the others
	if f := r.fitted.Load(); f != nil {
		var features []string
		notes, features = scenario.Opening(f.Notes)
		lacks = append(lacks, features...)
	}
	if skipped := r.lacks.Load(); skipped != nil {
		for _, name := range slices.Sorted(maps.Keys(*skipped)) {
			if why := (*skipped)[name]; strings.HasSuffix(why, coordinator.Tearable) {
				notes = append(notes, noteSkipped(name, why))
			} else {
				lacks = append(lacks, name)
			}
		}
	}
	isKafka := r.o.Server.MetadataLog || r.o.Called != nil && strings.EqualFold(r.o.Called.Software, "Kafka")
	if !isKafka {
		notes = withoutTickets(notes)
	}
	if lacks != nil {
		notes = append(notes, "not offered, so not tested: "+strings.Join(lacks, ", ")+" (details in run.json)")
	}
	return notes
}

// withoutTickets is for other servers than Kafka. Their runs avoid only flaws of the protocol,
// which are no news about them.
func withoutTickets(notes []string) (kept []string) {
	for _, note := range notes {
		if !strings.HasPrefix(note, noteAvoided) {
			note, _, _ = strings.Cut(note, " (KAFKA-")
			kept = append(kept, note)
		}
	}
	return kept
}
