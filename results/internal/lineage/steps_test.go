package lineage

import (
	"testing"

	"soak/checkers"
	"soak/history"
	"soak/history/traffic"
)

func stepAt(at int64, sort string, partition int32, offset int64, but string) *history.Event {
	return event(at, 0, &history.StepSeen{Of: 1, Step: sort, Topic: "orders", Partition: partition, First: offset, Last: offset, What: "does " + sort, But: but})
}

func TestTheFirstDoubtedStepOfTheSubjectWentWrong(t *testing.T) {
	v := inOrders(30)
	v.Facts.Offsets = &checkers.Range{First: 55, Last: 55}
	l := Of(v, nil, nil, nil)
	l.Suspect([]*history.Event{
		stepAt(1, "append", 7, 55, "another partition"), stepAt(5, "compaction", 0, 55, "this offset"), stepAt(9, "compaction", 0, 60, "another offset"),
		stepAt(20, "read", 0, 55, "a symptom"), stepAt(40, "truncation", 0, 55, "too late"),
	})
	if first, concerns := l.WentWrong(); first == nil || !concerns || first.At != 5*second {
		t.Errorf("got %v, %t", first, concerns)
	}
	wants(t, play(l, stepAt(3, "marker", 0, 55, ""), stepAt(4, "sequence", 7, 55, "")),
		[]string{"elsewhere, n1 does append", "n1 does marker", "though this offset", "a symptom"}, []string{"another offset", "too late", "sequence"})
}

func TestAViolationOfTheWholeClusterGetsAPartition(t *testing.T) {
	stuck := &checkers.Violation{Time: 30 * second, Facts: checkers.Facts{Bound: 9e9}, Sentence: "not all of the core is in the ISR of orders-0 (n1)"}
	wants(t, play(Of(stuck, nil, nil, nil), entry(1, "", 0, 1, 1, 2), entry(2, "", 0, 1, 1)), []string{"n2 leaves the ISR of orders-0"}, nil)

	l := Of(&checkers.Violation{Time: 30 * second, Nodes: []int32{1}}, nil, nil, nil)
	l.Suspect([]*history.Event{stepAt(20, "fetch", 0, -1, "it is told to truncate")})
	wants(t, play(l, entry(1, "", 0, 1, 1, 2), entry(2, "", 0, 2, 1, 2)), []string{"n2 becomes the leader of orders-0", "told to truncate"}, nil)
}

func TestARefusedRequestStandsBehindTheEarlierOnesOfItsProducer(t *testing.T) {
	end := func(at int64, id string, code int16) *traffic.Exchange {
		return &traffic.Exchange{Request: 26, Version: 5, Node: 2, Sent: at * second, Ended: at * second, TransactionalID: id, Commit: true, Code: code}
	}
	refused := end(9, "pay", 48)
	l := Of(&checkers.Violation{Time: refused.Ended, Evidence: []string{string((&traffic.Record{Exchange: refused}).Line())}}, nil, nil, nil)
	if !l.WantsExchanges() {
		t.Fatal("it wants no requests")
	}
	for _, x := range []*traffic.Exchange{end(7, "stranger", 0), end(8, "pay", 0), refused, end(10, "pay", 90)} {
		l.Exchange(x)
	}
	wants(t, play(l), []string{"EndTxn v5 to n2 (pay", "commit) → ok", "commit) → INVALID_TXN_STATE"}, []string{"stranger", "FENCED"})
}
