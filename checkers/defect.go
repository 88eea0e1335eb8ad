package checkers

import (
	"math"
	"slices"
	"strings"
)

// defect is what a violation shows. A report groups its violations into failures by it.
type defect struct {
	Name string // of a failure whose root it is
	Harm Harm
	// Depth is its position in the table. A defect can only cause later ones.
	Depth int
	// Symptoms says how the symptoms of its violations count.
	Symptoms symptomUse

	area, causes area
}

// symptomUse is what a violation's symptom means for its failure's identity.
type symptomUse int

// Uses of symptoms.
const (
	anySymptom   symptomUse = iota
	eachSymptom             // each symptom is another failure
	firstSymptom            // the first one names the failure, as the others follow from the damage
	// firstOfObject is firstSymptom among the violations of one topic or group.
	firstOfObject
)

// Causes reports whether the other defect may follow from this one.
func (d defect) Causes(other defect) bool { return d.causes&other.area != 0 && d.Depth <= other.Depth }

// OfCluster reports whether the defect is in the metadata, which all nodes and partitions share.
func (d defect) OfCluster() bool { return d.area == inConsensus }

// OfNode reports whether the defect is in how a broker follows the metadata, for any partition.
func (d defect) OfNode() bool { return d.area == inRoles }

// OfGroup reports whether the defect is in a group's members or offsets. The coordinator keeps
// those, so no damage to a partition that the group reads can cause it. But it can make a member go
// back.
func (d defect) OfGroup() bool {
	return (d.area == inGroups || d.area == inOffsets) && d.Name != "delivery-order"
}

// OfReads reports whether the defect is in what consumers get. Its group is only the reader.
func (d defect) OfReads() bool { return d.area == inReads }

// SeenAtOnce reports whether its violations have the time at which a client met them. Others may
// have the time of a write that was destroyed much later.
func (d defect) SeenAtOnce() bool {
	return d.Harm <= HarmCrash || d.Harm == HarmLoss && d.area&inReads != 0
}

// Hangs reports whether something never ends, and is not just slow or wasteful.
func (d defect) Hangs() bool { return d.Harm == HarmOutage && d.Depth < defectsByKind[firstSlow].Depth }

// BreaksInvariant reports whether a server's state is wrong, and not just one response.
func (d defect) BreaksInvariant() bool {
	return d.Harm == HarmProtocol && d.Depth < defectsByKind[firstFailingRequest].Depth
}

// Kinds at which a section of the table begins.
const (
	firstFailingRequest = "fatal-error"
	firstSlow           = "elected-too-often"
)

// unknownDefect is a defect that causes nothing, and follows from nothing.
func unknownDefect(name string) defect {
	return defect{Name: name, Harm: HarmProtocol, Depth: math.MaxInt}
}

// defectOfKind looks up a kind of violation with its symptom, which may be "".
func defectOfKind(kind, symptom string) (d defect, known bool) {
	request, _, _ := strings.Cut(symptom, " ")
	for _, special := range []string{strings.ReplaceAll(symptom, " ", "-"), request} {
		if d, known = defectsByKind[kind+":"+special]; known {
			return d, true
		}
	}
	if d, known = defectsByKind[kind]; !known {
		return unknownDefect(kind), false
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
		return inLookups | inProducers | inTransactions | inGroups | inTopics
	case has("OffsetCommit", "OffsetFetch", "OffsetDelete"):
		return inOffsets
	case has("Txn", "Transaction", "InitProducer"):
		return inTransactions
	case has("Group", "Heartbeat", "Coordinator"):
		return inGroups
	case has("Produce"):
		return inProducers
	case has("Fetch", "Offset", "DeleteRecords"):
		return inLookups
	}
	return inTopics
}

var defectsByKind = func() map[string]defect {
	defects := map[string]defect{}
	for depth, r := range defectTable {
		for kind := range strings.FieldsSeq(r.kinds) {
			name := r.name
			if name == "" {
				name, _, _ = strings.Cut(kind, ":")
			}
			defects[kind] = defect{name, r.harm, depth, r.symptoms, r.area, r.causes}
		}
	}
	return defects
}()
