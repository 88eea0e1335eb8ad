package core

import (
	"cmp"
	"encoding/binary"
	"hash/fnv"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/bugs"
	"soak/broker/meta"
	"soak/history"
)

// Bounds of what one topic may ask for.
const (
	maxTopicName         = 249 // Kafka's bound
	maxPartitionsOfTopic = 1000
)

// newTopic is a topic to be created, its form checked.
type newTopic struct {
	name        string
	partitions  int32
	replication int
	assignment  [][]int32 // replicas by partition where the client chose them; nil otherwise
	configs     []meta.Config
}

// toCreate places a topic: the one path by which topics come into being, whoever asked
// (CreateTopics, auto-creation, the start-up initialiser). It runs on the controller, which
// proposes the command at once.
func (n *Node) toCreate(t newTopic) (*meta.CreateTopic, int16) {
	partitions, code := n.place(t)
	if code != errNone {
		return nil, code
	}
	return &meta.CreateTopic{Name: t.name, ID: n.newTopicID(t.name), Partitions: partitions, Configs: t.configs}, errNone
}

// place chooses the replicas of new partitions, in rotation over all nodes, the ISR (those that live), and the first leaders.
func (n *Node) place(t newTopic) ([]meta.NewPartition, int16) {
	nodes := n.cfg.Peers
	if t.replication > len(nodes) {
		return nil, errInvalidReplication
	}
	var placed []meta.NewPartition
	start := int(n.ctl.topicSeq % uint64(len(nodes)))
	if t.assignment == nil {
		n.ctl.topicSeq++
	}
	for p := range int(t.partitions) {
		var replicas []int32
		if t.assignment != nil {
			replicas = t.assignment[p]
		} else {
			for r := range t.replication {
				replicas = append(replicas, nodes[(start+p+r)%len(nodes)])
			}
		}
		isr := n.liveReplicas(replicas)
		if len(isr) == 0 {
			return nil, errInvalidReplication
		}
		first := slices.IndexFunc(replicas, func(r int32) bool { return slices.Contains(isr, r) })
		leader := replicas[first] // in the order of preference
		// A coordinator stays where it begins: its move would fail commits in a test without faults.
		if n.cfg.InitialLeader == InitialLeaderRaft && slices.Contains(isr, n.cfg.ID) && !journalTopic(t.name) {
			leader = n.cfg.ID
		}
		placed = append(placed, meta.NewPartition{Replicas: slices.Clone(replicas), ISR: isr, Leader: leader})
	}
	return placed, errNone
}

// newTopicID makes an id that is never used again: from the seed, this proposer, its boot and the attempt.
func (n *Node) newTopicID(name string) (id meta.TopicID) {
	h := fnv.New128a()
	var b [32]byte
	binary.BigEndian.PutUint64(b[0:], n.cfg.Seed)
	binary.BigEndian.PutUint64(b[8:], uint64(n.cfg.ID))
	binary.BigEndian.PutUint64(b[16:], n.cfg.Boot)
	binary.BigEndian.PutUint64(b[24:], n.attempt+1)
	h.Write(b[:])
	h.Write([]byte(name))
	h.Sum(id[:0])
	id[6] = id[6]&0x0f | 0x40 // the form of a random UUID, which clients print and some check
	id[8] = id[8]&0x3f | 0x80
	return id
}

func (n *Node) defaultReplication() int { return min(defaultReplication, len(n.cfg.Peers)) }

// autoCreate creates topics that a client asked about; done is called when this node's applied state has the outcome, or none
// is to be had in time. Only the raft leader may propose: any other node passes the request on to it.
func (n *Node) autoCreate(names []string, cause, op string, done func()) {
	info := ctlInfo{cause: cause, op: op, via: n.cfg.ID}
	mayPropose := n.AmILeader()
	if n.cfg.Bugs.Has(bugs.AutocreateGateHasLeader) {
		_, known, _ := n.LeaderStatus()
		if known && !mayPropose {
			n.bugHit(bugs.AutocreateGateHasLeader)
		}
		mayPropose = known
	}
	req := kmsg.NewPtrCreateTopicsRequest()
	req.Version = req.MaxVersion()
	for _, name := range names {
		t := kmsg.NewCreateTopicsRequestTopic()
		t.Topic, t.NumPartitions, t.ReplicationFactor = name, n.cfg.Partitions, int16(n.defaultReplication())
		req.Topics = append(req.Topics, t)
	}
	finish := func(r ctlResult) { n.whenAppliedOr(r.index, n.now+int64(forwardTimeout), done, done) }
	if mayPropose && !n.AmILeader() {
		n.carryOut(req, info, n.cfg.ID, finish)
	} else {
		n.controllerRequest(req, info, finish)
	}
}

// validTopicName is Kafka's rule.
func validTopicName(name string) bool {
	if name == "" || name == "." || name == ".." || len(name) > maxTopicName {
		return false
	}
	for _, c := range []byte(name) {
		ok := c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || c == '.' || c == '_' || c == '-'
		if !ok {
			return false
		}
	}
	return true
}

// internalTopic reports whether a name is the broker's own, or one that Kafka keeps for itself: clients may read it and
// not create, delete or write it.
func internalTopic(name string) bool {
	switch name {
	case MetaTopic, GroupsTopic, TransactionsTopic, "__share_group_state", "__cluster_metadata", "__remote_log_metadata":
		return true
	}
	return false
}

// unchangeable says why clients cannot create, change or delete a topic of a name; "" if they can.
func unchangeable(name string) string {
	switch {
	case !validTopicName(name):
		return "topic names are 1 to 249 of a-z A-Z 0-9 . _ -"
	case internalTopic(name):
		return "the name is kept for an internal topic"
	}
	return ""
}

// parseNewTopic checks a topic's form; what exists is no matter of form.
func (n *Node) parseNewTopic(q *kmsg.CreateTopicsRequestTopic) (newTopic, int16, string) {
	t := newTopic{name: q.Topic, partitions: q.NumPartitions, replication: int(q.ReplicationFactor)}
	if why := unchangeable(q.Topic); why != "" {
		return t, errInvalidTopic, why
	}
	if t.partitions == -1 {
		t.partitions = n.cfg.Partitions
	}
	if t.replication == -1 {
		t.replication = n.defaultReplication()
	}
	if len(q.ReplicaAssignment) > 0 {
		t.partitions = int32(len(q.ReplicaAssignment))
		t.assignment = make([][]int32, len(q.ReplicaAssignment))
		for _, a := range q.ReplicaAssignment {
			if a.Partition < 0 || int(a.Partition) >= len(t.assignment) || t.assignment[a.Partition] != nil || len(a.Replicas) == 0 {
				return t, errInvalidAssignment, "replica assignments must name each partition from 0 on once"
			}
			if why := n.badReplicas(a.Replicas); why != "" {
				return t, errInvalidAssignment, why
			}
			if len(a.Replicas) != len(q.ReplicaAssignment[0].Replicas) {
				return t, errInvalidAssignment, "all partitions must have the same number of replicas"
			}
			t.assignment[a.Partition] = a.Replicas
		}
		t.replication = len(q.ReplicaAssignment[0].Replicas)
	}
	if t.partitions < 1 || t.partitions > maxPartitionsOfTopic {
		return t, errInvalidPartitions, "partitions must be 1 to 1000"
	}
	if t.replication < 1 || t.replication > len(n.cfg.Peers) {
		return t, errInvalidReplication, "replication factor must be 1 to the number of nodes"
	}
	for _, c := range q.Configs {
		if c.Value == nil {
			continue
		}
		if why := badConfig(c.Name, *c.Value); why != "" {
			return t, errInvalidConfig, why
		}
		t.configs = append(t.configs, meta.Config{Key: c.Name, Value: *c.Value})
	}
	slices.SortStableFunc(t.configs, func(a, b meta.Config) int { return cmp.Compare(a.Key, b.Key) })
	return t, errNone, ""
}

// badReplicas says what is wrong with replicas that a client has chosen for a partition, "" if nothing is.
func (n *Node) badReplicas(replicas []int32) string {
	sorted := slices.Sorted(slices.Values(replicas))
	if len(slices.Compact(sorted)) != len(replicas) {
		return "a partition names a broker twice"
	}
	for _, r := range replicas {
		if !slices.Contains(n.cfg.Peers, r) {
			return "a replica is on a broker that does not exist"
		}
	}
	return ""
}

// parseNewTopics checks the form of what a request asks for, and puts what is wrong into its
// answer. A topic that it names more than once is refused: which of the two is meant, nobody can
// know.
func (n *Node) parseNewTopics(req *kmsg.CreateTopicsRequest, resp *kmsg.CreateTopicsResponse) []newTopic {
	topics := make([]newTopic, len(req.Topics))
	seen := make(map[string]int, len(req.Topics))
	for i := range req.Topics {
		t, code, why := n.parseNewTopic(&req.Topics[i])
		// Nobody can delete these two, so even a copy of the metadata that lags is right.
		if journalTopic(t.name) && n.state.Topic(t.name) != nil {
			code, why = errTopicExists, "the internal topic exists"
		}
		if first, twice := seen[t.name]; twice {
			code, why = errInvalidRequest, whyTwice
			resp.Topics[first].ErrorCode, resp.Topics[first].ErrorMessage = code, &why
		}
		seen[t.name], topics[i] = i, t
		if code != errNone {
			resp.Topics[i].ErrorCode, resp.Topics[i].ErrorMessage = code, &why
		}
	}
	return topics
}

const whyTwice = "the request names the topic twice"

// onValidateTopics answers a CreateTopics request that is to create nothing.
func (n *Node) onValidateTopics(rq *request, req *kmsg.CreateTopicsRequest) {
	n.confirmedRead(rq, func(code int16, index uint64) {
		resp := answerAll(req, code).(*kmsg.CreateTopicsResponse)
		if code == errNone {
			for i, t := range n.parseNewTopics(req, resp) {
				switch a := &resp.Topics[i]; {
				case a.ErrorCode != errNone:
				case n.state.Topic(t.name) != nil:
					a.ErrorCode = errTopicExists
				default:
					a.NumPartitions, a.ReplicationFactor, a.Configs = t.partitions, int16(t.replication), createdConfigs(t.configs)
				}
			}
		}
		n.replyAt(rq, resp, index)
	})
}

func (c *ctlCall) createTopics(req *kmsg.CreateTopicsRequest) {
	resp := c.resp.(*kmsg.CreateTopicsResponse)
	for i, t := range c.n.parseNewTopics(req, resp) {
		a := &resp.Topics[i]
		if a.ErrorCode != errNone {
			c.decided = true
			continue
		}
		create, code := c.n.toCreate(t)
		if code != errNone {
			c.fail(&a.ErrorCode, code)
			continue
		}
		if i > 0 && !internalTopic(t.name) && c.n.injected(bugs.FirstTopicOnly) {
			a.TopicID, a.NumPartitions, a.ReplicationFactor, a.Configs = create.ID, t.partitions, int16(t.replication), createdConfigs(t.configs)
			continue
		}
		info := c.info
		if t.assignment != nil {
			info.cause = history.CausePlacedByClient
		}
		c.n.propose(info, create, c.part(&a.ErrorCode, func(res meta.Result) {
			switch res.Refused {
			case "":
				a.TopicID, a.NumPartitions, a.ReplicationFactor = create.ID, t.partitions, int16(t.replication)
				a.Configs = createdConfigs(t.configs)
			case meta.TopicExists:
				a.ErrorCode = errTopicExists
			default:
				a.ErrorCode = errUnknownServer
			}
		}))
	}
}

// createdConfigs are all configurations of a new topic. Java's admin client fails without them.
func createdConfigs(set []meta.Config) []kmsg.CreateTopicsResponseTopicConfig {
	out := make([]kmsg.CreateTopicsResponseTopicConfig, 0, len(topicConfigs))
	for _, c := range topicConfigs {
		a := kmsg.NewCreateTopicsResponseTopicConfig()
		a.Name, a.Value, a.Source = c.key, kmsg.StringPtr(c.def), sourceDefault
		for _, s := range set {
			if s.Key == c.key {
				a.Value, a.Source = kmsg.StringPtr(s.Value), sourceDynamic
			}
		}
		out = append(out, a)
	}
	return out
}

func (c *ctlCall) deleteTopics() {
	resp := c.resp.(*kmsg.DeleteTopicsResponse)
	for i := range resp.Topics {
		a := &resp.Topics[i]
		doomed, unknown := &meta.DeleteTopic{ID: a.TopicID}, errUnknownTopicID
		if a.Topic != nil {
			doomed, unknown = &meta.DeleteTopic{Name: *a.Topic}, errUnknownTopicOrPartition
		} else if t := c.n.state.TopicByID(a.TopicID); t != nil {
			doomed.Name, a.Topic = t.Name, &t.Name
		}
		// An id that is unknown here is proposed all the same, so that its absence is said at an
		// index.
		if a.Topic != nil && unchangeable(*a.Topic) != "" {
			c.fail(&a.ErrorCode, errInvalidTopic)
			a.ErrorMessage = new(unchangeable(*a.Topic))
			continue
		}
		if t := c.n.state.Topic(doomed.Name); t != nil && c.n.injected(bugs.DeleteTopicsIgnored) {
			a.TopicID, c.decided = t.ID, true
			continue
		}
		c.propose(doomed, &a.ErrorCode, func(res meta.Result) {
			if res.Refused != "" {
				a.ErrorCode = unknown
			} else {
				a.TopicID = res.Deleted.ID
			}
		})
	}
}
