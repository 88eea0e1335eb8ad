package meta

import (
	"fmt"
	"strconv"
)

// Command is one entry of the metadata log.
type Command struct {
	// Who proposed it: an entry's term has one leader, so a different proposer is proof, even offline from the log.
	Proposer     int32
	ProposerTerm uint64
	ProposerBoot uint64
	Attempt      uint64 // dense within (Proposer, ProposerBoot)

	Via   int32  // node that the client's request reached, 0 where there was none
	Cause string // why: "elect", "rebalance", "create_topics", …
	Op    string // id of the client operation behind it, "" if none

	Do Change
}

// Change is what a command does.
type Change interface {
	// Key says what it is about: a topic's name, "orders-0" for a partition, "broker-2".
	Key() string

	tag() byte                 // its kind, in the encoding
	code(c *codec)             // its fields
	apply(s *State, r *Result) // changes the state, or is refused
}

// kinds are all changes, by their tags: the name in the history, and an empty one to read into.
var kinds = map[byte]struct {
	name  string
	empty func() Change
}{
	1: {"register_broker", func() Change { return &Register{} }},
	2: {"create_topic", func() Change { return &CreateTopic{} }},
	3: {"delete_topic", func() Change { return &DeleteTopic{} }},
	4: {"alter_configs", func() Change { return &AlterConfigs{} }},
	5: {"set_partition_leader", func() Change { return &SetLeader{} }},
	6: {"change_isr", func() Change { return &ChangeISR{} }},
	7: {"new_producer_id", func() Change { return &NewProducerID{} }},
	8: {"add_partitions", func() Change { return &AddPartitions{} }},

	tagUnclean: {"register_broker", func() Change { return &Register{Unclean: 1} }}, // any but 0: it has the field
}

// tagUnclean is a Register with its Unclean.
const tagUnclean = 64

// Register makes a broker known, or known with a new boot. Live are the brokers that the controller held for live when
// it proposed: another live ISR member takes over what the broker led in its earlier boot.
//
// Unclean is the broker's last boot after which a part of its records may be gone, though they counted as replicated (core.FlushNone, and no orderly
// stop); 0: none. If that boot, or an earlier one, is the registered one, the broker leaves every ISR that has another member.
type Register struct {
	Broker  Broker
	Live    []int32
	Unclean uint64
}

// CreateTopic creates a topic with the placement that the controller chose.
type CreateTopic struct {
	Name       string
	ID         TopicID
	Partitions []NewPartition
	Configs    []Config // ascending key
}

// NewPartition is the first state of a partition.
type NewPartition struct {
	Replicas []int32
	ISR      []int32 // ascending
	Leader   int32
}

// DeleteTopic deletes a topic by name; with an id, only the creation that has it, never a successor of the same name.
type DeleteTopic struct {
	Name string
	ID   TopicID // zero: whatever has the name
}

// AlterConfigs sets and removes configuration values of a topic.
type AlterConfigs struct {
	Name   string
	Set    []Config
	Remove []string
}

// At is the partition that a command changes.
type At struct {
	PartitionID
	Name          string // the topic's name as the proposer knew it, for the history
	ExpectedEpoch int32  // partition epoch that the command was made for
}

// SetLeader (SetPartitionLeader) gives a partition a leader, or none, and the ISR that goes with it.
type SetLeader struct {
	At
	Leader int32
	ISR    []int32 // ascending; always holds Leader; without one, only Handovers change it
}

// ChangeISR changes a partition's ISR under its leader.
type ChangeISR struct {
	At
	LeaderEpoch int32
	ISR         []int32 // ascending
}

// AddPartitions gives a topic more partitions, which follow those that it has.
type AddPartitions struct {
	Topic      TopicID
	Name       string // the topic's name as the proposer knew it, for the history
	From       int32  // the number of partitions that it was made for: compared, as partition epochs are elsewhere
	Partitions []NewPartition
}

// NewProducerID takes the next producer id: nobody else ever gets it (KIP-98).
type NewProducerID struct{}

// Kind is the command's name in the history.
func (c *Command) Kind() string { return kinds[c.Do.tag()].name }

// At is the partition whose leader or ISR the command sets, nil for other commands.
func (c *Command) At() *At {
	switch do := c.Do.(type) {
	case *SetLeader:
		return &do.At
	case *ChangeISR:
		return &do.At
	}
	return nil
}

// Key implements Change.
func (r *Register) Key() string      { return fmt.Sprintf("broker-%d", r.Broker.ID) }
func (t *CreateTopic) Key() string   { return t.Name }
func (t *DeleteTopic) Key() string   { return t.Name }
func (a *AlterConfigs) Key() string  { return a.Name }
func (a *At) Key() string            { return a.Name + "-" + strconv.Itoa(int(a.Partition)) }
func (*NewProducerID) Key() string   { return "" }
func (a *AddPartitions) Key() string { return a.Name }

func (r *Register) tag() byte {
	if r.Unclean > 0 {
		return tagUnclean
	}
	return 1
}
func (*CreateTopic) tag() byte   { return 2 }
func (*DeleteTopic) tag() byte   { return 3 }
func (*AlterConfigs) tag() byte  { return 4 }
func (*SetLeader) tag() byte     { return 5 }
func (*ChangeISR) tag() byte     { return 6 }
func (*NewProducerID) tag() byte { return 7 }
func (*AddPartitions) tag() byte { return 8 }

// Encode returns the command's bytes for the log.
func (c *Command) Encode() []byte {
	w := codec{buf: make([]byte, 0, 128)}
	c.code(&w)
	return w.buf
}

// Decode reads a command. It never panics and allocates no more than a small multiple of the input's length.
func Decode(b []byte) (*Command, error) {
	r := codec{buf: b, reading: true}
	c := &Command{}
	c.code(&r)
	if err := r.end(); err != nil {
		return nil, err
	}
	return c, nil
}

func (c *Command) code(x *codec) {
	x.version("")
	var tag byte
	if !x.reading {
		tag = c.Do.tag()
	}
	x.byte(&tag)
	x.fields(&c.Proposer, &c.ProposerTerm, &c.ProposerBoot, &c.Attempt, &c.Via, &c.Cause, &c.Op)
	if x.reading {
		kind, known := kinds[tag]
		if !known {
			x.fail(fmt.Sprintf("unknown kind %d", tag))
			return
		}
		c.Do = kind.empty()
	}
	c.Do.code(x)
}

func (r *Register) code(c *codec) {
	r.Broker.code(c)
	c.fields(&r.Live)
	if r.Unclean > 0 {
		c.fields(&r.Unclean)
	}
}

func (t *CreateTopic) code(c *codec)  { c.fields(&t.Name, &t.ID, &t.Partitions, &t.Configs) }
func (p *NewPartition) code(c *codec) { c.fields(&p.Replicas, &p.ISR, &p.Leader) }
func (t *DeleteTopic) code(c *codec)  { c.fields(&t.Name, &t.ID) }
func (a *AlterConfigs) code(c *codec) { c.fields(&a.Name, &a.Set, &a.Remove) }
func (*NewProducerID) code(*codec)    {}

func (s *SetLeader) code(c *codec) {
	c.fields(&s.Topic, &s.Name, &s.Partition, &s.ExpectedEpoch, &s.Leader, &s.ISR)
}

func (s *ChangeISR) code(c *codec) {
	c.fields(&s.Topic, &s.Name, &s.Partition, &s.ExpectedEpoch, &s.LeaderEpoch, &s.ISR)
}

func (a *AddPartitions) code(c *codec) { c.fields(&a.Topic, &a.Name, &a.From, &a.Partitions) }
