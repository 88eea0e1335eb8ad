package checkers

import (
	"cmp"
	"fmt"
)

// Grounds that follow from the run's description.

// placeOf is the partition or topic of an anomaly.
func placeOf(a *anomaly) string { return cmp.Or(a.Facts.Subject(), "the cluster") }

func (s *shared) findUnclean(a *anomaly) (grounds, bool) {
	return grounds{place: placeOf(a), why: "unclean elections were allowed"}, s.run.Contract.Unclean && a.written != 0
}

func (s *shared) findWeakAcks(a *anomaly) (grounds, bool) {
	acks := s.run.Contract.Acks
	return grounds{place: placeOf(a), why: fmt.Sprintf("records were sent with acks=%d", acks)}, acks != allReplicas
}

func (s *shared) findHarnessFailure(*anomaly) (grounds, bool) {
	return grounds{place: "the run", why: "the harness failed: " + s.run.HarnessError}, s.run.HarnessError != ""
}

func (s *shared) findHistoryCut(*anomaly) (grounds, bool) {
	return grounds{place: "the history", window: window{from: s.LastAnswer()}, why: "the history is cut"}, s.historyCut()
}
