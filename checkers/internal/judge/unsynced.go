package judge

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"soak/history"
	"soak/internal/kafka/state"
	"soak/internal/text/english"
)

// Exemption says why the records of a partition are no longer guaranteed, in a cluster that does
// not sync records before it acknowledges them (`flush: none`). docs/checkers.md calls these
// partitions exempt.
//
// An acknowledged record is then written on every member of the ISR, but synced on none. Killing a
// process loses nothing. A broker that may have lost records leaves the ISR while another member
// remains. One case is left: the last member comes back from a power loss, and leads with what its
// disk has kept. From then on, earlier records of this partition are not guaranteed. All other
// records are.
//
// This relies on the nodes' own events, which metadata-agreement and epoch-monotonic check.
type Exemption struct {
	Why    string
	From   int64 // the first fault that may have cost records
	Until  int64 // records that are sent later are guaranteed again
	Erased bool  // by the loss of a disk, whatever was synced (erased.go)
	// AckedStay: the acknowledged records of a record partition are still guaranteed (eligible.go).
	AckedStay bool
}

// unsynced lists the exempt partitions. A registration counts only if the fault struck the node
// since its last one. Others are normal restarts, which lose nothing. If clocks were changed, any
// registration counts, and the clients' clock gives the end.
func (s *Shared) unsynced() map[Partition]Exemption {
	out := s.erased()
	var losses []*history.Fault // faults that may have cost a node its unsynced records
	for _, f := range s.Faults() {
		if s.Run.Contract.Flush == "none" && f.Asked != 0 && s.LosesUnsynced(f) {
			losses = append(losses, f)
		}
	}
	if len(losses) == 0 {
		return out
	}
	trusted := s.MayTrustClocks()
	for _, r := range s.Timeline().registrations {
		i := slices.IndexFunc(losses, func(f *history.Fault) bool {
			return slices.Contains(f.Nodes, r.node) && (!trusted || Overlapping(f, Window{From: r.before, To: r.at}))
		})
		if i < 0 {
			continue
		}
		for _, p := range s.Timeline().aloneInSync(r.node, r.index) {
			x := out[p]
			if x.Why == "" || x.AckedStay {
				x.Erased, x.AckedStay = false, false
				x.Why = fmt.Sprintf("%s was the last in-sync replica of %s when it came back after fault %d, %s", NodeName(r.node), p, losses[i].ID, losses[i].Plain())
			}
			x.From, x.Until = min(cmp.Or(x.From, Never), losses[i].Asked), max(x.Until, s.backAt(p, r, losses))
			out[p] = x
		}
	}
	return out
}

// backAt is a time by which a node had registered. If clocks were changed, that is when a partition
// first acknowledged a send that began after the last of the node's losses was healed.
func (s *Shared) backAt(p Partition, r registration, losses []*history.Fault) int64 {
	if s.MayTrustClocks() {
		return r.at
	}
	var healed int64
	for _, f := range losses {
		if slices.Contains(f.Nodes, r.node) {
			healed = max(healed, cmp.Or(f.Healed, Never))
		}
	}
	first := int64(Never)
	for _, op := range s.Operations().Sends(p).All() {
		if HasOffsets(op) && op.Invoke > healed {
			first = min(first, op.Complete)
		}
	}
	return first
}

// MayRewind reports whether a partition may lose the end of its log, and use offsets again.
func (s *Shared) MayRewind(p Partition) bool {
	return s.Run.Contract.Unclean || s.Exempt()[p].Why != ""
}

func (s *Shared) FindUnsynced(a *Anomaly) (Grounds, bool) { return s.findExempt(a, false) }

func (s *Shared) FindErased(a *Anomaly) (Grounds, bool) { return s.findExempt(a, true) }

// findExempt covers an anomaly that rests on records which its partition may have lost, unless it
// was over before the loss. If it names only a topic, any partition of that counts.
func (s *Shared) findExempt(a *Anomaly, erased bool) (Grounds, bool) {
	if a.Written == 0 {
		return Grounds{}, false
	}
	var among []Partition
	if n := a.Facts.Partition; n != nil {
		among = []Partition{{Topic: a.Facts.Topic, Partition: *n}}
	} else {
		among = slices.SortedFunc(maps.Keys(s.Exempt()), state.ComparePartitions)
	}
	for _, p := range among {
		x := s.Exempt()[p]
		if x.AckedStay && !slices.Contains(ofUnacknowledged, a.Kind) {
			continue
		}
		if x.Why != "" && p.Topic == a.Facts.Topic && x.Erased == erased && a.Written <= x.Until && !a.overBefore(x.From) {
			return Grounds{Place: p.String(), Window: Window{To: x.Until}, Why: s.Unclaimed([]Partition{p})}, true
		}
	}
	return Grounds{}, false
}

// Unclaimed says in one sentence which partitions are exempt; "" if none is.
func (s *Shared) Unclaimed(among []Partition) string {
	exempt := s.Exempt()
	var parts []Partition
	for _, p := range among {
		if exempt[p].Why != "" {
			parts = append(parts, p)
		}
	}
	if len(parts) == 0 {
		return ""
	}
	slices.SortFunc(parts, state.ComparePartitions)
	names := make([]string, len(parts))
	for i, p := range parts {
		names[i] = p.String()
	}
	text := english.Some(names, MaxListed)
	first, because := exempt[parts[0]], "they were not synced"
	if first.AckedStay {
		return fmt.Sprintf("unreplicated changes of %s are exempt, because their only copy was destroyed: %s", text, first.Why)
	}
	if first.Erased {
		because = "every copy in sync was destroyed"
	}
	return fmt.Sprintf("records of %s are exempt, because %s: %s", text, because, first.Why)
}
