package report

import (
	"maps"
	"slices"
	"strings"

	"soak/history"
	"soak/results/words"
)

// Written is what one client library wrote successfully.
type Written struct {
	Records int64 // acknowledged
	Topics  int64 // auto-created
}

// Writers says which client library wrote how much. It is empty for simulated runs.
type Writers map[history.Library]Written

func (w Writers) take(op *history.Operation) {
	if op.Library == "" || op.Tagged != nil {
		return
	}
	sum := w[op.Library]
	switch {
	case op.Outcome != history.OK:
	case op.Produce != nil:
		sum.Records += int64(op.Produce.Count)
	case op.Create != nil:
		sum.Topics++
	}
	w[op.Library] = sum
}

// String is "kafka-go wrote 9,000 records and auto-created 40 topics; franz-go wrote …".
func (w Writers) String() string {
	var parts []string
	for _, library := range slices.Backward(slices.Sorted(maps.Keys(w))) { // kafka-go first
		part := string(library) + " wrote " + words.Plural(w[library].Records, "record")
		if n := w[library].Topics; n > 0 {
			part += " and auto-created " + words.Plural(n, "topic")
		}
		parts = append(parts, part)
	}
	return strings.Join(parts, "; ")
}
