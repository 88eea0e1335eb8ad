package inspect

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// fakeTxn is a transaction that is open in a partition. Broker 3 is its coordinator.
type fakeTxn struct {
	openTxn
	age       time.Duration
	id        string                   // "": no coordinator knows its producer
	included  []history.TopicPartition // by its coordinator
	endsAfter int                      // so many answers to DescribeProducers; 0: never
	missed    int                      // so many listings of its coordinator lack it
}

// transactions answers the requests about them, and returns nil for any other.
func (f *fake) transactions(broker int32, req kmsg.Request, code int16) kmsg.Response {
	switch req := req.(type) {
	case *kmsg.ListOffsetsRequest:
		resp := &kmsg.ListOffsetsResponse{}
		for _, t := range req.Topics {
			answer, code := kmsg.ListOffsetsResponseTopic{Topic: t.Topic}, code
			if e := f.refused[kmsg.Metadata]; e != nil && strings.HasPrefix(t.Topic, "no-such-") {
				code = e.Code // it needs the same permission
			}
			for _, p := range t.Partitions {
				end := int64(1000)
				for _, txn := range f.txns {
					if req.IsolationLevel == 1 && txn.TopicPartition == (history.TopicPartition{Topic: t.Topic, Partition: p.Partition}) {
						end = min(end, txn.start)
					}
				}
				answer.Partitions = append(answer.Partitions, kmsg.ListOffsetsResponseTopicPartition{Partition: p.Partition, Offset: end, ErrorCode: code})
			}
			resp.Topics = append(resp.Topics, answer)
		}
		return resp
	case *kmsg.DescribeProducersRequest:
		resp := &kmsg.DescribeProducersResponse{}
		for _, t := range req.Topics {
			answer := kmsg.DescribeProducersResponseTopic{Topic: t.Topic}
			for _, id := range t.Partitions {
				answer.Partitions = append(answer.Partitions, f.producers(history.TopicPartition{Topic: t.Topic, Partition: id}, code))
			}
			resp.Topics = append(resp.Topics, answer)
		}
		return resp
	case *kmsg.ListTransactionsRequest:
		resp := &kmsg.ListTransactionsResponse{ErrorCode: code}
		for _, txn := range f.txns {
			if broker != 3 || txn.id == "" || !slices.Contains(req.ProducerIDFilters, txn.producer) || f.refused[kmsg.DescribeTransactions] != nil {
				continue
			}
			if txn.missed--; txn.missed < 0 {
				resp.TransactionStates = append(resp.TransactionStates, kmsg.ListTransactionsResponseTransactionState{TransactionalID: txn.id, ProducerID: txn.producer})
			}
		}
		return resp
	case *kmsg.DescribeTransactionsRequest:
		resp := &kmsg.DescribeTransactionsResponse{}
		for _, id := range req.TransactionalIDs {
			s := kmsg.DescribeTransactionsResponseTransactionState{TransactionalID: id, ErrorCode: max(code, kerr.NotCoordinator.Code)}
			if i := slices.IndexFunc(f.txns, func(t *fakeTxn) bool { return t.id == id }); i >= 0 && broker == 3 {
				s.ErrorCode, s.ProducerID = code, f.txns[i].producer
				for _, p := range f.txns[i].included {
					s.Topics = append(s.Topics, kmsg.DescribeTransactionsResponseTransactionStateTopic{Topic: p.Topic, Partitions: []int32{p.Partition}})
				}
			}
			resp.TransactionStates = append(resp.TransactionStates, s)
		}
		return resp
	}
	return nil
}

func (f *fake) producers(at history.TopicPartition, code int16) kmsg.DescribeProducersResponseTopicPartition {
	p := kmsg.DescribeProducersResponseTopicPartition{Partition: at.Partition, ErrorCode: code}
	if code != 0 {
		return p
	}
	type producer = kmsg.DescribeProducersResponseTopicPartitionActiveProducer
	p.ActiveProducers = []producer{{ProducerID: 99, CurrentTxnStartOffset: -1}} // an old one without transactions
	for _, txn := range f.txns {
		if txn.TopicPartition != at {
			continue
		}
		start := txn.start
		if txn.endsAfter > 0 && f.asked[kmsg.DescribeProducers] > txn.endsAfter {
			start += 100 // its producer's next transaction
		}
		p.ActiveProducers = append(p.ActiveProducers, producer{ProducerID: txn.producer, CurrentTxnStartOffset: start, LastTimestamp: time.Now().Add(-txn.age).UnixMilli()})
	}
	return p
}

// Each case begins with a transaction of an hour ago in orders-1, which no coordinator knows.
func TestHangingTransactions(t *testing.T) {
	here, other := history.TopicPartition{Topic: "orders", Partition: 1}, history.TopicPartition{Topic: "orders", Partition: 0}
	const hangs = "kafka-transactions.sh " + Server + " abort --topic=orders --partition 1 --start-offset 40"
	for _, c := range []struct {
		name       string
		change     func(*fake, *fakeTxn)
		found, gap string
	}{
		{"no coordinator knows its producer", func(*fake, *fakeTxn) {}, hangs, ""},
		{"its coordinator has ended it", func(_ *fake, t *fakeTxn) { t.id = "shop" }, hangs, ""},
		{"its producer goes on elsewhere", func(_ *fake, t *fakeTxn) {
			t.id, t.included = "shop", []history.TopicPartition{other, {Topic: "payments", Partition: 1}}
		}, hangs, ""},
		{"another producer's is known there", func(f *fake, _ *fakeTxn) {
			f.txns = append(f.txns, &fakeTxn{openTxn: openTxn{here, 8, 50}, age: time.Hour, id: "long", included: []history.TopicPartition{here}})
		}, hangs, ""},
		{"long, and known", func(_ *fake, t *fakeTxn) { t.id, t.included = "shop", []history.TopicPartition{here} }, "", ""},
		{"young", func(_ *fake, t *fakeTxn) { t.age = 5 * time.Minute }, "", ""},
		{"older than these brokers allow", func(f *fake, t *fakeTxn) { t.age = 5 * time.Minute; f.setAll(longestTxn, "60000") }, hangs, ""},
		{"younger than one broker allows", func(f *fake, _ *fakeTxn) { f.setAll(longestTxn, "60000"); f.defaults[2][longestTxn] = "86400000" }, "", ""},
		{"it ends during the questions", func(_ *fake, t *fakeTxn) { t.id, t.endsAfter = "shop", 1 }, "", ""},
		{"its coordinator moves", func(_ *fake, t *fakeTxn) { t.id, t.included, t.missed = "shop", []history.TopicPartition{here}, 1 }, "", ""},
		{"offsets cannot be listed", func(f *fake, _ *fakeTxn) { f.refused[kmsg.ListOffsets] = kerr.OffsetNotAvailable }, hangs, ""},

		{"no Read", func(f *fake, _ *fakeTxn) { f.refused[kmsg.DescribeProducers] = kerr.TopicAuthorizationFailed }, "", readOpen},
		{"no Read, and nothing is open", func(f *fake, _ *fakeTxn) {
			f.txns, f.refused[kmsg.DescribeProducers] = nil, kerr.TopicAuthorizationFailed
		}, "", ""},
		{"its id is hidden", func(f *fake, t *fakeTxn) {
			t.id, t.included, f.refused[kmsg.DescribeTransactions] = "shop", []history.TopicPartition{here}, kerr.TransactionalIDAuthorizationFailed
		}, "", "(1 old open one, first in orders-1) permission is missing " + seeTransactions},
		{"a coordinator loads", func(f *fake, _ *fakeTxn) { f.refused[kmsg.ListTransactions] = kerr.CoordinatorLoadInProgress }, "", "COORDINATOR_LOAD_IN_PROGRESS"},
		{"a coordinator is silent", func(f *fake, _ *fakeTxn) { f.open = map[kmsg.Key]bool{kmsg.ListTransactions: true} }, "", "no answer in time"},
		{"a coordinator is unavailable", func(f *fake, _ *fakeTxn) { f.topic(transTopic, "4,5,6 ") }, "", "__transaction_state-0 is unavailable"},
		{"coordinators are hidden", func(f *fake, _ *fakeTxn) { f.refused[kmsg.Metadata] = kerr.TopicAuthorizationFailed }, "", "has a leader"},
		{"no DescribeProducers", func(f *fake, _ *fakeTxn) { f.unknown[kmsg.DescribeProducers] = true }, "", "does not know DescribeProducers"},
		{"no ListTransactions", func(f *fake, _ *fakeTxn) { f.unknown[kmsg.ListTransactions] = true }, "", "does not know ListTransactions"},
	} {
		f, txn := healthy(), &fakeTxn{openTxn: openTxn{here, 7, 40}, age: time.Hour}
		f.txns = []*fakeTxn{txn}
		c.change(f, txn)
		r := f.look(t)
		var found, gap string
		for _, finding := range r.Findings {
			if finding.Kind == "hanging-transactions" {
				found = strings.Join(finding.Commands, "\n")
			}
		}
		for _, g := range r.Gaps {
			if strings.HasPrefix(g.What, hangingGap) {
				gap += g.What + " " + g.Why + " " + g.Needs
			}
		}
		if found != c.found || !strings.Contains(gap, c.gap) || (gap == "") != (c.gap == "") {
			t.Errorf("%s: found %q, gap %q; want %q and %q", c.name, found, gap, c.found, c.gap)
		}
	}
}

func TestHangingTransactionsGetFewAndSafeCommands(t *testing.T) {
	c := &cluster{hanging: opened{{TopicPartition: history.TopicPartition{Topic: "a; reboot", Partition: 0}}: {}}}
	for i := range 30 {
		c.hanging[openTxn{TopicPartition: history.TopicPartition{Topic: fmt.Sprint("t", i), Partition: 0}}] = time.Time{}
	}
	f := hangingTransactions(c)
	if len(f.Partitions) != 31 || len(f.Commands) != mostHanging-1 || strings.Contains(fmt.Sprint(f.Commands), "reboot") {
		t.Errorf("%d partitions, commands %q", len(f.Partitions), f.Commands)
	}
}
