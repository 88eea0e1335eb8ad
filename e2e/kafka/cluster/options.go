package cluster

import "fmt"

// Options says what cluster to start. The zero value is three combined nodes of DefaultVersion, in plain text.
type Options struct {
	Version     string // of Apache Kafka; DefaultVersion if empty
	Brokers     int    // 3 if zero; their ids are 1, 2, …
	Controllers int    // of their own, with the ids after the brokers'; if zero, brokers are controllers too
	FromZero    bool   // ids begin at 0, as with Strimzi
	ZooKeeper   bool   // a ZooKeeper server instead of KRaft controllers; Kafka 3 only

	Config     map[string]string         // settings of all nodes, over the package's own
	NodeConfig map[int]map[string]string // settings of one node, over Config

	Features []string // levels that the cluster is formatted with, such as transaction.version=0

	JVM []string // options of each node's JVM; if nil, a small heap and a quick start

	Advertised map[int]string // what brokers tell clients as their address, by id; where they listen if missing

	Security Security // plain text for everybody if zero

	Topics []Topic // made once the cluster is ready

	Logf func(format string, args ...any) // hears what takes time; may be nil
}

// Topic is a topic to make at start.
type Topic struct {
	Name       string
	Partitions int // 1 if zero
	Config     map[string]string
}

func (o *Options) fill() error {
	if o.Version == "" {
		o.Version = DefaultVersion
	}
	if o.Brokers == 0 {
		o.Brokers = 3
	}
	if o.Brokers < 1 || o.Controllers < 0 {
		return fmt.Errorf("a cluster of %d brokers and %d controllers", o.Brokers, o.Controllers)
	}
	for id := range o.NodeConfig {
		if last := o.firstID() + o.Brokers + o.Controllers - 1; id < o.firstID() || id > last {
			return fmt.Errorf("settings for node %d, but the nodes are %d to %d", id, o.firstID(), last)
		}
	}
	if err := o.Security.fill(); err != nil {
		return err
	}
	if o.Logf == nil {
		o.Logf = func(string, ...any) {}
	}
	return nil
}

func (o *Options) firstID() int {
	if o.FromZero {
		return 0
	}
	return 1
}
