package checkers

import (
	"slices"
	"strings"
	"time"

	"soak/checkers/internal/invariants"
	"soak/checkers/internal/judge"
)

// The table of defects says which kinds of violation can cause which. A server with many defects
// has unrelated violations of such kinds. This file tells them apart by their objects and times.

// offsetGivenTwice names different records that were acknowledged at one offset, although no fault
// had destroyed the first. It is among the worst harms, so it is always a failure of its own.
const offsetGivenTwice = "offset-given-twice"

func (p *part) givesOffsetTwice() bool {
	return p.kind == judge.KindInconsistent && p.symptom == judge.GivenTwice
}

// split divides the parts that the table has joined.
func (r *Report) split(parts []*part) [][]*part {
	var twice, besideLoss, rest []*part
	for _, p := range parts {
		switch {
		case p.givesOffsetTwice():
			renamed := *p
			renamed.id = offsetGivenTwice
			twice = append(twice, &renamed)
		case p.isBesideLoss(parts):
			besideLoss = append(besideLoss, p)
		default:
			rest = append(rest, p)
		}
	}
	hadFaults := r.hadFaults()
	groups := group(rest, func(p *part, causes []*part) bool {
		causes = slices.DeleteFunc(slices.Clone(causes), func(q *part) bool {
			isUnrelated := !p.follows(q) || (hadFaults && p.precedes(q)) || p.cameBefore(q) || p.crashedElsewhere(q)
			isOnlyReadByGroup := p.OfGroup() && q.OfReads()
			return (isUnrelated || isOnlyReadByGroup) && !p.sameOfAnyObject(q)
		})
		return len(causes) > 0 && p.sharesObjects(causes)
	})
	groups = append(groups, group(besideLoss, func(p *part, causes []*part) bool {
		return slices.ContainsFunc(causes, p.follows)
	})...)
	if twice != nil {
		groups = append(groups, twice)
	}
	return groups
}

// crashedElsewhere reports whether the parts are known to be in different functions of the server.
func (p *part) crashedElsewhere(q *part) bool {
	own, other := p.first.Facts.CodePlace, q.first.Facts.CodePlace
	return own != "" && other != "" && own != other
}

func (r *Report) hadFaults() bool {
	countsFaults := func(m Measure) bool { return (m.Name == "faults" || m.Name == RowDisturbances) && m.Seen > 0 }
	return slices.ContainsFunc(r.Verdicts, func(v Verdict) bool { return slices.ContainsFunc(v.Measures, countsFaults) })
}

// precedes reports whether p was seen before the first fault, and nothing shows that the cause
// was there by then.
func (p *part) precedes(cause *part) bool {
	if !p.SeenAtOnce() || p.first.Place != "steady" {
		return false
	}
	if cause.Harm == HarmLoss { // it has the time of the write, and not of the loss
		return true
	}
	// The final read may find what has been there all along.
	return !slices.Contains([]string{"start", "steady", "drain", judge.WholeRun}, cause.first.Place)
}

// causeLag is how much later than a client a node may log what both have seen.
const causeLag = int64(time.Second)

// cameBefore reports whether p was seen before the cause began. Two kinds of time prove no order: a
// loss has that of its write, and what the final read finds may have been there all along.
// part.follows orders outages and crashes, which a checker dates from the start of the wait.
func (p *part) cameBefore(cause *part) bool {
	isDatedByWrite := p.Harm == HarmLoss && !p.SeenAtOnce()
	isFoundLate := cause.first.Time == 0 || cause.first.Place == "drain" || cause.first.Place == judge.WholeRun
	if isDatedByWrite || isFoundLate || p.Harm == HarmOutage || p.Harm == HarmCrash {
		return false
	}
	return p.began() < cause.began()-causeLag
}

// sharesObjects reports whether each violation of the part has an object in common with a cause.
func (p *part) sharesObjects(causes []*part) bool {
	var reaches []touchedSubjects
	for _, q := range causes {
		reaches = append(reaches, reachOf(q))
	}
	for _, v := range p.kept {
		objects := objectsOf(v)
		if p.OfGroup() && v.Facts.Group != "" {
			objects = slices.DeleteFunc(objects, func(o sharedSubject) bool { return o.kind == aPartition || o.kind == aTopic })
		}
		if !slices.ContainsFunc(reaches, func(r touchedSubjects) bool { return r.includes(p, v, objects) }) {
			return false
		}
	}
	return true
}

// sharedSubject is something that violations can have in common.
type sharedSubject struct {
	kind objectKind
	name string
}

type objectKind int

const (
	aPartition objectKind = iota
	aTopic
	aGroup
	aProducerID
	aTransactionalID
	aTransaction
)

// objectsOf a violation are those of its facts, and the producers in its evidence.
func objectsOf(v *Violation) (objects []sharedSubject) {
	f := &v.Facts
	if f.Partition != nil {
		objects = append(objects, sharedSubject{aPartition, f.Subject()})
	} else if f.Topic != "" {
		objects = append(objects, sharedSubject{aTopic, f.Topic})
	}
	if f.Group != "" {
		objects = append(objects, sharedSubject{aGroup, f.Group})
	}
	if f.Transaction != nil {
		objects = append(objects, sharedSubject{aTransaction, f.Transaction.String()})
	}
	for _, line := range v.Evidence {
		if id := jsonValue(line, `"transactional_id":"`); id != "" {
			objects = append(objects, sharedSubject{aTransactionalID, id})
		}
		for _, key := range []string{`"producer":{"id":`, `"producer_id":`} {
			if id := jsonValue(line, key); id != "" && id != "-1" {
				objects = append(objects, sharedSubject{aProducerID, id})
			}
		}
	}
	return objects
}

// jsonValue is the first plain value behind a key. Evidence has records of many types, and decoding
// thousands of them would slow every report down.
func jsonValue(line, key string) string {
	_, rest, _ := strings.Cut(line, key)
	return rest[:max(0, strings.IndexAny(rest, `",}`))]
}

// touchedSubjects is what the violations of a cause have touched.
type touchedSubjects struct {
	cause   *part
	objects map[sharedSubject]bool
	topics  map[string]bool // of its partitions
	// nodes are those of the violations without an object. anyNode: one has no node either.
	nodes   []int32
	anyNode bool
}

func reachOf(cause *part) touchedSubjects {
	r := touchedSubjects{cause: cause, objects: map[sharedSubject]bool{}, topics: map[string]bool{}, anyNode: len(cause.kept) == 0}
	for _, v := range cause.kept {
		objects := objectsOf(v)
		for _, o := range objects {
			r.objects[o] = true
		}
		if topic := v.Facts.Topic; topic != "" {
			r.topics[topic] = true
			if cause.count > int64(len(cause.kept)) { // those that were not kept may be in any partition
				r.objects[sharedSubject{aTopic, topic}] = true
			}
		}
		if objects == nil {
			r.nodes, r.anyNode = append(r.nodes, v.Nodes...), r.anyNode || len(v.Nodes) == 0
		}
	}
	return r
}

func (r touchedSubjects) includes(effect *part, v *Violation, objects []sharedSubject) bool {
	if r.cause.OfCluster() || r.cause.checker == invariants.CoordinatorStateID { // they act on every partition
		return true
	}
	if r.cause.OfNode() && r.cause.sharesNode(v) {
		return true
	}
	if objects == nil {
		// On a small cluster everything shares a node. That does not tie a wrong description of the
		// cluster to the defect of one topic or group.
		isOfNode := effect.checker != AdminState || r.anyNode || r.nodes != nil
		return effect.Harm == HarmOutage || (isOfNode && r.cause.sharesNode(v))
	}
	for _, o := range objects {
		if r.objects[o] || r.holds(o, v.Facts.Topic) {
			return true
		}
	}
	// A cause without an object is a defect of its whole node. But one wrong response is not.
	if r.cause.checker == Responses || !r.anyNode && r.nodes == nil {
		return false
	}
	return effect.Harm == HarmOutage || r.cause.sharesNode(v)
}

// holds reports whether the cause has hit what contains an object, or a part of it.
func (r touchedSubjects) holds(o sharedSubject, topic string) bool {
	switch o.kind {
	case aPartition:
		return r.objects[sharedSubject{aTopic, topic}]
	case aTopic:
		return r.topics[topic]
	case aGroup:
		return r.topics[judge.OffsetsLog]
	case aProducerID:
		return false
	case aTransactionalID, aTransaction:
	}
	return r.topics[judge.TransactionsLog]
}

// sharesNode is also true if the nodes of either side are unknown.
func (p *part) sharesNode(v *Violation) bool {
	return len(v.Nodes) == 0 || len(p.kept) == 0 || slices.ContainsFunc(p.kept, func(own *Violation) bool {
		return len(own.Nodes) == 0 || slices.ContainsFunc(own.Nodes, func(n int32) bool { return slices.Contains(v.Nodes, n) })
	})
}
