package kafka_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"soak/history"
	"soakkafka/cluster"
)

// unansweredWrites has producers give up writes, and abort their transactions by hand.
const unansweredWrites = `duration: 1h
topics: [{name: a}]
workloads:
  produce: {rate: 20}
  transactions: {producers: 2, delivery_timeout: 1s}
faults:
  - {kind: answer-drop, request: Produce, at: 2s, for: 5s}
`

// An upgrade from Kafka 3 leaves transaction.version at 0. Brokers then still offer EndTxn 5, and
// hang the transaction that it is sent for.
func TestNoTransactionHangsAtLevelZero(t *testing.T) {
	besideAnother(t)
	if strings.HasPrefix(*version, "3.") {
		t.Skip("transaction.version came with Kafka 4")
	}
	c := start(t, cluster.Options{Version: *version, Brokers: 1, Features: []string{"transaction.version=0"}})
	owner, err := c.Client(cluster.Admin)
	if err != nil {
		t.Fatal(err)
	}
	defer owner.Close()
	dir := folder(t)
	if err := os.WriteFile(filepath.Join(dir, "load.yaml"), []byte(unansweredWrites), 0o600); err != nil {
		t.Fatal(err)
	}
	run := soakIn(t, dir, "run", "load.yaml", "--bootstrap", c.Addrs()[0], "--records", "plain")
	prefix := run.prefix(t)
	run.await(t, "faults.jsonl", `"healed"`, 1)
	run.interrupt(t) // so short a run need not cover enough

	if outcome, of := run.verdict(t); outcome == "violated" || of["txn-hanging"] != "holds" {
		t.Errorf("%s: %v", outcome, of)
	}
	if abortsByHand(t, filepath.Join(dir, "results", "latest")) == 0 {
		t.Error("no transaction with an unanswered write was aborted")
	}
	nothingLeft(t, owner, prefix)
}

// abortsByHand counts the acknowledged aborts of transactions with an unanswered write. It fails
// the test at any EndTxn of the current protocol.
func abortsByHand(t *testing.T, dir string) (n int) {
	t.Helper()
	aborted := map[history.TxnID]bool{}
	if _, err := history.ReadFolder(dir, history.Handler{Operation: func(op *history.Operation) error {
		switch p := op.Payload().(type) {
		case *history.TxnRequestOp:
			if p.Request != history.RequestEndTxn {
				break
			}
			if p.Version >= 5 {
				t.Errorf("%s has sent EndTxn v%d", op.Client, p.Version)
			}
			aborted[p.Txn] = !p.Commit && op.Outcome == history.OK
		case *history.TransactionOp:
			if aborted[p.Txn] && len(p.Writes) > 0 && p.Writes[len(p.Writes)-1].Outcome != history.OK {
				n++
			}
		}
		return nil
	}}); err != nil {
		t.Fatal(err)
	}
	return n
}
