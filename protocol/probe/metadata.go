package probe

import (
	"cmp"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/clientharm"
	"soak/internal/kafka/request"
	"soak/internal/kafka/roster"
	"soak/protocol/internal/gotest"
)

// firstWithAutoFlag is the version of Metadata from which a client can forbid auto-creation.
const firstWithAutoFlag = 4

func hostPort(host string, port int32) string { return net.JoinHostPort(host, strconv.Itoa(int(port))) }

// metadata always asks the same broker, so that what one response shows, the next shows too.
func (t *trial) metadata(req *kmsg.MetadataRequest) (*kmsg.MetadataResponse, error) {
	got, err := t.send(t.seed, req)
	if err != nil {
		return nil, err
	}
	resp := got.(*kmsg.MetadataResponse)
	if err := refusal(resp.ErrorCode); err != nil {
		return nil, err
	}
	if len(resp.Brokers) == 0 {
		return nil, passing("it lists no broker").inField(kmsg.Metadata, "Brokers", clientharm.Missing).
			whereKafka(gotest.Expect{That: gotest.Count, Path: gotest.Path{"Brokers"}, Value: 0, Not: true})
	}
	brokers := map[int32]string{}
	for _, b := range resp.Brokers {
		if _, twice := brokers[b.NodeID]; twice {
			return nil, wrong("it lists broker %d twice", b.NodeID).about("Brokers")
		}
		if b.Host == "" || b.Port < 1 || b.Port > 65535 {
			return nil, wrong("broker %d has no valid address", b.NodeID).inField(kmsg.Metadata, "Host", clientharm.Other)
		}
		brokers[b.NodeID] = hostPort(b.Host, b.Port)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.brokers == nil || req.Version > 0 {
		t.brokers, t.controller = brokers, resp.ControllerID
	}
	t.clusterID = cmp.Or(resp.ClusterID, t.clusterID)
	return resp, nil
}

func (p *prober) address(broker int32) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.brokers[broker]
}

func toController(t *trial, again bool) (string, error) {
	if again {
		if _, err := t.metadata(request.Metadata()); err != nil {
			return "", err
		}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if addr := t.brokers[t.controller]; addr != "" {
		return addr, nil
	}
	return t.seed, nil
}

func (p *prober) checkBrokers() Ability {
	c := check{area: Metadata, name: "the list of brokers", key: kmsg.Metadata, kafka: "each live broker, with its id and address"}
	starting := []string{p.seed}
	if p.Brokers > 0 { // of a running server, the others may be down for good
		starting = p.Bootstrap
	}
	var waits []func()
	for _, addr := range starting {
		waits = append(waits, func() { p.awaitServing(c, addr, request.Metadata(), p.versions(kmsg.Metadata, 0)) })
	}
	together(waits...)
	a := p.first(c, func(t *trial) error {
		return t.poll(func() error {
			_, err := t.metadata(request.Metadata())
			return err
		})
	})
	if a.Outcome != Works {
		return a
	}
	if c.name, c.aside = "all nodes in the list", true; p.Brokers > 0 {
		p.attempt(c, anyVersion, func(t *trial) error {
			return t.poll(t.allNodesListed)
		})
	}
	p.report.Abilities.Brokers = len(p.brokerIDs())
	p.checkEachBroker()
	return a
}

// nodes has the addresses that each node may advertise. Only their driver knows all of them.
func (p *prober) nodes() (all []roster.Node) {
	if started, knows := p.Nodes.(interface{ Roster() []roster.Node }); knows {
		return started.Roster()
	}
	for i, addr := range p.Bootstrap {
		all = append(all, roster.Node{Number: int32(i + 1), Addrs: []string{addr}})
	}
	return all
}

// allNodesListed demands what the start of a run does: each node lists all.
func (t *trial) allNodesListed() error {
	if _, err := t.metadata(request.Metadata()); err != nil {
		return err
	}
	nodes := t.nodes()
	for i, addr := range t.Bootstrap {
		got, err := t.send(addr, request.Metadata())
		if err != nil {
			found(err).passing = found(err).unsent // it may not listen yet
			return err
		}
		listed := roster.Listing{}
		for _, b := range got.(*kmsg.MetadataResponse).Brokers {
			listed[b.NodeID] = hostPort(b.Host, b.Port)
		}
		if n := min(len(listed), len(t.brokerIDs())); n < t.Brokers {
			return passing("it lists %d of the %d nodes", n, t.Brokers).about("Brokers").
				whereKafka(gotest.Expect{That: gotest.Count, Path: gotest.Path{"Brokers"}, Value: n, Not: true})
		}
		if len(t.Bootstrap) == 1 { // a single node, or a gateway
			return nil
		}
		if unknown := listed.Lacks(nodes[i], nodes); unknown != nil {
			return passing("n%d lists no broker at the address of %s; the ids are %v", i+1, strings.Join(unknown, " and "), t.brokerIDs()).
				about("Brokers")
		}
	}
	return nil
}

// inTopic is the path to a field of a topic in a response to Metadata.
func inTopic(name, field string) gotest.Path {
	return gotest.Path{"Topics", gotest.Key{Field: "Topic", Value: name}, field}
}

// lookUpRequest asks for a topic without creating it.
func (t *trial) lookUpRequest(name string) *kmsg.MetadataRequest {
	req := request.Metadata(name)
	if v, _ := t.choose(kmsg.Metadata); t.listAll || v < firstWithAutoFlag {
		req.Topics = nil
	}
	return req
}

// lookUp describes a topic; nil if there is none.
func (t *trial) lookUp(name string) (*kmsg.MetadataResponseTopic, error) {
	resp, err := t.metadata(t.lookUpRequest(name))
	if err != nil {
		return nil, err
	}
	described := request.TopicMetadata(resp, name)
	if described == nil || described.ErrorCode == kerr.UnknownTopicOrPartition.Code {
		return nil, nil
	}
	return described, refusal(described.ErrorCode)
}

var (
	stillMissing = check{area: Metadata, name: `a missing topic, with "do not auto-create"`, key: kmsg.Metadata, from: firstWithAutoFlag, aside: true,
		kafka: "UNKNOWN_TOPIC_OR_PARTITION, and it creates nothing"}
	autoCreation = check{area: Create, name: "auto-creation", key: kmsg.Metadata, aside: true, kafka: "the topic exists soon after, if auto.create.topics.enable is on"}
)

// askForMissing asks for topics that do not exist: in each version without auto-creation, and once
// with it. A server may create them after its response, so later checks look for them.
func (p *prober) askForMissing() (missing map[int16]string, auto string) {
	missing = map[int16]string{}
	var jobs []func()
	poke := func(c check, version int16, name string) {
		jobs = append(jobs, func() {
			req := request.Metadata(name)
			req.AllowAutoTopicCreation = c == autoCreation
			_, _ = p.begin(c, version).metadata(req) // the later check meets the same failure
		})
	}
	best, _ := p.begin(check{}, anyVersion).choose(kmsg.Metadata)
	for _, v := range p.versions(kmsg.Metadata, firstWithAutoFlag) {
		if v == best || !p.short && !p.frugal {
			missing[v] = p.newTopicName()
			poke(stillMissing, v, missing[v])
		}
	}
	auto = p.newTopicName()
	poke(autoCreation, anyVersion, auto)
	together(jobs...)
	return missing, auto
}

func (p *prober) checkStillMissing(missing map[int16]string) {
	c := stillMissing
	if len(missing) == 0 {
		p.conclude(c, unoffered("that needs version %d of Metadata", firstWithAutoFlag))
		return
	}
	const created = `it ignores "do not auto-create": asking for the topic has created it`
	var jobs []func()
	for v, name := range missing {
		jobs = append(jobs, func() {
			p.attempt(c, v, func(t *trial) error {
				err := t.poll(func() error {
					resp, err := t.metadata(request.Metadata(name))
					if err != nil {
						return err
					}
					switch described := request.TopicMetadata(resp, name); {
					case described == nil:
						return wrong("the response leaves the topic out").inField(kmsg.Metadata, "Topics", clientharm.Placeholder)
					case described.ErrorCode == kerr.UnknownTopicOrPartition.Code:
						p.made.topics.forget(name)
						return nil
					case described.ErrorCode == 0 && len(described.Partitions) == 0:
						return wrong("it gives no error for a topic that does not exist").so(listsMissingTopic())
					case described.ErrorCode == 0:
						return wrong(created).so(listsMissingTopic())
					default:
						return refusal(described.ErrorCode)
					}
				})
				return insteadOf(err, kerr.UnknownTopicOrPartition)
			})
		})
	}
	together(jobs...)
	p.listAll = slices.ContainsFunc(p.resultsOf(c), func(r Result) bool { return r.Outcome == Wrong })
	p.report.Abilities.AlwaysCreates = slices.ContainsFunc(p.resultsOf(c), func(r Result) bool { return r.Why == created })
}

func (p *prober) checkAutoCreated(name string) {
	f := p.attempt(autoCreation, anyVersion, func(t *trial) error {
		return t.poll(func() error {
			described, err := t.lookUp(name)
			if err == nil && described == nil {
				return unoffered("asking for a missing topic does not create it")
			}
			return err
		})
	})
	p.report.Abilities.AutoCreation = Ability{f.outcome, f.why}
}

func (p *prober) checkDescription(main *topic) {
	c := check{area: Metadata, name: "a topic's partitions and leaders", key: kmsg.Metadata,
		kafka: "each partition once, with a leader that is a listed broker, a replica, and in sync"}
	p.each(c, func(t *trial) error {
		return t.poll(func() error {
			resp, err := t.metadata(request.Metadata(main.name))
			if err != nil {
				return err
			}
			described := request.TopicMetadata(resp, main.name)
			if described == nil {
				return wrong("the response leaves the topic out").inField(kmsg.Metadata, "Topics", clientharm.Missing).
					whereKafka(equals(inTopic(main.name, "ErrorCode"), 0))
			}
			if err := t.led(described); err != nil {
				return err
			}
			return consistent(described, main.partitions)
		})
	})
}

// led is nil if each partition has a leader that clients can find.
func (p *prober) led(described *kmsg.MetadataResponseTopic) error {
	if err := refusal(described.ErrorCode); err != nil {
		return err
	}
	if len(described.Partitions) == 0 {
		return passing("the topic has no partition").inField(kmsg.Metadata, "Leader", clientharm.Unset)
	}
	for _, part := range described.Partitions {
		if part.ErrorCode != 0 && part.ErrorCode != kerr.ReplicaNotAvailable.Code { // which is about a follower
			return refusal(part.ErrorCode)
		}
		if p.address(part.Leader) == "" {
			return passing("a partition's leader is not among the brokers").inField(kmsg.Metadata, "Leader", clientharm.Unset)
		}
	}
	return nil
}

func consistent(described *kmsg.MetadataResponseTopic, partitions int) error {
	if len(described.Partitions) != partitions {
		return wrong("it lists %d of the %d partitions", len(described.Partitions), partitions).
			inField(kmsg.Metadata, "Partitions", clientharm.Other).
			whereKafka(counts(inTopic(*described.Topic, "Partitions"), partitions))
	}
	seen := map[int32]bool{}
	for _, part := range described.Partitions {
		field := func(name string) gotest.Path {
			return append(inTopic(*described.Topic, "Partitions"), gotest.Key{Field: "Partition", Value: part.Partition}, name)
		}
		switch {
		case seen[part.Partition] || part.Partition < 0 || int(part.Partition) >= partitions:
			return wrong("the partitions are not numbered from 0 on").inField(kmsg.Metadata, "Partitions", clientharm.Other)
		case !slices.Contains(part.Replicas, part.Leader):
			return wrong("a partition's leader is not among its replicas").inField(kmsg.Metadata, "Replicas", clientharm.Other).
				whereKafka(isNot(field("Replicas"), part.Replicas))
		case !slices.Contains(part.ISR, part.Leader):
			return wrong("a partition's leader is not in its ISR").inField(kmsg.Metadata, "ISR", clientharm.Missing).
				whereKafka(isNot(field("ISR"), part.ISR))
		case slices.ContainsFunc(part.ISR, func(id int32) bool { return !slices.Contains(part.Replicas, id) }):
			return wrong("a partition's ISR has a broker that is not a replica").inField(kmsg.Metadata, "ISR", clientharm.Extra)
		}
		seen[part.Partition] = true
	}
	return nil
}
