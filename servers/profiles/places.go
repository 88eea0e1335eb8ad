package profiles

import (
	"slices"
	"strings"

	"soak/servers/profiles/internal/configfile"
)

const kafkaRack = "broker.rack"

// KafkaDefault is where a value came from that nobody has set.
const KafkaDefault = configfile.KafkaDefault

// Folders are those for the data of the user's nodes, as KEY=FOLDER, unless a container has a
// volume there.
func (l *Laid) Folders() (settings []string) {
	for _, n := range l.nodes {
		for _, f := range n.Unmounted() {
			settings = append(settings, f.Key+"="+f.Path)
		}
		if n.ZooKeeper != nil && l.inZooKeeperMode(n) {
			for _, f := range n.ZooKeeper.Folders {
				settings = append(settings, "ZooKeeper's folder="+f.Path)
			}
		}
	}
	return settings
}

// Racks has the rack of each broker and of each controller of the user's cluster. A list is nil
// unless the files show it whole.
func (l *Laid) Racks() (brokers, controllers []string) {
	const most = 1000 // nodes
	if l.Brokers > most || l.whyUncountable() != "" {
		return nil, nil
	}
	for _, n := range l.nodes {
		rack := n.Settings[kafkaRack]
		if rack == "" || strings.ContainsAny(rack, "${") || n.Unresolved[kafkaRack] != nil {
			continue
		}
		for _, p := range n.Pools {
			racks := slices.Repeat([]string{rack}, min(p.Size, most))
			if p.Broker {
				brokers = append(brokers, racks...)
			}
			if p.Controller {
				controllers = append(controllers, racks...)
			}
		}
	}
	if len(brokers) != l.Brokers {
		brokers = nil
	}
	if len(controllers) != l.Controllers {
		controllers = nil
	}
	return brokers, controllers
}

// hasRacks reports whether any node of the cluster has a rack.
func (l *Laid) hasRacks() bool {
	return slices.ContainsFunc(l.nodes, func(n configfile.Node) bool {
		_, named := n.Settings[kafkaRack]
		return named || slices.Contains(n.Parts, configfile.Racks)
	})
}
