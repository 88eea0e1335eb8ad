package checkers

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"soak/chaos"
	"soak/history"
)

// exemption says why the records of a partition are no longer guaranteed, in a cluster that does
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
type exemption struct {
	why    string
	from   int64 // the first fault that may have cost records
	until  int64 // records that are sent later are guaranteed again
	erased bool  // by the loss of a disk, whatever was synced (erased.go)
}

// unsynced lists the exempt partitions. A registration counts only if the fault struck the node
// since its last one. Others are normal restarts, which lose nothing. If clocks were changed, any
// registration counts, and the clients' clock gives the end.
func (s *shared) unsynced() map[partition]exemption {
	out := s.erased()
	var losses []*history.Fault // faults that may have cost a node its unsynced records
	for _, f := range s.Faults() {
		if s.run.Contract.Flush == "none" && f.Asked != 0 && chaos.KindOf(f.Kind).LosesUnsynced {
			losses = append(losses, f)
		}
	}
	if len(losses) == 0 {
		return out
	}
	trusted := s.mayTrustClocks()
	isr := map[partition][]int32{}
	registered := map[int32]int64{} // when each node last registered
	s.Entries().InOrder(func(_ *history.Event, a *history.Apply) {
		if a.Outcome != history.Applied {
			return
		}
		for _, ch := range a.Changes {
			isr[partition{Topic: ch.Topic, Number: ch.Partition}] = ch.ISR
		}
		id, is := registration(a)
		if !is {
			return
		}
		before, now := registered[id], s.Entries().Time(a.Index)
		registered[id] = now
		i := slices.IndexFunc(losses, func(f *history.Fault) bool {
			return slices.Contains(f.Nodes, id) && (!trusted || f.Asked <= now && (f.Healed == 0 || f.Healed >= before))
		})
		if i < 0 {
			return
		}
		for p, members := range isr {
			if len(members) != 1 || members[0] != id {
				continue
			}
			x := out[p]
			if x.why == "" {
				x.why = fmt.Sprintf("%s was the last in-sync replica of %s when it came back after fault %d, %s", node(id), p, losses[i].ID, losses[i].Plain())
			}
			x.from = min(cmp.Or(x.from, never), losses[i].Asked)
			if trusted {
				x.until = max(x.until, now)
			} else {
				x.until = max(x.until, s.servesAgain(p, id, losses))
			}
			out[p] = x
		}
	})
	return out
}

// servesAgain is when a partition had first acknowledged a send that began after the last of a
// node's losses was healed. The node had registered by then.
func (s *shared) servesAgain(p partition, id int32, losses []*history.Fault) int64 {
	var healed int64
	for _, f := range losses {
		if slices.Contains(f.Nodes, id) {
			healed = max(healed, cmp.Or(f.Healed, never))
		}
	}
	first := int64(never)
	for _, op := range s.Operations().Sends(p).All() {
		if ordered(op) && op.Invoke > healed {
			first = min(first, op.Complete)
		}
	}
	return first
}

// mayRewind reports whether a partition may lose the end of its log, and use offsets again.
func (s *shared) mayRewind(p partition) bool {
	return s.run.Contract.Unclean || s.exempt()[p].why != ""
}

func (s *shared) findUnsynced(a *anomaly) (grounds, bool) { return s.findExempt(a, false) }

func (s *shared) findErased(a *anomaly) (grounds, bool) { return s.findExempt(a, true) }

// findExempt covers an anomaly that rests on records which its partition may have lost, unless it
// was over before the loss. If it names only a topic, any partition of that counts.
func (s *shared) findExempt(a *anomaly, erased bool) (grounds, bool) {
	if a.written == 0 {
		return grounds{}, false
	}
	var among []partition
	if n := a.Facts.Partition; n != nil {
		among = []partition{{Topic: a.Facts.Topic, Number: *n}}
	} else {
		among = slices.SortedFunc(maps.Keys(s.exempt()), partition.Compare)
	}
	for _, p := range among {
		x := s.exempt()[p]
		if x.why != "" && p.Topic == a.Facts.Topic && x.erased == erased && a.written <= x.until && !a.overBefore(x.from) {
			return grounds{place: p.String(), window: window{to: x.until}, why: s.unclaimed([]partition{p})}, true
		}
	}
	return grounds{}, false
}

// unclaimed says in one sentence which partitions are exempt; "" if none is.
func (s *shared) unclaimed(among []partition) string {
	exempt := s.exempt()
	var parts []partition
	for _, p := range among {
		if exempt[p].why != "" {
			parts = append(parts, p)
		}
	}
	if len(parts) == 0 {
		return ""
	}
	slices.SortFunc(parts, partition.Compare)
	names := make([]string, len(parts))
	for i, p := range parts {
		names[i] = p.String()
	}
	text := strings.Join(names, ", ")
	if len(names) > maxListed {
		text = fmt.Sprintf("%s and %d more", strings.Join(names[:maxListed], ", "), len(names)-maxListed)
	}
	first, because := exempt[parts[0]], "they were not synced"
	if first.erased {
		because = "every copy in sync was destroyed"
	}
	return fmt.Sprintf("records of %s are exempt, because %s: %s", text, because, first.why)
}
