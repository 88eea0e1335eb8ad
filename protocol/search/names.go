package search

import (
	"regexp"
	"strings"

	"soak/workloads/gen"
)

// These steps come first in some sequences. The groups and transactional ids of such a sequence
// then have lawful names that a server may not expect.
const (
	useOddNames  disruption = "give groups and transactional ids odd names"
	useLongNames disruption = "give groups and transactional ids long names"
)

// nameEndings are longer than a topic's name and a file's may be, or have what paths and formats
// mind.
var nameEndings = map[disruption]string{
	useOddNames:  " ä:/../%s,\t",
	useLongNames: strings.Repeat("y", 300),
}

// ofGroupOrID matches the symbols that get an ending.
var ofGroupOrID = regexp.MustCompile(`^[gt]\d$`)

// drawNames is empty for a sequence with plain names.
func drawNames(r *gen.Rand) sequence {
	if !r.OneIn(4) {
		return nil
	}
	return sequence{{disruption: oneOf(r, useOddNames, useLongNames)}}
}

// regexes are the values of $regex, after the sequence's prefix.
var regexes = map[string]string{
	"all":    ".*",
	"c":      "c",
	"either": "(c|d)",
	"dot":    "a.?b?",
	"none":   "[0-9]+",
}

// memberID has the 22 characters of base64 that Kafka's clients give theirs.
func (w *world) memberID(name string) string {
	const length = 22
	id := w.prefix + name
	return id + strings.Repeat("A", max(0, length-len(id)))
}
