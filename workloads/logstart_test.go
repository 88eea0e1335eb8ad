package workloads

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// logStart answers where a partition's log begins.
func (f *fakeCluster) logStart(req *kmsg.ListOffsetsRequest) kmsg.Response {
	f.mu.Lock()
	defer f.mu.Unlock()
	p := kmsg.NewListOffsetsResponseTopicPartition()
	p.Partition = req.Topics[0].Partitions[0].Partition
	p.Offset = f.logs[p.Partition].start
	resp := kmsg.NewPtrListOffsetsResponse()
	resp.Topics = []kmsg.ListOffsetsResponseTopic{{Topic: req.Topics[0].Topic, Partitions: []kmsg.ListOffsetsResponseTopicPartition{p}}}
	return resp
}

// Kafka's refusal does not say where the log begins. Consumers once asked for offset 0 for ever.
func TestAConsumerThatRetentionOvertookReadsOn(t *testing.T) {
	f := newFakeCluster(t, 1, 1)
	f.change(func() { f.add(0, 9); f.logs[0].start = 6 })
	ops := f.readAlong(t, 1).until(0, "the records that are left", readTo(9))
	if len(ops) != 2 || ops[1].Consume.From != 6 {
		t.Errorf("%d operations, the last of them %+v; want a refusal, and a read from 6", len(ops), ops[len(ops)-1].Consume)
	}
}
