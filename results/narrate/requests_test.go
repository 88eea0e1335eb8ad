package narrate

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"soak/checkers"
	"soak/history"
)

func TestATornTransactionIsToldRequestByRequest(t *testing.T) {
	n := Narrator{Run: &history.Run{Phases: []history.Phase{{Start: 1e9}}}}
	v := &checkers.Violation{Sentence: "torn", Facts: checkers.Facts{Transaction: &history.TxnID{Producer: 1, Number: 2}, Request: "op3", KnownFlaw: "KAFKA-17754"}}
	add := func(at int64, number uint32, a history.Attempt, commit bool, to ...history.TopicPartition) {
		op := history.Operation{ID: fmt.Sprint("op", len(v.Evidence)), Invoke: at, Complete: 9e9, Outcome: history.OK,
			Tagged: history.Tag(&history.TxnRequestOp{Attempt: a, Txn: history.TxnID{Producer: 1, Number: number}, Commit: commit, Partitions: to})}
		line, err := json.Marshal(op)
		if err != nil {
			t.Fatal(err)
		}
		v.Evidence = append(v.Evidence, string(line))
	}
	write, end := history.Attempt{Request: history.RequestProduce, Version: 9}, history.Attempt{Request: history.RequestEndTxn, Version: 4}
	late := end
	late.Fate, late.Delivered = history.FateLate, 5e9
	add(1e9, 1, write, false, history.TopicPartition{Topic: "out"})
	add(3e9, 1, end, false)
	add(4e9, 2, write, false, history.TopicPartition{Topic: "out"})
	add(2e9, 1, late, false)
	add(6e9, 2, write, false, history.TopicPartition{Topic: "out", Partition: 1})
	add(7e9, 2, end, true)
	want := []Line{
		{"first", "torn"},
		{"requests", "2.000 s: EndTxn v4 to abort T1.1: ok"},
		{"", "3.000 s: Produce v9 of T1.2 to out-0: ok"},
		{"", "4.000 s: EndTxn v4 to abort T1.1, delivered 3.0 s late: ok. It ends T1.2 instead"},
		{"", "5.000 s: Produce v9 of T1.2 to out-1: ok"},
		{"", "6.000 s: EndTxn v4 to commit T1.2: ok"},
		{"known", Known(v)},
	}
	if diff := cmp.Diff(want, n.Account(v)); diff != "" {
		t.Error(diff)
	}
	if line := n.Violation(v); !strings.Contains(line, "KAFKA-17754") || !strings.Contains(line, "transaction.version=2") {
		t.Errorf("the flaw or the protection is not named: %s", line)
	}
	for range 10 {
		add(8e9, 2, write, false)
	}
	if lines := n.Requests(v); len(lines) != requestsTold+1 || lines[2] != want[3].Text || lines[requestsTold] != "and 7 more (soak explain)" {
		t.Errorf("a long transaction is told as %q", lines)
	}
}
