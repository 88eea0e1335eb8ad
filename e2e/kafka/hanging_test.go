package kafka_test

import (
	encoding "encoding/binary"
	"fmt"
	"hash/crc32"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"soakkafka/cluster"
)

// hangingIsFound needs the topic orders. A long transaction that is open there is no finding.
func hangingIsFound(t *testing.T, c *cluster.Cluster) {
	client, err := c.Client(cluster.Admin, kgo.MaxVersions(kversion.V3_9_0())) // a newer Produce tells the coordinator
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	admin := kadm.NewClient(client)
	inspect := func(user string) string {
		run := soakIn(t, t.TempDir(), "inspect", "--bootstrap", c.Addrs()[0], "--command-config", c.ClientConfig(user, "SCRAM-SHA-512", "JKS"), "--json")
		run.end(t)
		return withoutRules(t, run.out.Bytes())
	}
	if _, err := admin.AlterBrokerConfigs(t.Context(), []kadm.AlterConfig{{Name: "transaction.partition.verification.enable", Value: new("false")}}); err != nil {
		t.Fatal(err)
	}
	producer, start := hang(t, client)

	abort := fmt.Sprintf(" abort --topic=orders --partition 0 --start-offset %d", start)
	if out := inspect("finder"); !strings.Contains(out, abort) || !strings.Contains(out, "1 transaction hangs") {
		t.Errorf("the one hanging transaction is not found, with %q", abort)
	}
	for user, needs := range map[string]string{"inspector": "Read on the topics", "reader": "Describe on all transactional ids"} {
		if out := inspect(user); strings.Contains(out, "hanging-transactions") || !strings.Contains(out, needs) {
			t.Errorf("%s is not told that it needs %s", user, needs)
		}
	}

	// This is what the command sends.
	var orders kadm.TopicsSet
	orders.Add("orders", 0)
	if _, err := admin.WriteTxnMarkers(t.Context(), kadm.TxnMarkers{ProducerID: producer, Topics: orders}); err != nil {
		t.Fatal(err)
	}
	if out := inspect("finder"); strings.Contains(out, "hanging") {
		t.Error("the transaction still hangs after its abort")
	}
}

// hang writes a transactional record of an hour ago to orders-0, and tells no coordinator.
func hang(t *testing.T, client *kgo.Client) (producer, offset int64) {
	t.Helper()
	begin := kmsg.NewPtrInitProducerIDRequest()
	begin.TransactionalID, begin.TransactionTimeoutMillis = new("careless"), 10_000
	id, err := begin.RequestWith(t.Context(), client)
	if err != nil || id.ErrorCode != 0 {
		t.Fatal(id, err)
	}
	record := kmsg.Record{Value: []byte("hangs")}
	record.Length = int32(len(record.AppendTo(nil)) - 1)
	const transactional = 1 << 4
	then := time.Now().Add(-time.Hour).UnixMilli()
	batch := (&kmsg.RecordBatch{
		Magic: 2, Attributes: transactional, FirstTimestamp: then, MaxTimestamp: then,
		ProducerID: id.ProducerID, ProducerEpoch: id.ProducerEpoch, NumRecords: 1, Records: record.AppendTo(nil),
	}).AppendTo(nil)
	encoding.BigEndian.PutUint32(batch[8:], uint32(len(batch)-12))
	encoding.BigEndian.PutUint32(batch[17:], crc32.Checksum(batch[21:], crc32.MakeTable(crc32.Castagnoli)))
	req := kmsg.NewPtrProduceRequest()
	req.TransactionID, req.Acks = begin.TransactionalID, -1
	req.Topics = []kmsg.ProduceRequestTopic{{Topic: "orders", Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batch}}}}
	var resp *kmsg.ProduceResponse
	broker := 0
	if !within(time.Minute, func() bool { // until it is the leader, and has heard of the setting
		broker = broker%3 + 1
		resp, err = req.RequestWith(t.Context(), client.Broker(broker))
		return err == nil && resp.Topics[0].Partitions[0].ErrorCode == 0
	}) {
		t.Fatal(resp, err)
	}
	return id.ProducerID, resp.Topics[0].Partitions[0].BaseOffset
}
