package profiles

import (
	"strconv"
	"time"

	"soak/servers"
	"soak/workloads/connect/properties"
)

// Given returns the settings in the file that a broker of the profile starts with. Addresses and
// folders are placeholders. It returns nil if the profile has no such file, or a faulty one, which
// the driver reports when it starts a node.
func Given(p servers.Profile, session time.Duration) map[string]string {
	addresses := map[string]string{}
	for name, port := range p.Ports {
		addresses[name] = "localhost:" + strconv.Itoa(port)
	}
	clients := addresses[servers.PortClient]
	text, err := p.Fill(p.Files[p.Settings.File], servers.NodeView{
		ID: 1, Broker: true, Controller: true, Clients: clients, Listen: addresses, Session: session,
		Nodes: []servers.PeerView{{ID: 1, Controller: true, Clients: clients, Peer: addresses}},
	})
	if err != nil {
		return nil
	}
	all, err := properties.Parse([]byte(text))
	if err != nil {
		return nil
	}
	return all
}

// ReplicaLag is how long a follower may lag before the profile's nodes drop it from the ISR, or 0
// if their settings do not say. After [Laid.On], the user's value counts.
func ReplicaLag(p servers.Profile) time.Duration {
	ms, err := strconv.ParseInt(Given(p, p.Session)[p.Settings.ReplicaLag], 10, 32)
	if err != nil || ms < 0 {
		return 0
	}
	return time.Duration(ms) * time.Millisecond
}
