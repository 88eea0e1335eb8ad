package results

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"soak/history"
	"soak/results/internal/serverlog"
)

func TestSummaryHasGroupsAndTransactions(t *testing.T) {
	dir := t.TempDir()
	rec, err := history.NewRecorder(dir)
	if err != nil {
		t.Fatal(err)
	}
	const name = "a|<b>"
	delivery := &history.DeliveryOp{Group: name, To: 3}
	for _, p := range []history.Payload{
		&history.MemberOp{Group: name, Change: history.MemberStarted, Protocol: history.ProtocolEager}, delivery, delivery,
		&history.TransactionOp{Txn: history.TxnID{Producer: 1, Number: 1}, Result: history.TxnAborted},
	} {
		rec.Operation(&history.Operation{ID: "g", Invoke: 1, Outcome: history.OK, Library: history.KafkaGo, Tagged: history.Tag(p)})
	}
	if err := rec.Close(); err != nil {
		t.Fatal(err)
	}
	run := &history.Run{Payloads: []history.PayloadUse{{Kind: history.KindMember}}}
	if _, err := (&Folder{path: dir}).writeOutputs(run, exampleReport(), nil, serverlog.Read(dir, run)); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(dir, SummaryFile))
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{`| a\|&lt;b> | kafka-go, eager | 0 | unknown | 3 |`, "0 committed, 1 aborted, 0 of unknown outcome."} {
		if !strings.Contains(string(text), want) {
			t.Errorf("the summary lacks %q:\n%s", want, text)
		}
	}
}
