package probe

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Applications that start together create their topics together. This file finds the server that
// reads its list of topics, changes it and writes it back, without a lock.

const concurrentTopics = "topics of several clients at once"

// Each client sends several requests in a row, so that some begin while others are half done.
const concurrentClients, topicsPerClient = 4, 4

// checkConcurrentTopics spares a running cluster, which may have little room for more partitions.
func (p *prober) checkConcurrentTopics() {
	if !p.Disposable || p.autoOnly || !p.works("create-topic") {
		return
	}
	c := check{area: Create, name: concurrentTopics, key: kmsg.CreateTopics, kafka: "each acknowledged creation and deletion lasts"}
	p.once(c, func(t *trial) error {
		names := t.topicNamesForClients()
		err := t.changeConcurrently(kmsg.CreateTopics, names, (*trial).createOnce, (*trial).awaitListed)
		if err == nil && p.works("delete-topic") {
			err = t.changeConcurrently(kmsg.DeleteTopics, names, (*trial).deleteOnce, (*trial).awaitUnlisted)
		}
		found(err).noGoTest = true // it would send one request at a time
		return err
	})
}

// topicNamesForClients has new names for each of the concurrent clients.
func (t *trial) topicNamesForClients() []string {
	names := make([]string, concurrentClients*topicsPerClient)
	for i := range names {
		names[i] = t.newTopicName()
	}
	return names
}

// concurrently divides topics among several clients. If one fails, the trial shows its exchange.
func (t *trial) concurrently(names []string, use func(*trial, string) error) error {
	type attempt struct {
		client *trial
		err    error
	}
	var refusals stock[attempt]
	var jobs []func()
	for own := range slices.Chunk(names, topicsPerClient) {
		client := t.begin(t.check, t.version)
		client.conns = t.conns
		jobs = append(jobs, func() {
			for _, name := range own {
				if err := use(client, name); err != nil {
					refusals.add(attempt{client, err})
					return
				}
			}
		})
	}
	together(jobs...)
	all := refusals.all()
	if len(all) == 0 {
		return nil
	}
	isWrong := func(a attempt) bool { return found(a.err).outcome == Wrong }
	refused := all[max(slices.IndexFunc(all, isWrong), 0)] // no other end may hide a wrong one
	t.adoptExchanges(refused.client)
	return refused.err
}

// adoptExchanges has the trial's result show the requests of one of its clients.
func (t *trial) adoptExchanges(client *trial) {
	t.last, t.tested = client.last, client.tested
	t.sent, t.addr = client.sent, client.addr
}

// changeConcurrently has several clients change the topics, and then awaits each change's effect.
func (t *trial) changeConcurrently(key kmsg.Key, names []string, change, await func(*trial, string) error) error {
	if err := t.concurrently(names, change); err != nil {
		return err
	}
	for _, name := range names {
		err := await(t, name)
		if f := found(err); f.lasted {
			return f.blames(key, "Topic", key.Name()+" is acknowledged and has no effect, if several clients send it at once")
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// createOnce accepts that a retry meets the topic of its first attempt.
func (t *trial) createOnce(name string) error {
	_, err := t.create(name, nil)
	if t.retried && has(err, kerr.TopicAlreadyExists) {
		return nil
	}
	return err
}

func (t *trial) awaitListed(name string) error {
	_, err := t.await(name)
	return err
}
