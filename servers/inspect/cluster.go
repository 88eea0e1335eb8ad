package inspect

import (
	"cmp"
	"crypto/x509"
	"maps"
	"slices"
	"strconv"
	"time"

	"soak/history"
	"soak/internal/kafka/admin"
)

// cluster is what the brokers answered, before anything is judged.
type cluster struct {
	id       string
	kraft    bool
	redpanda bool
	brokers  []Broker
	silent   []silent
	release  release
	topics   []topic                   // by name
	defaults map[int32]settings        // the settings of each broker that could be read
	pinned   map[int32]map[string]bool // those that were set for this broker alone while it ran
	quorum   *admin.Quorum             // nil: ZooKeeper, another server, or not readable
	disks    []disk
	headless bool                            // the brokers reach no controller
	moving   map[history.TopicPartition]move // partitions under reassignment; nil: not readable
	hanging  opened
	proxies  map[string]bool // shared addresses that serve all their brokers, or may do so

	consumed  map[string]bool                      // the topics in which groups have offsets
	overtaken []overtaken                          // by group
	ahead     map[history.TopicPartition]time.Time // the first timestamp that lies far ahead

	certificates map[int32]*x509.Certificate // the first to expire in each broker's chain, or nil
	unused       []safetyFeature             // supported, and not finalized

	controller settings                                    // of the active controller, if it is no broker; nil: unknown
	placed     map[int32]map[history.TopicPartition]string // the disks of some replicas, by broker
}

// silent is a broker that the others take for one that is up, and that does not answer.
type silent struct {
	id  int32
	err error
}

type topic struct {
	name       string
	partitions []partition
	settings   settings        // as one broker applies them; nil: not readable
	own        map[string]bool // those that the topic has itself; the others are the brokers' defaults
}

type partition struct {
	id            int32
	leader        int32 // -1: none
	replicas, isr []int32
	target        int     // how many replicas it has once a reassignment is over
	offline       []int32 // replicas whose broker or disk is away
}

// at names one of the topic's partitions.
func (t *topic) at(partition int32) history.TopicPartition {
	return history.TopicPartition{Topic: t.name, Partition: partition}
}

// settings are values by name.
type settings map[string]string

// move is the reassignment of a partition. Until it ends, Metadata lists old and new replicas.
type move struct {
	adding int // replicas that are being copied
	target int // replicas at the end
}

// noteTargets keeps replicas in transit from making a topic look safer than it is.
func (c *cluster) noteTargets() {
	for _, t := range c.topics {
		for i, p := range t.partitions {
			t.partitions[i].target = cmp.Or(c.moving[t.at(p.id)].target, len(p.replicas))
		}
	}
}

// disk is one log directory of a broker.
type disk struct {
	broker        int32
	path          string
	failed        bool
	total, usable int64 // bytes; -1: unknown
}

// release is a version of Apache Kafka. The zero value is unknown.
type release struct{ major, minor int }

func (r release) String() string {
	if r == (release{}) {
		return ""
	}
	return strconv.Itoa(r.major) + "." + strconv.Itoa(r.minor)
}

// before reports whether a release is known and older than another.
func (r release) before(major, minor int) bool {
	return r != (release{}) && cmp.Or(cmp.Compare(r.major, major), cmp.Compare(r.minor, minor)) < 0
}

// replicas is how many replicas each partition of a topic has at least.
func (t *topic) replicas() int {
	if len(t.partitions) == 0 {
		return 0
	}
	return slices.MinFunc(t.partitions, func(a, b partition) int { return a.target - b.target }).target
}

// brokerValues is what the brokers have as the value of a setting, and who has it.
func (c *cluster) brokerValues(name string) map[string][]int32 {
	values := map[string][]int32{}
	for _, id := range slices.Sorted(maps.Keys(c.defaults)) {
		if v, has := c.defaults[id][name]; has {
			values[v] = append(values[v], id)
		}
	}
	return values
}

// minISR is how many in-sync replicas a write to a topic needs. Where brokers differ, the lowest
// counts, because any of them may lead.
func (c *cluster) minISR(t *topic) (n int, known bool) {
	if c.redpanda {
		return admin.Majority(t.replicas()), true
	}
	if !t.own[minISR] {
		if n, known := c.defaultMinISR(); known && t.settings != nil {
			return n, true
		}
	}
	n, err := strconv.Atoi(t.settings[minISR])
	return n, err == nil
}

func (c *cluster) defaultMinISR() (n int, known bool) {
	for v := range c.brokerValues(minISR) {
		if i, err := strconv.Atoi(v); err == nil && (!known || i < n) {
			n, known = i, true
		}
	}
	return n, known
}

func (c *cluster) exists(name string) bool {
	return slices.ContainsFunc(c.topics, func(t topic) bool { return t.name == name })
}

// where lists the topics for which a check says yes.
func (c *cluster) where(is func(t *topic) bool) []string {
	var names []string
	for i := range c.topics {
		if is(&c.topics[i]) {
			names = append(names, c.topics[i].name)
		}
	}
	return names
}

// ledBy lists the partitions that a broker leads.
func (c *cluster) ledBy(broker int32) (places []history.TopicPartition) {
	for _, t := range c.topics {
		for _, p := range t.partitions {
			if p.leader == broker {
				places = append(places, t.at(p.id))
			}
		}
	}
	return places
}

// away lists the brokers that hold replicas and are not up.
func (c *cluster) away() []int32 {
	up := map[int32]bool{}
	for _, b := range c.brokers {
		up[b.ID] = true
	}
	gone := map[int32]bool{}
	for _, t := range c.topics {
		for _, p := range t.partitions {
			for _, r := range p.replicas {
				if !up[r] {
					gone[r] = true
				}
			}
		}
	}
	return slices.Sorted(maps.Keys(gone))
}
