package commands

import "soak/chaos"

// Broker is a broker's commands. Those that it does not have are "".
type Broker struct {
	ID                               int32
	Kill, Stop, Start, Pause, Resume string

	// Address is where a node behind a gateway serves clients; "" for any other broker.
	Address string
}

// offers are the commands by what they offer.
func (b Broker) offers() map[chaos.Need]string {
	return map[chaos.Need]string{chaos.KillSignal: b.Kill, chaos.StopSignal: b.Stop, chaos.Freezer: b.Pause}
}

// Kinds are the faults that the commands can bring about.
func (b Broker) Kinds() []string {
	var offer chaos.Need
	for need, command := range b.offers() {
		if command != "" {
			offer |= need
		}
	}
	return chaos.Offering(offer).Kinds()
}

// command brings a kind of fault about. It is "" if the kind needs anything else.
func (b Broker) command(kind string) string { return b.offers()[chaos.KindOf(kind).Needs] }

// WayBack are the commands that have the broker run again, whatever was done to it, in their order.
// The first ones may fail: a broker that is down cannot be resumed.
func (b Broker) WayBack() []string {
	var undo []string
	for _, command := range []string{b.Resume, b.Start} {
		if command != "" {
			undo = append(undo, command)
		}
	}
	return undo
}

// undo is WayBack after a fault of a kind: only a pause is to be resumed.
func (b Broker) undo(kind string) []string {
	if kind != chaos.Pause {
		b.Resume = ""
	}
	return b.WayBack()
}

// Returns reports whether the broker comes back by itself after it was killed or stopped. That ends
// the fault, and is no failure of it.
func (b Broker) Returns() bool { return b.Start == "" }
