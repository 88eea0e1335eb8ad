package userclients

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"soak/history"
	"soak/internal/kafka/clientlib"
)

func TestOnlyPropertiesOfTrafficReachALibrary(t *testing.T) {
	properties, leftOut, wrong := Producer.Take(map[string]string{
		"request.required.acks": "1", "compression.codec": "LZ4", "message.max.bytes": "5000", "max.block.ms": "10",
		"transactional.id": "billing-7", "sasl.jaas.config": "secret", "plugin.library.paths": "/tmp/code",
	})
	if want := []string{"plugin.library.paths", "sasl.jaas.config"}; wrong != "" || !slices.Equal(leftOut, want) {
		t.Errorf("left out %q; wrong: %s", leftOut, wrong)
	}
	c := Client{Properties: properties}
	common := map[string]string{"acks": "1", "compression.type": "lz4", "transactional.id": "id", "client.id": "id"}
	for library, want := range map[string]map[string]string{
		clientlib.Java:       {"max.request.size": "5000", "max.block.ms": "10"},
		clientlib.Librdkafka: {"message.max.bytes": "5000"},
	} {
		maps.Copy(want, common)
		if diff := cmp.Diff(want, c.propertiesFor(library, Producer, "id")); diff != "" {
			t.Errorf("%s: %s", library, diff)
		}
	}
}

func TestAWrongValueIsRefusedWithoutAQuote(t *testing.T) {
	for key, value := range map[string]string{"acks": "hunter2", "linger.ms": "5;hunter2=1"} {
		if _, _, wrong := Producer.Take(map[string]string{key: value}); !strings.HasPrefix(wrong, key+" must be") || strings.Contains(wrong, "hunter2") {
			t.Errorf("%s: %q", key, wrong)
		}
	}
}

func TestAssignorsHaveTheNamesOfEachLibrary(t *testing.T) {
	properties, _, _ := Consumer.Take(map[string]string{assignorsKey: "cooperative-sticky"})
	c := Client{Properties: properties}
	java, rd := c.propertiesFor(clientlib.Java, Consumer, "id"), c.propertiesFor(clientlib.Librdkafka, Consumer, "id")
	if java[assignorsKey] != assignorPackage+"CooperativeStickyAssignor" || rd[assignorsKey] != "cooperative-sticky" {
		t.Errorf("got %v and %v", java, rd)
	}
	if _, leftOut, _ := Consumer.Take(map[string]string{assignorsKey: "com.example.Mine"}); len(leftOut) != 1 {
		t.Error("a class of the user's was taken")
	}
}

func TestTheLedgerCountsEachRecordInTheSecondOfItsSend(t *testing.T) {
	const second = int64(time.Second)
	l := newLedger()
	l.add("p", history.UserClientOp{Acks: "1"})
	l.add("c", history.UserClientOp{})
	l.endWarmUp(10 * second)
	l.beginRead(20 * second)
	for _, report := range []struct {
		at   int64
		line string
	}{
		{9, "acked p 1 1000"}, {9, "got c p 1"}, // in the warm-up
		{13, "acked p 2 3000000"}, {15, "got c p 2"}, {16, "got c p 2"},
		{13, "acked p 3 2500000"},
		{14, "failed p 4 4000000 timed out"},
		{14, "acked p x"}, {14, "acked stranger 5 1"}, {20, "done p"},
		{21, "acked p 6 11000000"}, // too late for the read
	} {
		l.take(report.at*second, strings.Fields(report.line))
	}
	stored := map[recordID]int{{"p", 1}: 1, {"p", 2}: 1}
	want := []*history.UserClientOp{
		{Seconds: []history.ClientSecond{{Start: 8 * second, Records: 1}, {Start: 10 * second, Records: 1, Repeated: 1, Waits: []int64{2e6}}}},
		{Acks: "1", Seconds: []history.ClientSecond{
			{Start: 8 * second, Records: 1},
			{Start: 10 * second, Records: 3, Lost: 1, Errors: 1, Error: "timed out", Waits: []int64{2.5e6, 3e6, 4e6, 11e6}},
		}},
	}
	if diff := cmp.Diff(want, l.operations(stored, "")); diff != "" {
		t.Error(diff)
	}
}

func TestWhatWasNotFollowedToItsEndIsUnjudged(t *testing.T) {
	l := newLedger()
	l.add("p", history.UserClientOp{Acks: "all"})
	l.add("c", history.UserClientOp{})
	l.add("idle", history.UserClientOp{})
	for _, line := range []string{"acked p 1 1", "acked p 2 1", "got c p 1", "error idle no such protocol"} {
		l.take(int64(time.Minute), strings.Fields(line))
	}
	var got []string
	for _, op := range l.operations(map[recordID]int{{"p", 1}: 1, {"p", 2}: 1}, "") {
		got = append(got, op.Unjudged)
	}
	want := []string{
		"it has not got 1 of the topic's records; its last error: none",
		"it has never worked; its last error: no such protocol",
		"its last sends have had no outcome; its last error: none",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
	l.take(0, []string{"done", "p"})
	if op := l.operations(nil, "unread")[2]; op.Unjudged != "unread" || op.Seconds[0].Lost != 0 {
		t.Errorf("without the topic: %+v", op)
	}
}

func TestAClientNeedsOnlyOneLibrary(t *testing.T) {
	l := newLedger()
	l.add("java", history.UserClientOp{Client: "a", Acks: "all"})
	l.add("librdkafka", history.UserClientOp{Client: "a", Acks: "all"})
	l.take(0, strings.Fields("refused java too low"))
	if op := l.operations(nil, "")[1]; op.Refused != "too low" || op.Unjudged != "" {
		t.Errorf("with one library: %+v", op)
	}
	l.take(0, strings.Fields("refused librdkafka too high"))
	if op := l.operations(nil, "")[1]; !strings.Contains(op.Unjudged, "too high") {
		t.Errorf("with none: %+v", op)
	}
}

func TestWhichProducersAreIdempotent(t *testing.T) {
	for property, want := range map[string]bool{
		"max.in.flight.requests.per.connection=5": true, "max.in.flight.requests.per.connection=6": false, "acks=1": false, "acks=-1": true,
	} {
		key, value, _ := strings.Cut(property, "=")
		c := Client{Properties: map[string]string{key: value}}
		if c.isIdempotent(clientlib.Java) != want || c.isIdempotent(clientlib.Librdkafka) {
			t.Errorf("%s: want %t only for Java", property, want)
		}
	}
}
