// Package defect knows which kinds of violation are one defect, and what a defect can cause.
// Package checkers groups a run's violations into failures by it.
package defect

import (
	"math"
	"slices"
	"strings"
)

// Harms, from the least.
const (
	Outage = iota + 1
	Protocol
	Crash
	WrongData
	Loss
)

// Defect is what a violation shows.
type Defect struct {
	Name string // of a failure whose root it is
	Harm int
	// Depth is its position in the table. A defect can only cause later ones.
	Depth int
	// Symptoms says how the symptoms of its violations count.
	Symptoms Symptoms

	area, causes area
}

// Symptoms is what a violation's symptom means for its failure's identity.
type Symptoms int

// Uses of symptoms.
const (
	Ignored Symptoms = iota
	Each             // each symptom is another failure
	First            // the first one names the failure, as the others follow from the damage
	// FirstOfObject is First among the violations of one topic or group.
	FirstOfObject
)

// Causes reports whether the other defect may follow from this one.
func (d Defect) Causes(other Defect) bool { return d.causes&other.area != 0 && d.Depth <= other.Depth }

// OfCluster reports whether the defect is in the metadata, which all nodes and partitions share.
func (d Defect) OfCluster() bool { return d.area == consensus }

// OfNode reports whether the defect is in how a broker follows the metadata, for any partition.
func (d Defect) OfNode() bool { return d.area == roles }

// OfGroup reports whether the defect is in a group's members or offsets. The coordinator keeps
// those, so no damage to a partition that the group reads can cause it. But it can make a member go
// back.
func (d Defect) OfGroup() bool {
	return (d.area == groups || d.area == offsets) && d.Name != "delivery-order"
}

// OfReads reports whether the defect is in what consumers get. Its group is only the reader.
func (d Defect) OfReads() bool { return d.area == reads }

// SeenAtOnce reports whether its violations have the time at which a client met them. Others may
// have the time of a write that was destroyed much later.
func (d Defect) SeenAtOnce() bool { return d.Harm <= Crash || d.Harm == Loss && d.area&reads != 0 }

// Hangs reports whether something never ends, and is not just slow or wasteful.
func (d Defect) Hangs() bool { return d.Harm == Outage && d.Depth < byKind[firstSlow].Depth }

// BreaksInvariant reports whether a server's state is wrong, and not just one response.
func (d Defect) BreaksInvariant() bool {
	return d.Harm == Protocol && d.Depth < byKind[firstFailingRequest].Depth
}

// Kinds at which a section of the table begins.
const (
	firstFailingRequest = "fatal-error"
	firstSlow           = "elected-too-often"
)

// Unknown is a defect that causes nothing, and follows from nothing.
func Unknown(name string) Defect { return Defect{Name: name, Harm: Protocol, Depth: math.MaxInt} }

// Of a kind of violation with its symptom, which may be "".
func Of(kind, symptom string) (d Defect, known bool) {
	request, _, _ := strings.Cut(symptom, " ")
	for _, special := range []string{strings.ReplaceAll(symptom, " ", "-"), request} {
		if d, known = byKind[kind+":"+special]; known {
			return d, true
		}
	}
	if d, known = byKind[kind]; !known {
		return Unknown(kind), false
	}
	if d.area == byRequest {
		d.area = areaOf(request)
	}
	return d, true
}

// areaOf a request. Without one, as in an older verdict, it may be any.
func areaOf(request string) area {
	has := func(words ...string) bool {
		return slices.ContainsFunc(words, func(w string) bool { return strings.Contains(request, w) })
	}
	switch {
	case request == "":
		return lookups | producers | transactions | groups | topics
	case has("OffsetCommit", "OffsetFetch", "OffsetDelete"):
		return offsets
	case has("Txn", "Transaction", "InitProducer"):
		return transactions
	case has("Group", "Heartbeat", "Coordinator"):
		return groups
	case has("Produce"):
		return producers
	case has("Fetch", "Offset", "DeleteRecords"):
		return lookups
	}
	return topics
}

var byKind = func() map[string]Defect {
	all := map[string]Defect{}
	for depth, r := range table {
		for kind := range strings.FieldsSeq(r.kinds) {
			name := r.name
			if name == "" {
				name, _, _ = strings.Cut(kind, ":")
			}
			all[kind] = Defect{name, r.harm, depth, r.symptoms, r.area, r.causes}
		}
	}
	return all
}()
