package probe

import (
	"slices"
	"strconv"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/concurrent"
	"soak/internal/kafka/clientharm"
	"soak/internal/kafka/request"
	"soak/internal/kafka/survey"
	"soak/internal/text/english"
	"soak/protocol/internal/show"
)

// partitions are more than an auto-created topic has.
const partitions = 2

// topic is one that the probe has made, with the partition that gets its records.
type topic struct {
	name       string
	id         [16]byte
	partition  int32
	partitions int
	replicas   int
	epoch      int32 // of the leader of partition 0, before the first write
	created    kmsg.CreateTopicsResponseTopic

	mu     sync.Mutex
	leader string
}

// first names the partition that gets the records.
func (tp *topic) first() history.TopicPartition {
	return history.TopicPartition{Topic: tp.name, Partition: tp.partition}
}

// toLeader is a route.
func (tp *topic) toLeader(t *trial, again bool) (string, error) {
	if again {
		if _, err := t.find(tp); err != nil {
			return "", err
		}
	}
	tp.mu.Lock()
	defer tp.mu.Unlock()
	return tp.leader, nil
}

// find looks for a topic's leader.
func (t *trial) find(tp *topic) (*kmsg.MetadataResponseTopic, error) {
	described, err := t.lookUp(tp.name)
	if err != nil {
		return nil, err
	}
	if described == nil {
		return nil, passing("Metadata does not know the new topic").inField(kmsg.Metadata, "Topics", clientharm.Missing).
			whereKafka(equals(inTopic(tp.name, "ErrorCode"), 0))
	}
	if err := t.led(described); err != nil {
		return nil, err
	}
	partition := tp.partitionIn(described)
	if partition == nil {
		return nil, wrong("the topic has no partition %d", tp.partition).inField(kmsg.Metadata, "Leader", clientharm.Unset)
	}
	leader := t.address(partition.Leader)
	tp.mu.Lock()
	defer tp.mu.Unlock()
	tp.leader = leader
	return described, nil
}

// partitionIn finds the partition that gets the records. It is nil if the description lacks it.
func (tp *topic) partitionIn(described *kmsg.MetadataResponseTopic) *kmsg.MetadataResponseTopicPartition {
	for i, p := range described.Partitions {
		if p.Partition == tp.partition {
			return &described.Partitions[i]
		}
	}
	return nil
}

// await waits until a new topic can be used.
func (t *trial) await(name string) (*topic, error) {
	tp := &topic{name: name}
	return tp, t.poll(func() error {
		described, err := t.find(tp)
		if err == nil {
			tp.id, tp.partitions, tp.replicas = described.TopicID, len(described.Partitions), len(described.Partitions[0].Replicas)
			tp.epoch = tp.partitionIn(described).LeaderEpoch
		}
		return err
	})
}

// topicConfigs adds those that all of the probe's topics need.
func (t *trial) topicConfigs(own map[string]string) []request.TopicConfig {
	var configs []request.TopicConfig
	if t.configs { // the cluster's default may be above the number of replicas
		configs = append(configs, request.Config("min.insync.replicas", t.minISR()))
	}
	return slices.Concat(configs, request.SortedConfigs(t.overrides), request.SortedConfigs(own))
}

// create sends CreateTopics, with the replication that the server has accepted.
func (t *trial) create(name string, own map[string]string) (none kmsg.CreateTopicsResponseTopic, err error) {
	req := request.CreateTopics(t.millis(), request.NewTopic(name, partitions, t.replication, t.topicConfigs(own)...))
	resp, err := ask[*kmsg.CreateTopicsResponse](t, toController, req)
	if err != nil {
		return none, err
	}
	if len(resp.Topics) != 1 || resp.Topics[0].Topic != name {
		return none, wrong("the response is not about the topic of the request").about("Topics")
	}
	return resp.Topics[0], nil
}

func (p *prober) minISR() string { return strconv.Itoa(min(2, int(p.replication))) }

// newTopic makes a topic that is ready for records.
func (t *trial) newTopic() (*topic, error) { return t.newTopicWith(nil) }

func (t *trial) newTopicWith(settings map[string]string) (*topic, error) {
	return t.newTopicNamed(t.newTopicName(), settings)
}

func (t *trial) newTopicNamed(name string, settings map[string]string) (*topic, error) {
	tp, err := t.createAndFind(name, settings)
	if err == nil {
		t.awaitOtherBrokers(name)
	}
	return tp, err
}

// createAndFind returns as soon as one broker names the new topic's leader.
func (t *trial) createAndFind(name string, settings map[string]string) (*topic, error) {
	if t.autoOnly {
		req := request.Metadata(name)
		req.AllowAutoTopicCreation = true
		if _, err := t.metadata(req); err != nil {
			return nil, err
		}
		return t.await(name)
	}
	created, err := t.create(name, settings)
	if err != nil && !(t.retried && has(err, kerr.TopicAlreadyExists)) {
		return nil, err
	}
	tp, err := t.await(name)
	tp.created = created
	return tp, err
}

var creation = check{area: Create, name: "a new topic", key: kmsg.CreateTopics,
	kafka: "no error; Metadata then lists the topic with the partitions of the request"}

func complete(tp *topic) error {
	if tp.partitions != partitions {
		return wrong("the topic has %s instead of %d", english.Plural(tp.partitions, "partition"), partitions).
			inField(kmsg.Metadata, "Partitions", clientharm.Other).
			whereKafka(counts(inTopic(tp.name, "Partitions"), partitions))
	}
	return nil
}

// checkCreation makes the topic for the other checks, with as many replicas as it can get. It
// returns nil if there is no way to get a topic.
func (p *prober) checkCreation(auto string) (main *topic) {
	asked := int16(min(p.Replicas, p.report.Abilities.Brokers))
	p.replication, p.configs, p.overrides = asked, true, p.neededOverrides()
	var refused exchange
	p.first(creation, func(t *trial) error {
		for {
			tp, err := t.newTopic()
			switch {
			case err == nil:
				// A user who may not read the brokers' settings learns the defaults only here.
				if p.survey.SawTopic(tp.created); p.overrides != nil && len(p.neededOverrides()) > len(p.overrides) {
					p.overrides = p.neededOverrides()
					continue
				}
				main = tp
				return complete(tp)
			case has(err, kerr.InvalidReplicationFactor) && p.replication > 1:
				p.replication, refused = p.replication-1, t.last
			case has(err, kerr.InvalidConfig, kerr.PolicyViolation) && len(p.overrides) > 0:
				p.overrides = nil
			case has(err, kerr.InvalidConfig, kerr.PolicyViolation) && p.configs:
				p.configs = false
			default:
				return err
			}
		}
	})
	if main == nil {
		p.overrides = nil
		return p.autoCreated(auto)
	}
	for name, value := range p.overrides {
		p.note("the probe's topics have %s=%s, as the cluster's default is too low for its checks", name, value)
	}
	if !p.configs {
		p.conclude(check{area: Create, name: "min.insync.replicas of a topic", key: kmsg.CreateTopics, kafka: "it takes the config"}, unoffered("it refuses the config"))
	}
	got := min(int(p.replication), max(main.replicas, 1))
	p.report.Abilities.Replicas = got
	r := Result{Area: Create, Check: "a replication factor of " + strconv.Itoa(p.Replicas), API: kmsg.CreateTopics.Name(), Outcome: NotOffered, Kafka: "as many replicas as asked for, up to the number of brokers"}
	switch {
	case got == p.Replicas:
		r.Outcome = Works
	case got < int(p.replication):
		r.Why = "it accepts the replication factor " + strconv.Itoa(int(p.replication)) + ", and Metadata lists " + strconv.Itoa(got)
	case got < int(asked):
		r.Why, r.Request, r.Response = "it refuses a replication factor above "+strconv.Itoa(got), refused.request, refused.response
	default:
		r.Why = "the number of brokers is " + strconv.Itoa(got)
	}
	p.record(r)
	return main
}

// autoCreated is the way to a topic where CreateTopics gives none.
func (p *prober) autoCreated(name string) *topic {
	t := p.begin(check{}, anyVersion)
	// The server may create it after its response. If the context ends, the look-up fails.
	_ = concurrent.Sleep(p.ctx, stagger)
	if described, _ := t.lookUp(name); described == nil {
		return nil
	}
	tp, err := t.await(name)
	if err != nil {
		return nil
	}
	p.autoOnly = true
	p.report.Abilities.Replicas = min(p.Replicas, max(tp.replicas, 1))
	return tp
}

// checkCreationAndDeletion deletes the topics that the versions of CreateTopics have made.
func (p *prober) checkCreationAndDeletion(main *topic) {
	if p.short {
		return
	}
	var spare stock[*topic]
	switch {
	case main == nil:
		p.skip(noTopic, kmsg.CreateTopics.Name(), Delete)
		return
	case p.autoOnly:
	case p.frugal:
		p.note("older versions of CreateTopics were not tried, because their topics could not be deleted")
	default:
		p.each(creation, func(t *trial) error {
			tp, err := t.newTopic()
			if err != nil {
				return err
			}
			spare.add(tp)
			return complete(tp)
		})
	}
	if !p.autoOnly {
		p.once(check{area: Create, name: "a topic that exists", key: kmsg.CreateTopics, kafka: "TOPIC_ALREADY_EXISTS"}, func(t *trial) error {
			_, err := t.create(main.name, nil)
			return refusedWith(err, "it acknowledges the creation again", kerr.TopicAlreadyExists)
		})
	}
	if p.survey.Deletion == survey.DeletionDenied {
		p.skip(string(p.survey.Deletion), "", Delete)
	}
	if p.undeletable {
		return
	}
	p.each(check{area: Delete, name: "a topic", key: kmsg.DeleteTopics, kafka: "no error; Metadata then no longer lists the topic"}, func(t *trial) error {
		tp, err := spare.takeOr(t.newTopic)
		if err != nil {
			return needed("creating a topic", err)
		}
		return t.deleteAndAwait(tp.name)
	})
}

// deleteAndAwait deletes a topic, and waits until Metadata no longer lists it.
func (t *trial) deleteAndAwait(name string) error {
	if err := t.deleteOnce(name); err != nil {
		return err
	}
	return t.awaitUnlisted(name)
}

// deleteOnce accepts that a retry finds the topic deleted by its first attempt.
func (t *trial) deleteOnce(name string) error {
	err := t.delete(name)
	if t.retried && has(err, kerr.UnknownTopicOrPartition) {
		return nil
	}
	return err
}

func (t *trial) awaitUnlisted(name string) error {
	return t.poll(func() error {
		described, err := t.lookUp(name)
		if described != nil {
			t.sent.Request.(*kmsg.MetadataRequest).Topics = request.Metadata(name).Topics // it may have listed all
			return passing("Metadata lists the deleted topic").so(listsMissingTopic()).
				blames(kmsg.DeleteTopics, "Topics", show.TopicStays).whereKafka(answers(kerr.UnknownTopicOrPartition.Code))
		}
		if err == nil {
			t.made.topics.forget(name)
		}
		return err
	})
}

const noTopic = "no topic can be created"

// firstWithDisabled is the version of DeleteTopics from which Kafka says TOPIC_DELETION_DISABLED.
const firstWithDisabled = 3

func (t *trial) delete(name string) error {
	req := request.DeleteTopics(t.millis(), name)
	resp, err := ask[*kmsg.DeleteTopicsResponse](t, toController, req, kerr.UnknownTopicOrPartition)
	switch {
	case has(err, kerr.TopicDeletionDisabled) || has(err, kerr.InvalidRequest) && req.Version < firstWithDisabled:
		return unoffered("deleting topics is switched off by delete.topic.enable")
	case err == nil && (len(resp.Topics) != 1 || resp.Topics[0].Topic == nil || *resp.Topics[0].Topic != name):
		return wrong("the response is not about the topic of the request").about("Topics")
	}
	return err
}

func (p *prober) checkDeletingNothing() {
	c := check{area: Delete, name: "a missing topic", key: kmsg.DeleteTopics, aside: true, kafka: "UNKNOWN_TOPIC_OR_PARTITION"}
	_ = p.attempt(c, anyVersion, func(t *trial) error { // it records the result
		return refusedWith(t.delete(p.missingTopic()), "it acknowledges the deletion", kerr.UnknownTopicOrPartition)
	})
}
