package probe

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/clientharm"
	"soak/internal/kafka/request"
	"soak/protocol/internal/gotest"
	"soak/protocol/internal/show"
)

// These checks ask for what does not exist, or no longer does. Clients with stale metadata do that.

// works reports whether the check with this name has worked in some version.
func (p *prober) works(name string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.ContainsFunc(p.report.Results, func(r Result) bool { return r.Name == name && r.Outcome == Works })
}

// useNames keeps a trial to the versions that name a topic, as an id would hide its namesake.
func (t *trial) useNames() {
	for _, key := range []kmsg.Key{kmsg.Produce, kmsg.Fetch} {
		t.within[key] = span{t.within[key].min, lastByName[key]}
	}
}

func (p *prober) checkRecreation() {
	if !p.works("fetch") || !p.works("delete-topic") {
		return
	}
	c := check{area: Delete, name: "a new topic of the same name", key: kmsg.DeleteTopics, kafka: "it has none of the deleted records"}
	p.once(c, func(t *trial) error {
		t.useNames()
		old := t.newWrite(anonymous)
		tp, err := t.recreateAfter(old)
		if err != nil {
			return needed("creating the topic again", err)
		}
		if err := t.lacksDeleted(tp, old); err != nil {
			return err
		}
		// A server may look at the old log only when the new topic gets its first record.
		if err := t.produce(tp, t.newWrite(anonymous), allReplicas); err != nil {
			return needed("writing to the new topic", err)
		}
		return t.lacksDeleted(tp, old)
	})
}

// recreateAfter writes to a new topic, deletes it, and returns another one of its name.
func (t *trial) recreateAfter(w *write) (*topic, error) {
	tp, err := t.newTopic()
	if err != nil {
		return nil, err
	}
	if err := t.produce(tp, w, allReplicas); err != nil {
		return nil, err
	}
	if err := t.deleteAndAwait(tp.name); err != nil {
		return nil, err
	}
	name := tp.name
	t.made.topics.add(name)
	err = t.poll(func() (err error) {
		tp, err = t.newTopicNamed(name, nil)
		if has(err, kerr.TopicAlreadyExists) { // with ZooKeeper, the name is taken until the logs are gone
			found(err).passing = true
		}
		return err
	})
	return tp, err
}

// lacksDeleted is nil once a topic does not begin with a write to its deleted namesake. A leader
// may serve the old log until it learns of the deletion.
func (t *trial) lacksDeleted(tp *topic, old *write) error {
	const why = "it gives the records of the deleted topic"
	err := t.poll(func() error {
		got, err := t.fetchOnce(tp, old.offset, uncommitted)
		if err != nil && !has(err, kerr.OffsetOutOfRange) {
			return needed("reading the new topic", err)
		}
		if len(got.records) == 0 || string(got.records[0].Value) != old.value(0) {
			return nil
		}
		return passing(why).inField(kmsg.Fetch, "Records", clientharm.Extra).
			blames(kmsg.DeleteTopics, "Records", show.RecordsReturn).
			whereKafka(gotest.Expect{That: gotest.Count, Path: consumed(), Value: len(got.records), Not: true})
	})
	if f := found(err); f.field != nil { // the wait has already grown with the server's slowness
		f.outcome, f.why = Wrong, why
	}
	return err
}

// staleMetadata are the errors after which a client asks for new metadata.
var staleMetadata = []*kerr.Error{kerr.UnknownTopicOrPartition, kerr.NotLeaderForPartition, kerr.LeaderNotAvailable}

// checkMissingPartition comes last, and ends at the first request without a response: a server may
// go on working at that for ever.
func (p *prober) checkMissingPartition(main *topic) {
	const beyond, maxBytes = 5, 1024
	if main == nil || p.short {
		return
	}
	missing := history.TopicPartition{Topic: main.name, Partition: int32(main.partitions) + beyond}
	fetch := request.Fetch(maxBytes)
	request.AddToFetch(fetch, missing, 0, maxBytes)
	for _, x := range []struct {
		area     Area
		after    string
		requests []kmsg.Request
	}{
		{Offsets, "list-offsets", []kmsg.Request{request.ListOffsets(earliest, missing), request.ListOffsets(latest, missing)}},
		{Read, "fetch", []kmsg.Request{fetch}},
		{Write, "acks-all", []kmsg.Request{request.Produce(missing, p.newWrite(anonymous).batch())}},
	} {
		key := kmsg.Key(x.requests[0].Key())
		c := check{area: x.area, name: missingPartition, key: key, aside: true, kafka: "UNKNOWN_TOPIC_OR_PARTITION"}
		if !p.works(x.after) || !p.needs(c) {
			continue
		}
		f := p.attempt(c, anyVersion, func(t *trial) error { return t.refusesAll(main, x.requests) })
		if f.silent {
			return
		}
	}
}

const missingPartition = "a missing partition"

func (t *trial) refusesAll(tp *topic, requests []kmsg.Request) error {
	t.useNames()
	for _, req := range requests {
		_, err := ask[kmsg.Response](t, tp.toLeader, req, staleMetadata...)
		if err := refusedWith(err, "it gives no error", staleMetadata...); err != nil {
			return err
		}
	}
	return nil
}
