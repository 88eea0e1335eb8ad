package probe

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
)

// Clients put all that they have for a broker into one request. This file finds the handler that
// was tried with only one item.

const severalTopics = "several topics in one request"

func (p *prober) checkSeveralTopics() {
	if p.autoOnly || p.frugal || !p.works("create-topic") {
		return
	}
	creates := check{area: Create, name: severalTopics, key: kmsg.CreateTopics, kafka: "no error; Metadata then lists each of them"}
	p.once(creates, func(t *trial) error { return t.createTogether(t.newTopicName(), t.newTopicName()) })
	if !p.works("fetch") {
		return
	}
	writes := check{area: Write, name: severalTopics, key: kmsg.Produce, kafka: "no error; each topic then has its own records"}
	p.once(writes, (*trial).writeToTwoTopics)
}

func (t *trial) createTogether(names ...string) error {
	req := request.CreateTopics(t.millis())
	for _, name := range names {
		req.Topics = append(req.Topics, request.NewTopic(name, partitions, t.replication, t.topicConfigs(nil)...))
	}
	_, err := ask[*kmsg.CreateTopicsResponse](t, toController, req)
	metItsOwnTopics := t.retried && has(err, kerr.TopicAlreadyExists)
	if err != nil && !metItsOwnTopics {
		return err
	}
	for _, name := range names {
		if _, err := t.await(name); err != nil {
			return err
		}
	}
	return nil
}

func (t *trial) writeToTwoTopics() error {
	t.useNames()
	topics, err := t.twoTopicsOfOneLeader()
	if err != nil {
		return needed("creating the topics", err)
	}
	req := request.EmptyProduce()
	req.TimeoutMillis = t.millis()
	writes := []*write{t.newWrite(anonymous), t.newWrite(anonymous)}
	for i, tp := range topics {
		request.AddToProduce(req, tp.first(), writes[i].batch())
	}
	resp, err := ask[*kmsg.ProduceResponse](t, topics[0].toLeader, req)
	if has(err, kerr.NotLeaderForPartition) {
		return untested("one of the topics has got another leader")
	}
	if err != nil {
		return err
	}
	for i, tp := range topics {
		at := slices.IndexFunc(resp.Topics, func(r kmsg.ProduceResponseTopic) bool { return r.Topic == tp.name })
		if at < 0 || len(resp.Topics[at].Partitions) != 1 {
			return wrong(otherPartition).about("Partitions")
		}
		writes[i].offset = resp.Topics[at].Partitions[0].BaseOffset
		records, err := t.readTo(tp, writes[i].offset, writes[i].end(), uncommitted)
		if err == nil {
			err = t.holds(records, writes[i], 0)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// twoTopicsOfOneLeader creates topics until the first partitions of two have the same leader.
func (t *trial) twoTopicsOfOneLeader() ([]*topic, error) {
	const mostTopics = 6 // enough for five brokers; larger clusters need luck
	byLeader := map[string]*topic{}
	for range mostTopics {
		tp, err := t.newTopic()
		if err != nil {
			return nil, err
		}
		if other := byLeader[tp.leader]; other != nil {
			return []*topic{other, tp}, nil
		}
		byLeader[tp.leader] = tp
	}
	return nil, unoffered("no two of %d new topics have the same leader", mostTopics)
}
