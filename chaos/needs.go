package chaos

import "soak/servers"

// Need is a set of things that a fault takes from a cluster. A kind states its needs in the table
// (Kind.Needs). A kind of cluster states what it offers (Offering), and why it lacks something in
// one place or with one server (Capabilities.Without). No other code lists what can run where.
//
// A new need gets a constant below. Add it to the constant offer of the clusters that support it:
// in faults/engine.go for real ones, and in sim/faults.go for simulated ones. If some servers lack
// it, say so in Capabilities.OnServer, or in ReferenceLacks for the reference broker.
type Need uint32

// Needs, which add up.
const (
	// Attached clusters may offer the first four, each for one plain action. A kind that does more
	// with them also needs OwnNodes.

	KillSignal Need = 1 << iota // a node can be killed, and comes back on its data
	StopSignal                  // a node can be shut down in order, and comes back on its data
	Freezer                     // a node can be suspended and resumed
	Isolation                   // a node can be cut off from all other nodes

	OwnNodes     // Soak has started the nodes, and may do with them what it likes
	RealNodes    // nodes are programs that run in real time; the simulator's are not
	VirtualTime  // nodes, clients and their clocks are simulated, and can be hit between any two steps
	CPUQuota     // a node's processor time can be limited
	OtherRelease // a node can be started with another release of its server

	LinkCuts    // single links can be cut, in each direction
	LinkResets  // connections can be reset
	LinkDelays  // links can be made slow
	LinkRates   // the bandwidth of links can be limited
	PacketDrops // single packets can be dropped
	PeerLinks   // a link between two nodes can be told from their other links

	FaultShim   // the node itself makes its disk calls fail or wait
	DataFolder  // it is known what a node's data folder holds, so that it can be emptied
	PowerSwitch // what a node has not synced can be taken: by its fault shim, or by cutting its logs

	ReplicaMoves // the server takes the admin requests that move replicas
	Tap          // requests of Soak's own clients pass a tap
	ForeignTap   // requests of a user's clients pass a tap

	LogFiles // it is known which files hold a node's records, so that they can be damaged

	SecondLogDir  // a node has a log directory that it can live without
	FeatureLevels // the server takes the admin requests that raise them

	DiskCalls   // a node's calls on its files can fail or wait: by its fault shim, or by a watch
	CrashPoints // a node can be killed at one of those calls

	WallClock // a node's wall clock can be stepped, apart from the machine's
)

// Any reports whether the two sets have a need in common.
func (n Need) Any(of Need) bool { return n&of != 0 }

// Needs reports whether a kind of fault has one of these needs.
func Needs(kind string, oneOf Need) bool { return KindOf(kind).Needs.Any(oneOf) }

// Offering returns the capabilities of a cluster that offers so much: the kinds that need no more.
func Offering(offer Need) Capabilities {
	can := Capabilities{}
	for _, k := range kinds {
		if !k.Needs.Any(^offer) {
			can[k.Name] = ""
		}
	}
	return can
}

// Without refuses the kinds that have one of these needs, and returns c, which it has changed. A
// kind keeps the first reason that it was refused for. An empty reason refuses nothing.
func (c Capabilities) Without(lacking Need, why string) Capabilities {
	for kind, earlier := range c {
		if earlier == "" && Needs(kind, lacking) {
			c[kind] = why
		}
	}
	return c
}

// Has reports whether a fault of this kind can be injected.
func (c Capabilities) Has(kind string) bool {
	why, known := c[kind]
	return known && why == ""
}

// Refusal says why a kind that has this need is refused. It is "" if none is.
func (c Capabilities) Refusal(need Need) string {
	for _, k := range kinds {
		if k.Needs.Any(need) && c[k.Name] != "" {
			return c[k.Name]
		}
	}
	return ""
}

// Kinds lists the kinds that can be injected, in the order of the table.
func (c Capabilities) Kinds() []string {
	var names []string
	for _, k := range kinds {
		if c.Has(k.Name) {
			names = append(names, k.Name)
		}
	}
	return names
}

// OnServer refuses the kinds that the server of p cannot take. It changes and returns c.
func (c Capabilities) OnServer(p servers.Profile) Capabilities {
	if p.Disk == nil {
		c.Without(DataFolder, "the profile has no section disk, which says what a node may lose")
	}
	if p.Silent {
		c.Without(FaultShim, "only the reference broker has the fault shim that it takes")
	} else {
		c.Without(CrashPoints, noCrashPoints)
	}
	if p.Silent && !p.LosesTails() {
		c.Without(PowerSwitch|LogFiles, "the profile does not name the server's logs (disk: logs)")
	}
	if !p.Silent {
		c.Without(WallClock, NoClock)
	}
	if p.Gateway() != nil {
		c.Without(ReplicaMoves, "the gateway hides the replicas")
	}
	if alone := "the profile tells the nodes nothing of each other"; p.Loners() {
		c.Without(PeerLinks, alone)
		if !p.HasStores() {
			c.Without(Isolation, alone)
		}
	}
	if _, has := p.Extras[servers.ExtraLogDir]; !has {
		c.Without(SecondLogDir, "the nodes have no second log directory: a profile with extras: {log_dir: …} gives them one if the scenario has this fault")
	}
	if !p.MetadataLog {
		c.Without(FeatureLevels, "only Apache Kafka with KRaft has feature levels")
	}
	if p.Next == nil {
		c.Without(OtherRelease, "no other release of the server is named")
	}
	return c
}

const noCrashPoints = "the reference broker can be killed at a call only in the simulator, or as the profile black-box"

// NoMoves says why the reference broker has no faults of the class Moving.
const NoMoves = "the reference broker cannot move replicas"

// NoClock says why the reference broker has no faults that need a WallClock.
const NoClock = "the reference broker's clock can be stepped only in the simulator"

// ReferenceLacks names what a kind of fault needs and the reference broker lacks as a real program,
// "" if there is nothing. Other servers are asked during the run: see ErrNotOffered.
func ReferenceLacks(kind string) string {
	switch {
	case Needs(kind, ReplicaMoves):
		return NoMoves
	case Needs(kind, CrashPoints):
		return noCrashPoints
	case Needs(kind, SecondLogDir):
		return "the reference broker has one log directory"
	case Needs(kind, FeatureLevels):
		return "the reference broker has no feature levels"
	case Needs(kind, WallClock):
		return NoClock
	}
	return ""
}
