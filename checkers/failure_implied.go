package checkers

import (
	"slices"
	"strings"

	"soak/checkers/internal/judge"
	"soak/history/failure"
)

// The table of defects says what a defect may cause, which is far more than it usually does. This
// file says what a defect implies by itself. Any other consequence may be a second bug.

// impliedByLoss names the defects that show how a log went back, beside the losses themselves.
var impliedByLoss = []string{
	"records-lost", "reads-changed", "records-disordered", "records-duplicated", "replicas-differ",
	"isr-lacks-committed", "unreplicated-ack", "last-copy-lost", "member-behind", "committed-truncated",
	"deleted-came-back", "producer-forgotten", "wrong-offset", "copied-twice", "key-revived",
}

// isImplied reports whether a root implies a defect, perhaps with a loss that it has led to. Any
// root can make requests fail or hang, and can show in further ways in its own area of the server.
func (d defect) isImplied(root defect, hasLoss bool) bool {
	onlyFailsRequests := d.Harm <= HarmProtocol && !d.BreaksInvariant()
	showsLoss := d.Harm == HarmLoss || slices.Contains(impliedByLoss, d.Name)
	return onlyFailsRequests || d.area&root.area != 0 || (hasLoss && showsLoss)
}

// UnimpliedKinds lists those consequences of a finding that its own violations do not imply.
func UnimpliedKinds(x *failure.Finding) (kinds []string) {
	var root defect
	_, rootSymptom, _ := strings.Cut(x.ID, ":")
	for _, own := range x.Kinds {
		checker, kind, _ := strings.Cut(own, "/")
		root.area |= defectOf(partKey{checker, kind, rootSymptom}).area
	}
	for _, consequence := range x.Consequences {
		checker, rest, _ := strings.Cut(consequence, "/")
		kind, symptom, _ := strings.Cut(rest, ":")
		isWrongResponse := checker == Responses // it ranks as a failing request, whatever its row
		isImplied := defectOf(partKey{checker, kind, symptom}).isImplied(root, x.Rank == failure.Loss)
		if !isWrongResponse && !isImplied {
			kinds = append(kinds, consequence)
		}
	}
	return kinds
}

// isBesideLoss reports whether p is wrong data that the loss among the joined parts cannot explain.
// Either it came before any fault, although a fault is blamed for the loss, or it is a read of
// offsets that were not lost. The first of the joined parts is their root.
func (p *part) isBesideLoss(joined []*part) bool {
	root := joined[0]
	if p.Harm != HarmWrongData || p.area&root.area != 0 || p == root {
		return false
	}
	if p.OfReads() {
		lost := lostOffsets(joined)
		return slices.ContainsFunc(p.kept, func(v *Violation) bool { return isFarFromLoss(v, lost) })
	}
	isBeforeFaults := p.first.Place == "start" || p.first.Place == "steady"
	return isBeforeFaults && !p.isImplied(root.defect, true) && slices.ContainsFunc(joined, (*part).isLossByFault)
}

func (p *part) isLossByFault() bool {
	blamesFault := func(v *Violation) bool { return v.Facts.Cause != nil || len(v.Facts.PossibleCauses) > 0 }
	return p.Harm == HarmLoss && slices.ContainsFunc(p.kept, blamesFault)
}

// lostOffsets returns, by partition, the range from the first lost record to the last. It returns
// nil if the verdict has not kept all losses, as these may be anywhere.
func lostOffsets(parts []*part) map[string]judge.Range {
	lost := map[string]judge.Range{}
	for _, p := range parts {
		if p.Name != "records-lost" || p.Harm != HarmLoss {
			continue
		}
		if p.count > int64(len(p.kept)) {
			return nil
		}
		for _, v := range p.kept {
			if v.Facts.Offsets == nil {
				continue
			}
			span := *v.Facts.Offsets
			if earlier, isSeen := lost[v.Facts.Subject()]; isSeen {
				span.First = min(span.First, earlier.First)
				span.Last = max(span.Last, earlier.Last)
			}
			lost[v.Facts.Subject()] = span
		}
	}
	return lost
}

// leastLossMargin is how many unacknowledged records may be gone on each side of even a small loss.
// Consumers may have read them, but no checker counts them as lost.
const leastLossMargin = 100

// isFarFromLoss reports whether a violation's partition has lost records, but only far from the
// violation's offsets. The margin grows with the loss, as a faster producer has more in flight.
func isFarFromLoss(v *Violation, lost map[string]judge.Range) bool {
	span, hasLost := lost[v.Facts.Subject()]
	read := v.Facts.Offsets
	if !hasLost || read == nil {
		return false
	}
	margin := max(leastLossMargin, span.Last-span.First)
	return read.Last < span.First-margin || read.First > span.Last+margin
}
