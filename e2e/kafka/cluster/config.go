package cluster

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// logging sends everything to the node's output. Kafka's shipped file sends the controller's lines elsewhere.
const logging = `appender.out.type=Console
appender.out.name=out
appender.out.layout.type=PatternLayout
appender.out.layout.pattern=[%d] %p %m (%c)%n
rootLogger.level=INFO
rootLogger.appenderRef.out.ref=out
`

// settings gives a node's server.properties: what Soak's runs need on a small machine, then the caller's own.
func (c *Cluster) settings(n *node) map[string]string {
	replicas := min(3, c.options.Brokers)
	s := map[string]string{
		"node.id":                   strconv.Itoa(n.id),
		"log.dirs":                  n.data,
		"controller.quorum.voters":  c.voters(),
		"controller.listener.names": "CONTROLLER",

		"default.replication.factor":               strconv.Itoa(replicas),
		"offsets.topic.replication.factor":         strconv.Itoa(replicas),
		"transaction.state.log.replication.factor": strconv.Itoa(replicas),
		"min.insync.replicas":                      strconv.Itoa(max(1, replicas-1)),
		"transaction.state.log.min.isr":            strconv.Itoa(max(1, replicas-1)),
		// Kafka's 50 partitions of each take seconds to create on two cores.
		"offsets.topic.num.partitions":         "5",
		"transaction.state.log.num.partitions": "5",

		// Tests have few consumers and wait for none. All other times are Kafka's own: with shorter ones, the brokers of
		// a busy machine lose their sessions, or never register.
		"group.initial.rebalance.delay.ms": "0",

		"log.cleaner.dedupe.buffer.size": "2097152", // the default takes half of the heap
	}
	var roles, listeners []string
	if n.broker {
		roles = append(roles, "broker")
		listeners = append(listeners, "CLIENT://"+n.client.Addr(), "BROKER://"+n.peer.Addr())
		s["inter.broker.listener.name"] = "BROKER"
		if told := c.options.Advertised[n.id]; told != "" {
			s["advertised.listeners"] = "CLIENT://" + told + ",BROKER://" + n.peer.Addr()
		}
	}
	if n.controller {
		roles = append(roles, "controller")
		listeners = append(listeners, "CONTROLLER://"+n.quorum.Addr())
	}
	s["process.roles"] = strings.Join(roles, ",")
	s["listeners"] = strings.Join(listeners, ",")
	if c.zooKeeper != nil {
		c.useZooKeeper(s)
	}
	maps.Copy(s, c.options.Security.settings(c.files()))
	maps.Copy(s, c.options.Config)
	maps.Copy(s, c.options.NodeConfig[n.id])
	return s
}

func (c *Cluster) voters() string {
	var voters []string
	for _, n := range c.nodes {
		if n.controller {
			voters = append(voters, fmt.Sprintf("%d@%s", n.id, n.quorum.Addr()))
		}
	}
	return strings.Join(voters, ",")
}

// properties writes settings as Java reads them.
func properties(settings map[string]string) string {
	escape := strings.NewReplacer(`\`, `\\`, "\n", `\n`)
	var b strings.Builder
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		fmt.Fprintf(&b, "%s=%s\n", key, escape.Replace(settings[key]))
	}
	return b.String()
}
