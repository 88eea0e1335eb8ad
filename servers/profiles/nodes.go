package profiles

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"soak/servers"
	"soak/servers/profiles/internal/configfile"
)

// usualNodes is how many brokers and how many controllers most clusters have.
const usualNodes = 3

const (
	kafkaVoters    = "controller.quorum.voters"
	kafkaBootstrap = "controller.quorum.bootstrap.servers"
	kafkaCleaner   = "log.cleaner.enable"
)

// countNodes finds the size of the user's cluster, or notes why the files do not show it.
func (l *Laid) countNodes() {
	var splitDoubt, addressDoubt string
	l.Split, splitDoubt = configfile.Split(l.nodes)
	if l.Split == "" { // several clusters need not reach each other
		l.Unreachable, addressDoubt = configfile.Unreachable(l.nodes)
	}
	var brokers, controllers, combined, named int
	sampled := false
	for _, n := range l.nodes {
		q := n.Quorum()
		if voters := len(q.Voters); voters > 0 {
			l.Controllers = min(cmp.Or(l.Controllers, voters), voters)
		}
		named, sampled = max(named, q.Named), sampled || n.Sample
		for _, p := range n.Pools {
			if p.Broker {
				brokers += p.Size
			}
			if p.Controller {
				controllers += p.Size
			}
			if p.Broker && p.Controller {
				combined += p.Size
			}
			if p.Storage == configfile.Ephemeral && p.Size > 0 {
				l.Ephemeral = append(l.Ephemeral, p.Name)
			}
			if p.Storage == configfile.Shared {
				l.Shared = append(l.Shared, p.Name)
			}
		}
	}
	l.countZooKeepers()
	why := l.whyUncountable()
	whyBrokers, whyControllers := why, why
	if why == "" && named > controllers { // they are the files of some hosts
		whyControllers = fmt.Sprintf("the files name %d controllers, and describe %d", named, controllers)
		if combined > 0 || brokers < usualNodes {
			whyBrokers = whyControllers
		}
	}
	if brokers == 0 || sampled && brokers == 1 {
		whyBrokers = cmp.Or(whyBrokers, "give a file for each broker")
	}
	if controllers == 0 || sampled && controllers == 1 {
		whyControllers = cmp.Or(whyControllers, "the files do not list all of them")
	}
	if whyBrokers == "" {
		l.Brokers = brokers
	}
	// With ZooKeeper, a broker's file names no other node. The usual number still serves for racks.
	alone := func(n configfile.Node) bool { return n.Sample && !n.Listed && n.Settings[kafkaRoles] == "" }
	if whyBrokers == "" && slices.ContainsFunc(l.nodes, alone) {
		whyBrokers = "without process.roles, nothing shows that the files are those of all brokers"
		if brokers < usualNodes {
			l.Brokers = 0
		}
	}
	if l.Controllers > 0 || l.ZooKeepers > 0 {
		whyControllers = ""
	} else if whyControllers == "" {
		l.Controllers = controllers
	}
	l.uncounted = servers.Unknown{
		Brokers:     cmp.Or(whyBrokers, splitDoubt),
		Controllers: cmp.Or(l.Split, whyControllers, splitDoubt),
		Cluster:     cmp.Or(splitDoubt, whyBrokers),
		Addresses:   cmp.Or(l.Split, addressDoubt, whyBrokers),
	}
	l.uncounted.Storage = l.whyMetadataUnshown(controllers >= max(named, 1))
}

// countZooKeepers notes the ensemble, which has all metadata of a cluster in ZooKeeper mode.
func (l *Laid) countZooKeepers() {
	for _, n := range l.nodes {
		z := n.ZooKeeper
		if z == nil || !l.inZooKeeperMode(n) {
			continue
		}
		if z.Storage == configfile.Ephemeral && !slices.Contains(l.Ephemeral, z.Name) {
			l.Ephemeral = append(l.Ephemeral, z.Name)
		}
		l.ZooKeepers = cmp.Or(z.SizeFor(n), l.ZooKeepers)
	}
}

// whyMetadataUnshown is "" if the files show the disks that have the cluster's metadata.
func (l *Laid) whyMetadataUnshown(hasAllControllers bool) string {
	for _, n := range l.nodes {
		switch inZooKeeper := l.inZooKeeperMode(n); {
		case inZooKeeper && (l.ZooKeepers == 0 || n.ZooKeeper == nil || n.ZooKeeper.Storage == 0):
			return "the files show no volume for the data of ZooKeeper"
		case !inZooKeeper && !hasAllControllers:
			return "the files do not show the disks of all controllers"
		}
	}
	return ""
}

// whyUncountable is "" if each node says how many machines it is, and all fit into one cluster.
func (l *Laid) whyUncountable() string {
	byID := map[string]string{}
	for _, n := range l.nodes {
		switch other, twice := byID[n.ID()]; {
		case n.Pools == nil:
			return cmp.Or(n.Uncounted, n.Name+" has no node.id, and may stand for any number")
		case n.Quorum().Hidden:
			return "a variable hides the controllers of " + n.Name
		case twice && !n.Scripted && n.ID() != "":
			return fmt.Sprintf("%s and %s have the same node.id", other, n.Name)
		}
		byID[n.ID()] = n.Name
	}
	return l.Split
}

// OfEachNode returns [Laid.Written], and the same with each node's own counts of replicas where
// these differ. The lowest minimum is tested, but the highest may stop writes. It is for before On.
func (l *Laid) OfEachNode() []map[string]string {
	all := []map[string]string{l.Written()}
	for _, n := range l.nodes {
		own := maps.Clone(all[0])
		for _, key := range l.spec.Copies {
			text, said := n.Settings[key]
			switch count, err := strconv.Atoi(text); {
			case key == l.spec.Replication && count >= l.Replication(): // it also leads the others' topics
			case !n.Broker() && key != l.spec.Replication && key != l.spec.MinISR:
			case !said:
				delete(own, key)
			case err == nil:
				own[key] = text
			}
		}
		for _, key := range []string{kafkaCleaner, "controlled.shutdown.enable"} {
			if n.Broker() && strings.EqualFold(n.Settings[key], "false") {
				own[key] = "false"
			}
		}
		if !slices.ContainsFunc(all, func(other map[string]string) bool { return maps.Equal(own, other) }) {
			all = append(all, own)
		}
	}
	return all
}
