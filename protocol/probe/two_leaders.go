package probe

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/clientharm"
)

// This file checks transactions whose partitions have different leaders. At least one of them is
// not the transaction's coordinator then, and must hear of the outcome from another broker.

const twoLeaders = "a transaction on two leaders"

func (p *prober) checkTransactionOnTwoLeaders(id string) {
	if p.report.Abilities.Brokers < 2 || p.frugal {
		return
	}
	c := check{area: Transactions, name: twoLeaders, key: kmsg.EndTxn, kafka: "read_committed gives only the committed records of each partition"}
	p.once(c, func(t *trial) error {
		both, err := t.partitionsOfTwoLeaders()
		if err != nil {
			return needed("creating a topic", err)
		}
		aborted, err := t.transact(id, both, false)
		if err != nil {
			return err
		}
		kept, err := t.transact(id, both, true)
		if err != nil {
			return err
		}
		for i, tp := range both {
			if err := t.holdsOnlyCommitted(tp, aborted[i], kept[i]); err != nil {
				return err
			}
		}
		return nil
	})
}

// partitionsOfTwoLeaders makes a topic, and returns its first two partitions.
func (t *trial) partitionsOfTwoLeaders() ([]*topic, error) {
	first, err := t.newTopic()
	if err != nil {
		return nil, err
	}
	if first.partitions < 2 {
		return nil, unoffered("a new topic has only one partition")
	}
	second := &topic{name: first.name, id: first.id, partition: 1}
	leader, err := second.toLeader(t, true)
	if err != nil {
		return nil, err
	}
	if leader == first.leader {
		return nil, unoffered("one broker leads both partitions of a new topic")
	}
	return []*topic{first, second}, nil
}

// transact writes to each partition in one transaction, and ends it. No write may show before that.
func (t *trial) transact(id string, partitions []*topic, commit bool) (writes []*write, err error) {
	x, err := t.open(id)
	if err != nil {
		return nil, err
	}
	for _, tp := range partitions {
		w, err := x.write(tp)
		if err != nil {
			return nil, err
		}
		writes = append(writes, w)
	}
	for i, tp := range partitions {
		if err := x.hiddenWhileOpen(tp, writes[i]); err != nil {
			return nil, err
		}
	}
	return writes, x.end(commit)
}

// holdsOnlyCommitted reads from an aborted write to the end of the committed one after it.
func (t *trial) holdsOnlyCommitted(tp *topic, aborted, kept *write) error {
	records, err := t.readTo(tp, aborted.offset, kept.end(), committed)
	isAborted := func(r *kgo.Record) bool { return string(r.Value) == aborted.value(0) }
	if slices.ContainsFunc(records, isAborted) {
		return wrong("read_committed gives the records of an aborted transaction").
			inField(kmsg.Fetch, "Records", clientharm.Extra).at(aborted.offset).
			whereKafka(isNot(consumed(0, "Value"), aborted.value(0)))
	}
	if err != nil {
		return err
	}
	return t.holds(records, kept, 0)
}
