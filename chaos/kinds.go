package chaos

import (
	"math"
	"slices"
	"time"

	"soak/history"
	"soak/servers"
)

// Class is what faults of a kind do to their targets.
type Class int

// Classes, of which every kind has one.
const (
	Ending       Class = iota + 1 // nodes are down until healing starts them
	Cycling                       // nodes end and start, again and again
	Freezing                      // nodes stand still
	Slowing                       // processors are slow
	Cutting                       // links pass nothing
	Resetting                     // connections break
	Losing                        // links lose some packets
	Shaping                       // links are slow
	Failing                       // disks refuse calls, and nodes must stop using them
	Straining                     // disks are slow, or refuse what nodes can live without
	Rotting                       // what is stored changes
	Shifting                      // clocks are wrong
	Crashing                      // clients die, not nodes
	Intercepting                  // single requests of clients are late or lost; nodes are unharmed
	Moving                        // replicas move between nodes, which are unharmed
	Raising                       // the cluster switches to newer formats and protocols for good; nodes are unharmed
	Holding                       // single messages or connections between nodes are late, and all others pass
)

// Links are those that a fault of links disturbs, seen from its targets.
type Links int

// The links of a kind, which add up. A scenario may add ToClients by itself: see Kind.TakesClients.
const (
	ToOthers  Links = 1 << iota // between a target and a node that is none
	ToTargets                   // between two targets
	ToClients                   // between clients and a target
)

// Targets are what a kind of fault can hit.
type Targets int

// Targets of a kind.
const (
	SomeNodes  Targets = iota // one node or several
	NotAll                    // as SomeNodes, but somebody must be left
	UsuallyAll                // as SomeNodes; all where a scenario names none
	OnlyAll                   // all nodes
	Pair                      // two nodes
	Clients                   // clients instead of nodes
)

// Release is the one of a node's server that a fault leaves it with.
type Release int

// Releases. A profile names the next one: Profile.Next.
const (
	SameRelease Release = iota
	NextRelease
	FirstRelease
)

// Of returns the profile that a node of server p has in this release.
func (r Release) Of(p servers.Profile) servers.Profile {
	if r == NextRelease && p.Next != nil {
		return *p.Next
	}
	return p
}

// Field is a parameter of a kind, under its name in a scenario.
type Field struct {
	Name    string
	Example string
	// Optional fields may be left out. Usual is what "every" is then.
	Optional bool
	Usual    time.Duration
	// Seeds draw a duration between Low and High, a number from Some, and their sign from Signs.
	// On real nodes the range of a duration is that of the scenario.Policy.
	Low, High time.Duration
	Some      []int
	Signs     []int
}

// Kind is a kind of fault. Other packages ask its columns and methods, and name a kind only to
// inject it. An unknown kind answers no to every question. CONTRIBUTING.md says how to add one.
type Kind struct {
	Name string
	// What is done, in a few words, and Why: what the cluster must cope with then.
	What, Why string
	// State is what a node is in the meantime, in a word or two.
	State string
	// Title is what texts call the fault where Name could be mistaken for something else.
	Title string

	Class   Class // for the run loop, the checkers and the reports
	Needs   Need  // of a cluster, which decides where the kind can run
	Links   Links
	Targets Targets
	Fields  []Field
	// Problem says what is wrong with the values of the fields, and suggests others; "" for nothing.
	Problem func(Parameters) (field, why, hint string)

	// Asked nodes are to end by themselves: by SIGTERM instead of SIGKILL.
	Asked bool
	// Release is what nodes that have ended are started with.
	Release Release
	// Fate is what becomes of the requests that an Intercepting fault hits.
	Fate history.Fate
	// LosesUnsynced says that records may be lost which a node had not synced to its disk.
	LosesUnsynced bool
	// Outage says that its targets are surely gone from its confirmation until it is healed. The
	// checkers judge failover then, and accuse a node that claims to have reached them.
	Outage bool
	// TearsFiles says that a profile's node may be left with incomplete files. The checkers excuse
	// that, and the run makes the repaired node lead.
	TearsFiles bool
	// FailsReads tells the checkers that a Straining disk is more than slow.
	FailsReads bool
	// HealsSlowly has the runner wait longer for the healing.
	HealsSlowly bool
	// HitsControllers lets scenarios aim it at a dedicated controller, which has no clients.
	HitsControllers bool
	// HarderOnAll kinds are drawn for all nodes at once, too.
	HarderOnAll bool
	// Low and High bound how long such faults of the simulator's seeds last, so that something
	// meets them.
	Low, High time.Duration
}

// Example is a fault of this kind for a cluster of three nodes, without its times, as the fields of
// a scenario: "kind: slow-disk, target: n2, factor: 20". The tests of all kinds inject it.
func (k Kind) Example() string {
	target := "n2"
	switch k.Targets {
	case OnlyAll, UsuallyAll:
		target = "all"
	case Pair:
		target = "n1+n2"
	case Clients:
		target = "clients"
	}
	text := "kind: " + k.Name + ", target: " + target
	for _, f := range k.Fields {
		if f.Example != "" {
			text += ", " + f.Name + ": " + f.Example
		}
	}
	return text
}

// Kinds lists all kinds, in the order of help.
func Kinds() []Kind { return slices.Clone(kinds) }

// KindNames lists their names.
func KindNames() []string {
	var names []string
	for _, k := range kinds {
		names = append(names, k.Name)
	}
	return names
}

// FieldNames lists the fields that belong to some kinds alone.
func FieldNames() []string {
	var names []string
	for _, k := range kinds {
		for _, f := range k.Fields {
			if !slices.Contains(names, f.Name) {
				names = append(names, f.Name)
			}
		}
	}
	return names
}

// KindOf is the kind with this name. Of an unknown one it knows no more than the name.
func KindOf(name string) Kind {
	for i := range kinds { // by index: a Kind is large, and the run loop asks with every input
		if kinds[i].Name == name {
			return kinds[i]
		}
	}
	return Kind{Name: name, State: name}
}

// Simple are the kinds that every driver can do, and that take nodes or companions away whole.
func Simple() []string { return []string{Kill, Pause, Partition} }

// Does reports whether a fault of this kind is of one of the classes.
func Does(kind string, classes ...Class) bool { return slices.Contains(classes, KindOf(kind).Class) }

// Lone reports whether a fault of this kind takes a node out of the game, or holds it, or cuts it off:
// two of these on one node would heal each other on a real cluster. The others may come on top of
// anything.
func (k Kind) Lone() bool { return k.Restarts() || k.Silences() }

// Silences reports whether its targets keep their memory and disk, but cannot be reached.
func (k Kind) Silences() bool { return k.Class == Freezing || k.Class == Cutting }

// SparesNodes reports whether it hits only messages, replicas or formats, and harms no node.
func (k Kind) SparesNodes() bool {
	return slices.Contains([]Class{Intercepting, Moving, Raising, Holding}, k.Class)
}

// OnlyKills reports whether it is a plain SIGKILL of its targets.
func (k Kind) OnlyKills() bool { return k.Needs == KillSignal }

// RestartsAll reports whether it takes all nodes down at once.
func (k Kind) RestartsAll() bool { return k.Restarts() && k.Targets == OnlyAll }

// Upgrades reports whether its targets come back with the next release.
func (k Kind) Upgrades() bool { return k.Release == NextRelease }

// ErasesDisk reports whether its targets come back without their records.
func (k Kind) ErasesDisk() bool { return k.Needs.Any(DataFolder) }

// CutsPower reports whether its targets die, and lose what they had not synced.
func (k Kind) CutsPower() bool { return k.Needs.Any(PowerSwitch) }

// LosesData reports whether it may take or change what its targets have stored.
func (k Kind) LosesData() bool { return k.ErasesDisk() || k.LosesUnsynced || k.Class == Rotting }

// Shimmed reports whether the reference broker injects it itself: see servers.Config.DiskFaults.
func (k Kind) Shimmed() bool { return k.Needs.Any(FaultShim | PowerSwitch | DiskCalls) }

// Simulated reports whether only the simulator has it.
func (k Kind) Simulated() bool { return k.Needs.Any(VirtualTime) }

// ByHand reports whether it hits only a user's own clients, so that no scenario has it.
func (k Kind) ByHand() bool { return k.Needs.Any(ForeignTap) }

// Takes reports whether a scenario can give it this field.
func (k Kind) Takes(field string) bool {
	return slices.ContainsFunc(k.Fields, func(f Field) bool { return f.Name == field })
}

// Restarts reports whether the targets of a fault of this kind may have to be started again.
func (k Kind) Restarts() bool {
	return k.Class == Ending || k.Class == Cycling || k.Class == Failing || k.Class == Rotting
}

// Away reports whether a fault of this kind separates its targets from everybody else, and does nothing
// more.
func (k Kind) Away() bool { return k.Class == Ending || k.Class == Freezing || k.Needs.Any(Isolation) }

// TakesClients reports whether a fault of this kind may extend to the links between clients and its
// targets.
func (k Kind) TakesClients() bool { return k.Links&ToOthers != 0 && k.Class != Holding }

// Lone reports whether faults of this kind are: see Kind.Lone.
func Lone(kind string) bool { return KindOf(kind).Lone() }

// HealEachOther reports whether faults of these two kinds on one node would end each other, be it
// simulated or not.
func HealEachOther(a, b string) bool {
	return a == b && !Does(a, Intercepting, Holding) || Lone(a) && Lone(b)
}

// Clash reports whether faults of these two kinds cannot be on one node of a real cluster at once: they
// would heal each other, or the one could not be brought about for the other. A slow or failing disk is
// made by the node itself, which must be there, and not frozen, to do so and to be asked what came of
// it. A slow process is stopped and resumed all the time, which would end a pause.
func Clash(a, b string) bool {
	needsNode := func(kind string) bool { return Does(kind, Straining, Slowing) }
	unreachable := func(kind string) bool { return Does(kind, Freezing, Cycling) }
	return HealEachOther(a, b) || needsNode(a) && unreachable(b) || needsNode(b) && unreachable(a)
}

// AnyClient stands for clients in Disturbs. No node has such an id: those of other servers begin
// with 0.
const AnyClient int32 = math.MinInt32

// Disturbs reports whether the fault is one of what goes from one node, or AnyClient, to another.
func (s Spec) Disturbs(from, to int32) bool {
	out, in := slices.Contains(s.Nodes, from), slices.Contains(s.Nodes, to)
	links := KindOf(s.Kind).Links
	if s.Clients {
		links |= ToClients
	}
	switch {
	case from == to || !in && !out || s.Way == WayIn && !in || s.Way == WayOut && !out:
		return false
	case !in && Does(s.Kind, Losing):
		return false // a sender that loses packets on their way out sends them again at once
	case from == AnyClient || to == AnyClient:
		return links&ToClients != 0
	case in && out:
		return links&ToTargets != 0
	}
	return links&ToOthers != 0
}

// DisturbsIn is Disturbs in a cluster that may have companions. To a node, the gateway is a client.
// Other companions are cut off with the nodes, but not slowed down.
func (s Spec) DisturbsIn(c servers.Config, from, to int32) bool {
	if s.Companion != "" {
		return s.Disturbs(from, to)
	}
	for _, end := range []*int32{&from, &to} {
		switch of := c.Companion(*end); {
		case of.IsGateway():
			*end = AnyClient
		case of != nil && !Does(s.Kind, Cutting):
			return false
		}
	}
	return s.Disturbs(from, to)
}
