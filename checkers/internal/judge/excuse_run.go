package judge

import (
	"cmp"
	"fmt"
)

// Grounds that follow from the run's description.

// placeOf is the partition or topic of an anomaly.
func placeOf(a *Anomaly) string { return cmp.Or(a.Facts.Subject(), "the cluster") }

func (s *Shared) findUnclean(a *Anomaly) (Grounds, bool) {
	return Grounds{Place: placeOf(a), Why: "unclean elections were allowed"}, s.Run.Contract.Unclean && a.Written != 0
}

func (s *Shared) findWeakAcks(a *Anomaly) (Grounds, bool) {
	acks := s.Run.Contract.Acks
	return Grounds{Place: placeOf(a), Why: fmt.Sprintf("records were sent with acks=%d", acks)}, acks != AllReplicas
}

func (s *Shared) findHarnessFailure(*Anomaly) (Grounds, bool) {
	return Grounds{Place: "the run", Why: "the harness failed: " + s.Run.HarnessError}, s.Run.HarnessError != ""
}

func (s *Shared) findHistoryCut(*Anomaly) (Grounds, bool) {
	return Grounds{Place: "the history", Window: Window{From: s.LastAnswer()}, Why: "the history is cut"}, s.HistoryCut()
}
