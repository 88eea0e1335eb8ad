package configfile

import (
	"cmp"
	"net"
	"slices"
	"strings"

	"soak/servers"
)

// This file checks that the nodes form one cluster. Each check returns the mistake that the files
// prove, or else the doubt that they leave.

const (
	zooKeeperKey = "zookeeper.connect"
	randomID     = "KAFKA_KRAFT_CLUSTER_ID, which is random if it is not set"
)

// network is what the files say about the way to a container.
type network struct {
	isolated bool     // its localhost is its own
	names    []string // by which the other services of its Compose project find it
}

// clusterID is the id with which a container formats its disk; empty if the files do not show it.
func (img image) clusterID(n Node, vars variables) value {
	for _, variable := range []string{"CLUSTER_ID", "KAFKA_KRAFT_CLUSTER_ID", "KAFKA_CLUSTER_ID"} {
		isRead := img.prefix == "" || (img.prefix == plainPrefix) == (variable == "CLUSTER_ID")
		if v := vars[variable]; isRead && (v.text != "" || v.err != nil) {
			return value{text: v.text, err: v.err, from: []string{variable}}
		}
	}
	if img.prefix == bitnamiPrefix && img.command == "" { // its script draws one for each node
		return value{text: n.Name, from: []string{randomID}}
	}
	if img.cluster != "" && img.keeps("CLUSTER_ID") && n.HiddenSource() == "" {
		return value{text: img.cluster, from: []string{"CLUSTER_ID"}}
	}
	return value{}
}

// Split says why the nodes belong to different clusters.
func Split(nodes []Node) (mistake, doubt string) {
	for i, a := range nodes {
		if a.ZooKeeper.standaloneIn(a.Outline(zooKeeperKey)) > 1 {
			return a.Name + " names several ZooKeeper servers that do not list each other", ""
		}
		if a.replicated() && a.has(roles) && slices.Contains(a.clusterID.from, randomID) && a.HiddenSource() == "" {
			return "the replicas of " + a.Name + " differ in " + randomID, ""
		}
		for _, b := range nodes[i+1:] {
			setting, sure := a.disagreement(b)
			text := a.Name + " and " + b.Name + " differ in " + setting
			if sure {
				return text, ""
			}
			if setting != "" {
				doubt = cmp.Or(doubt, text+", as far as the files show; give both the same value")
			}
		}
	}
	return "", doubt
}

// disagreement names a setting by which two nodes may be in different clusters.
func (n Node) disagreement(other Node) (setting string, sure bool) {
	myVoters, theirVoters := n.Quorum().Voters, other.Quorum().Voters
	sameID := n.ID() != "" && n.ID() == other.ID() && !n.Scripted && !other.Scripted
	idVariables := slices.Concat(n.clusterID.from, other.clusterID.from)
	idsShown := len(idVariables) == 2 && cmp.Or(n.clusterID.err, other.clusterID.err) == nil
	mine, theirs := n.Outline(zooKeeperKey), other.Outline(zooKeeperKey)
	myHosts, myRoot := zooKeeperHosts(mine)
	theirHosts, theirRoot := zooKeeperHosts(theirs)
	switch {
	case myVoters != nil && theirVoters != nil && (sameID || !slices.Equal(myVoters, theirVoters)):
		return votersKey, true
	case n.has(roles) && other.has(roles) && n.clusterID.text != other.clusterID.text:
		return idVariables[0], idsShown && n.HiddenSource() == ""
	case n.has(roles) && other.has(roles), myRoot == theirRoot && overlap(myHosts, theirHosts):
		return "", false
	}
	shown := mine != "" && theirs != "" && !placeholder.MatchString(mine+theirs)
	return zooKeeperKey, shown && (myRoot != theirRoot || n.ZooKeeper.standaloneIn(mine+","+theirs) > 1)
}

// ShowsCluster reports whether the files say which cluster the node joins. Without a variable for
// the cluster id, only an operator or a known image is sure to give all nodes the same.
func (n Node) ShowsCluster() bool {
	if !n.has(roles) {
		return n.has(zooKeeperKey) || n.Operated != nil
	}
	lacksID := n.Refusals != nil && n.clusterID.from == nil
	return n.clusterID.text != "" || (n.runsKafka && n.Complete && !n.Scripted && !lacksID)
}

func (n Node) replicated() bool { return len(n.Pools) > 0 && n.Pools[0].Size > 1 }

func overlap(a, b []string) bool {
	return slices.ContainsFunc(a, func(text string) bool { return slices.Contains(b, text) })
}

// Unreachable says why nodes cannot reach each other at the addresses that they advertise.
func Unreachable(nodes []Node) (mistake, doubt string) {
	const advertised = "advertised.listeners"
	users := map[string]string{} // by address
	for _, n := range nodes {
		if why := n.wrongVoter(nodes); why != "" {
			return votersKey + " of " + n.Name + " names " + why, ""
		}
		isAlone := len(n.peers(nodes)) == 0 && !n.replicated() && !n.Sample
		if !n.Broker() || n.Guessed || n.Operated != nil || isAlone {
			continue
		}
		host, port, shown := n.interBrokerAddress()
		address := net.JoinHostPort(host, port)
		if !shown {
			doubt = cmp.Or(doubt, "the files do not show which one "+n.Name+" ends up with; soak inspect --bootstrap sees it")
			continue
		}
		isWhole := host != "" && port != ""
		if n.replicated() && isWhole {
			return advertised + " is " + address + " for all replicas of " + n.Name, ""
		}
		if users[address] != "" && isWhole {
			return advertised + " is " + address + " for both " + users[address] + " and " + n.Name, ""
		}
		users[address] = n.Name
		for _, peer := range n.peers(nodes) {
			if why := n.whyNotAt(host, port, peer, nodes); why != "" {
				mistake = cmp.Or(mistake, advertised+" of "+n.Name+" names "+why)
			}
			if host != "" && n.network.names != nil && !slices.Contains(n.network.names, host) {
				doubt = cmp.Or(doubt, n.Name+" advertises "+host+", which is none of its names in the files; soak inspect --bootstrap tries it")
			}
		}
	}
	return mistake, doubt
}

// peers are the other brokers of the node's cluster.
func (n Node) peers(nodes []Node) []Node {
	return slices.DeleteFunc(slices.Clone(nodes), func(other Node) bool {
		isSame := other.Name == n.Name && other.ID() == n.ID()
		return isSame || !other.Broker() || other.Guessed
	})
}

// interBrokerAddress is not shown if a script or a variable has yet to fill it in.
func (n Node) interBrokerAddress() (host, port string, shown bool) {
	host, port, shown = servers.InterBrokerAddress(n.Outline)
	if old := n.Outline("advertised.host.name"); old != "" && !n.has("advertised.listeners") {
		host, port, shown = strings.ToLower(old), n.Outline("advertised.port"), true
	}
	isFixed := !placeholder.MatchString(host+port) && !n.readdressed && n.Pools != nil
	return host, port, shown && isFixed && host != "0.0.0.0"
}

// wrongVoter describes an address at which the node looks for another controller in vain.
func (n Node) wrongVoter(nodes []Node) string {
	for entry := range strings.SplitSeq(n.Outline(votersKey), ",") {
		id, address, _ := strings.Cut(strings.TrimSpace(entry), "@")
		host, port, err := net.SplitHostPort(strings.ToLower(address))
		i := slices.IndexFunc(nodes, func(voter Node) bool { return voter.ID() == id && !voter.Scripted })
		if err != nil || i < 0 || id == n.ID() || n.Scripted {
			continue
		}
		if why := nodes[i].whyNotAt(host, port, n, nodes); why != "" {
			return why
		}
	}
	return ""
}

// whyNotAt describes an address if it surely does not lead from a caller to the node.
func (n Node) whyNotAt(host, port string, caller Node, nodes []Node) string {
	isOwn := slices.Contains(n.network.names, host)
	owner := slices.IndexFunc(nodes, func(other Node) bool { return slices.Contains(other.network.names, host) })
	bound := strings.ReplaceAll(n.Outline("listeners"), " ", "") + ","
	portsKnown := n.has("listeners") && port != "" && !placeholder.MatchString(bound+port)
	switch {
	case !caller.network.isolated:
		return ""
	case host == "localhost" || net.ParseIP(host).IsLoopback():
		return host + ", which in " + caller.Name + " is that container itself"
	case !isOwn && owner >= 0:
		return host + ", which is " + nodes[owner].Name + " and not " + n.Name
	case isOwn && portsKnown && !strings.Contains(bound, ":"+port+","):
		return net.JoinHostPort(host, port) + ", where " + n.Name + " has no listener"
	}
	return ""
}

// onlyServers leaves out the containers that merely share the variables of a node. If nothing shows
// which containers run Kafka, all stay.
func onlyServers(nodes []Node) []Node {
	programs := map[string]bool{}
	for _, n := range nodes {
		identity := func(of Node) string { return of.ID() + " " + of.Outline("advertised.listeners") }
		isCopy := slices.ContainsFunc(nodes, func(other Node) bool { return other.program != n.program && identity(other) == identity(n) })
		hasOwnIdentity := identity(n) != " " && !isCopy && n.has(roles, zooKeeperKey)
		if n.runsKafka || hasOwnIdentity {
			programs[n.program] = true
		}
	}
	return slices.DeleteFunc(nodes, func(n Node) bool { return len(programs) > 0 && !programs[n.program] })
}
