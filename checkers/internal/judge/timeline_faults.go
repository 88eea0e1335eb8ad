package judge

import (
	"cmp"
	"slices"

	"soak/chaos"
	"soak/history"
)

// The part of the timeline that follows from Soak's own faults. A fault may have had an effect from
// its request until the cluster has recovered. It surely had one only from its confirmation until
// the request to heal it. The first excuses a server, and the second is evidence against it.

// Struck reports whether a fault of which is holds, or the recovery from it, may reach into a time.
func (t *Timeline) Struck(w Window, is func(*history.Fault) bool) bool {
	return slices.ContainsFunc(t.s.Faults(), func(f *history.Fault) bool {
		return Overlapping(f, Window{From: w.From - t.settle, To: w.To}) && is(f)
	})
}

// Overlapping reports whether a fault may have been in effect at some instant of a time.
func Overlapping(f *history.Fault, w Window) bool {
	return f.Asked != 0 && f.Asked <= w.To && cmp.Or(f.Healed, Never) >= w.From
}

// outage is the time in which a fault surely kept its nodes from the others.
type outage struct {
	Window
	fault *history.Fault
}

func (t *Timeline) readOutages() (out []outage) {
	for _, f := range t.s.Faults() {
		k := chaos.KindOf(f.Kind)
		surelyApart := k.Outage
		if k.Class == chaos.Cutting {
			surelyApart = (k.Outage || k.Targets == chaos.OnlyAll) && t.traits.cutsAllPorts
		}
		if !f.Proven() || f.Observed || !surelyApart {
			continue
		}
		w := Window{From: f.Effective, To: f.Effective + f.Lasted()}
		for _, other := range t.s.Faults() {
			// Two faults of one node may heal each other.
			if other != f && Overlapping(other, w) && len(Except(f.Nodes, other.Nodes)) < len(f.Nodes) && chaos.Clash(f.Kind, other.Kind) {
				w.To = min(w.To, other.Asked)
			}
		}
		if w.From < w.To {
			out = append(out, outage{w, f})
		}
	}
	return out
}

// Unreachable is a confirmed fault that kept a peer from all that a node sent, throughout a time.
// It is nil if there is none. With a node of -1, only a peer that is down or frozen counts.
func (t *Timeline) Unreachable(peer, node int32, w Window) *history.Fault {
	for _, o := range t.outages() {
		if w.From < o.From || o.To < w.To || peer == node {
			continue
		}
		hit := slices.Contains(o.fault.Nodes, peer)
		if k := chaos.KindOf(o.fault.Kind); k.Class == chaos.Cutting {
			onOtherSide := k.Targets == chaos.OnlyAll || hit != slices.Contains(o.fault.Nodes, node)
			hit = node >= 0 && onOtherSide
		}
		if hit {
			return o.fault
		}
	}
	return nil
}

// Outages are the times in which Unreachable may find a fault. They are disjoint and ascending.
func (t *Timeline) Outages() []Window {
	var all []Window
	for _, o := range t.outages() {
		all = append(all, o.Window)
	}
	always := []Window{{From: 1, To: Never}}
	return Without(always, Without(always, all))
}

// MayFailClients reports whether faults can excuse that a node gave an error which clients do not
// retry. A cluster exists to bear the faults of other nodes, and planned restarts. So it takes a
// fault of the node itself, of something that all nodes need, or the loss of its majority.
//
// It is true if the run does not show all faults, or which node responded. It is also true on
// the known servers, whose coordinators pass on the errors of other nodes.
func (t *Timeline) MayFailClients(node int32, w Window) bool {
	run := t.s.Run
	if !run.IsNode(node) || !t.traits.OwnCluster || t.traits.OneAddress || t.traits.KnownServer || t.s.HistoryCut() {
		return true
	}
	near := Window{From: w.From - t.Slack, To: w.To}
	if StallIn(t.s.StallWindows(), near) != nil || w.From < run.Phase("steady").Start {
		return true
	}
	var hit []int32
	for _, f := range t.s.Faults() {
		if !Overlapping(f, near) || f.Request != "" || chaos.Needs(f.Kind, chaos.StopSignal) {
			continue
		}
		ofController := slices.ContainsFunc(f.Nodes, func(id int32) bool { return int(id) > run.Nodes })
		if len(f.Nodes) == 0 || slices.Contains(f.Nodes, node) || ofController {
			return true
		}
		hit = append(hit, Except(f.Nodes, hit)...)
	}
	return !run.Spares(hit)
}
