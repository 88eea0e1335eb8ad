package profiles

import (
	"slices"
	"strings"

	"soak/chaos/profiles/internal/configfile"
)

const kafkaRack = "broker.rack"

// Folders are those for data that the user's files name, as KEY=FOLDER, unless a container has a
// volume there.
func (l *Laid) Folders() (settings []string) {
	for _, n := range l.nodes {
		settings = append(settings, n.Unmounted()...)
	}
	return settings
}

// Racks has the rack of each broker and of each controller of the user's cluster. A list is nil
// unless the files show it whole.
func (l *Laid) Racks() (brokers, controllers []string) {
	const most = 1000 // nodes
	if l.Brokers == 0 || l.Brokers > most {
		return nil, nil
	}
	for _, n := range l.nodes {
		rack := n.Settings[kafkaRack]
		if rack == "" || strings.Contains(rack, "$") || n.Unresolved[kafkaRack] != nil {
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

// hidesRacks reports whether the cluster has racks, and the files do not say who is in which.
func (l *Laid) hidesRacks() bool {
	brokers, controllers := l.Racks()
	return (brokers == nil || controllers == nil) && slices.ContainsFunc(l.nodes, func(n configfile.Node) bool {
		_, named := n.Settings[kafkaRack]
		return named || slices.Contains(n.Parts, configfile.Racks)
	})
}
