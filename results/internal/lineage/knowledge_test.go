package lineage

import (
	"fmt"
	"strings"
	"testing"

	"soak/history"
)

func TestAWriteOfAnEarlierBootIsToldApartFromOneNeverApplied(t *testing.T) {
	answer := &history.Operation{ID: "m1", Node: 2, Complete: 20, Meta: &history.MetaOp{Index: 4}}
	k := &NodeKnowledge{node: 2, answer: answer, index: 9}
	k.boots = []*knownBoot{{Boot: 1, From: 1, first: 1, last: 9}, {Boot: 2, From: 10, first: 1, last: 4}}
	if got := k.fate(1); got != "n2 had applied it in boot 1, but not yet again in boot 2, in which it answered." {
		t.Error(got)
	}
	k.boots = k.boots[1:]
	if got := k.fate(0); got != "n2 never applied it during the run." {
		t.Error(got)
	}
}

// thirdParty is the timeline of a server without audit events, whose nodes are all up.
type thirdParty struct{ Timeline }

func (thirdParty) HasAuditEvents() bool        { return false }
func (thirdParty) ShutOff(int32, int64) string { return "" }

func TestAServerWithoutRaftEventsIsNotAskedForItsRaftLeader(t *testing.T) {
	k := NodeKnowledge{run: thirdParty{}, node: 1, answer: &history.Operation{Meta: &history.MetaOp{}}, boots: []*knownBoot{{}}}
	if lines := fmt.Sprint(k.Lines()); strings.Contains(lines, "raft") {
		t.Error(lines)
	}
}
