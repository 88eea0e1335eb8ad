package witness

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/core"
	"soak/broker/meta"
	header "soak/broker/partlog/batch"
	"soak/history"
)

// The steps of a partition's leader.

// stored is the batch of the log that h repeats, nil if there is none among the last.
func (p *producer) stored(h header.Header) *batch {
	i := slices.IndexFunc(p.last, func(b batch) bool { return b.sequence == h.BaseSequence && b.records == h.Records })
	if i < 0 || p.epoch != h.ProducerEpoch {
		return nil
	}
	return &p.last[i]
}

// retries tells of the batches of a request that the log has already.
func (n *Node) retries(c *core.Node, req *kmsg.ProduceRequest) {
	for _, t := range req.Topics {
		for _, q := range t.Partitions {
			h, err := header.ParseHeader(q.Records)
			if err != nil || !h.Idempotent() {
				continue
			}
			if r, _ := n.led(c, t.Topic, t.TopicID, q.Partition); r != nil && r.byID[h.ProducerID] != nil {
				if first := r.byID[h.ProducerID].stored(h); first != nil {
					n.step("retry", "gets %s again, which it has at offset %d of %s", batchWords(h), first.offset, r.of.place()).
						in(r.of.place()).at(first.offset, first.offset+int64(h.Records)-1).by(h.ProducerID).tell()
				}
			}
		}
	}
}

func (n *Node) deletes(p history.TopicPartition, start int64) *step {
	return n.step("deletion", "acknowledges DeleteRecords for %s, with the log start %d", p, start).in(p).at(0, start)
}

func (n *Node) answeredDeletion(resp *kmsg.DeleteRecordsResponse) {
	for _, t := range resp.Topics {
		for _, a := range t.Partitions {
			if a.ErrorCode == 0 {
				n.deletes(history.TopicPartition{Topic: t.Topic, Partition: a.Partition}, a.LowWatermark).tell()
			}
		}
	}
}

// servedFetch tells where a follower's log diverges.
func (n *Node) servedFetch(follower int32, resp *kmsg.FetchResponse) {
	for i := range resp.Topics {
		t := &resp.Topics[i]
		for k := range t.Partitions {
			a := &t.Partitions[k]
			if a.ErrorCode != 0 || a.DivergingEpoch.Epoch < 0 {
				continue
			}
			p := n.w.partition(meta.PartitionID{Topic: t.TopicID, Partition: a.Partition})
			if own, theirs := p.copyOn(n.id), p.copyOn(follower); own != nil && theirs != nil {
				n.step("divergence", "answers the fetch of n%d for %s that the logs diverge, as leader epoch %d ends at offset %d. The log of n%d has %s; that of n%d has %s",
					follower, p.place(), a.DivergingEpoch.Epoch, a.DivergingEpoch.EndOffset, follower, theirs.epochWords(), n.id, own.epochWords()).in(p.place()).tell()
			}
		}
	}
}

func batchWords(h header.Header) string {
	if h.Control() {
		return fmt.Sprintf("the %s marker of producer %d", outcomeWords(h.Marker.Commit), h.ProducerID)
	}
	return fmt.Sprintf("the batch of producer %d, epoch %d, sequences %d to %d", h.ProducerID, h.ProducerEpoch, h.BaseSequence, h.BaseSequence+h.LastOffsetDelta)
}

// epochWords lists the last leader epochs of a log.
func (l *log) epochWords() string {
	var parts []string
	for _, e := range l.epochs[max(len(l.epochs)-fewEpochs, 0):] {
		parts = append(parts, fmt.Sprintf("epoch %d from offset %d", e.Epoch, e.Start))
	}
	return fmt.Sprintf("%s, and ends at %d", cmp.Or(strings.Join(parts, ", "), "no record"), l.end)
}
