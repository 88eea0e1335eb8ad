package control

import (
	"fmt"
	"hash/maphash"

	"soak/checkers/internal/judge"
	"soak/history"
)

// Kinds of violation of metadata-agreement.
const (
	KindEntriesDiffer = "entries-differ" // two nodes applied different entries at one raft index
	KindChangesDiffer = "changes-differ" // two nodes applied the same entry with different results, then or at an earlier index
	KindStatesDiffer  = "states-differ"  // two nodes have different hashes of their whole metadata
)

// MetadataAgreementID is the id in verdicts.
const MetadataAgreementID = "metadata-agreement"

// MetadataAgreement is a line of the table of checkers.
var MetadataAgreement = &judge.Entry{
	Info: judge.Info{
		ID: MetadataAgreementID, Family: MetadataAgreementID, Live: true,
		Short: "all nodes have the same metadata",
		What:  "all nodes have the same metadata at the same raft index",
	},
	Needs: judge.AuditEvents,
	Kinds: judge.Kinds{
		KindEntriesDiffer: "index",
		KindChangesDiffer: "index",
		KindStatesDiffer:  "index",
	},
	New: newMetadataAgreement,
}

// metadataAgreement compares the nodes' metadata. At one raft index every node, in each of its
// boots, must have the same state. The hash of an entry's result includes those of all entries
// before it. Two nodes that differ once differ at every later entry, so only the first difference
// of each pair is reported.
type metadataAgreement struct {
	judge.Base
	prints map[uint64]print          // index → hashes of the entry, from the first event that reported it
	states map[uint64]*history.Event // index → the first event that reported it
	told   map[disagreement]bool
	// If a snapshot replaced a node's state, the node must report the hash of its new state, and
	// another node must have reported one for the same index. Otherwise the restored state was not
	// checked.
	restored []*history.Event
	hashed   map[judge.Boot]map[uint64]bool // of boots that restored a snapshot: the indexes hashed since
	common   map[uint64]bool                // indexes with state hashes from two boots
	agreed   map[judge.Boot]uint64          // the last index at which its state equalled another boot's

	compared int64
}

// disagreement is a kind of difference between two boots of nodes.
type disagreement struct {
	kind        string
	first, this judge.Boot
}

// print holds two hashes of an applied entry, of what was committed and of its result, and the boot
// that reported them.
type print struct {
	entry, result uint64
	by            judge.Boot
}

func printOf(e *history.Event, a *history.Apply) print {
	type entry struct {
		term, attempt uint64
		proposer      int32
		command, key  string
	}
	type result struct {
		hash    uint64
		outcome string
	}
	return print{
		entry:  maphash.Comparable(hashSeed, entry{a.Term, a.Attempt, a.Proposer, a.Command, a.Key}),
		result: maphash.Comparable(hashSeed, result{a.Hash, a.Outcome}),
		by:     judge.Boot{Node: e.Node, Number: e.Boot},
	}
}

func newMetadataAgreement(b judge.Base) judge.Checker {
	return &metadataAgreement{
		Base:   b,
		prints: map[uint64]print{}, states: map[uint64]*history.Event{}, told: map[disagreement]bool{},
		hashed: map[judge.Boot]map[uint64]bool{}, common: map[uint64]bool{}, agreed: map[judge.Boot]uint64{},
	}
}

func (c *metadataAgreement) Event(e *history.Event) {
	life := judge.Boot{Node: e.Node, Number: e.Boot}
	if _, ok := judge.ReplacedBySnapshot(e); ok {
		c.restored = append(c.restored, e)
		if c.hashed[life] == nil {
			c.hashed[life] = map[uint64]bool{}
		}
	}
	switch b := e.Body.(type) {
	case *history.Apply:
		first, known := c.prints[b.Index]
		this := printOf(e, b)
		if !known {
			c.prints[b.Index] = this
			return
		}
		c.compared++
		switch {
		case first.entry != this.entry:
			c.differ(KindEntriesDiffer, b.Index, first.by, c.Entries().First(b.Index), e, "applied different entries")
		case first.result != this.result:
			c.differ(KindChangesDiffer, b.Index, first.by, c.Entries().First(b.Index), e, fmt.Sprintf("got different results from %s %s", b.Command, b.Key))
		}
	case *history.StateHash:
		if hashed := c.hashed[life]; hashed != nil {
			hashed[b.Index] = true
		}
		first, known := c.states[b.Index]
		if !known {
			c.states[b.Index] = e
			return
		}
		c.compared++
		if first.Node != e.Node || first.Boot != e.Boot {
			c.common[b.Index] = true
		}
		switch other := (judge.Boot{Node: first.Node, Number: first.Boot}); {
		case first.Body.(*history.StateHash).Hash != b.Hash:
			c.differ(KindStatesDiffer, b.Index, other, first, e, "hold different states")
		case other != life:
			c.agreed[other], c.agreed[life] = max(c.agreed[other], b.Index), max(c.agreed[life], b.Index)
		}
	}
}

// differ reports a difference between the first report of a thing and a later one. The first event
// is nil while the run goes on, because entries are not kept then.
func (c *metadataAgreement) differ(kind string, index uint64, by judge.Boot, first, second *history.Event, how string) {
	pair := disagreement{kind, by, judge.Boot{Node: second.Node, Number: second.Boot}}
	if c.told[pair] {
		return
	}
	c.told[pair] = true
	who := fmt.Sprintf("n%d and n%d", by.Node, second.Node)
	nodes := []int32{by.Node, second.Node}
	facts := judge.Facts{Index: index} // of two nodes, either may be the wrong one
	if by.Node == second.Node {
		facts = facts.By(by.Node)
		who, nodes = fmt.Sprintf("n%d in its boots %d and %d", by.Node, by.Number, second.Boot), nodes[:1]
	}
	evidence := []any{first, second}
	if first == nil {
		evidence = evidence[1:]
	}
	sentence := fmt.Sprintf("%s %s at raft index %d", who, how, index)
	if what := difference(kind, first, second); what != "" {
		sentence += ": " + what
	}
	for _, b := range []judge.Boot{pair.first, pair.this} {
		if origin := c.fromSnapshot(b, index); origin != "" {
			sentence += ". " + origin
		}
	}
	c.Report(kind, nodes, facts, sentence, evidence...)
}

// unproven names restored snapshots whose state was not compared with another node's. A node that
// was killed directly after the restore is not named.
func (c *metadataAgreement) unproven() (missing []string) {
	for _, e := range c.restored {
		life, index := judge.Boot{Node: e.Node, Number: e.Boot}, e.Body.(*history.Snapshot).Index
		switch {
		case !c.hashed[life][index] && c.Events().NextSeq(life) > e.Seq+1:
			missing = append(missing, fmt.Sprintf("n%d replaced its state by a snapshot of raft index %d in boot %d, and reported no hash of it", e.Node, index, e.Boot))
		case c.hashed[life][index] && !c.common[index]:
			missing = append(missing, fmt.Sprintf("n%d replaced its state by a snapshot of raft index %d in boot %d, and nobody else reported a hash of that index", e.Node, index, e.Boot))
		}
	}
	return missing
}

func (c *metadataAgreement) Finish() judge.Verdict {
	missing := c.unproven()
	if c.compared == 0 {
		missing = append(missing, "no raft index was seen to be applied twice")
	}
	v := c.Verdict(c.compared, "comparisons", fmt.Sprintf("all of %s at equal raft indexes agree", judge.Plural(c.compared, "comparison")), missing)
	if c.Totals.Violations == 0 && len(c.prints)+len(c.states) == 0 {
		v.Outcome, v.Reason = judge.NotApplicable, "the nodes do not report what they apply"
	}
	v.Measures = append(v.Measures, judge.Measure{Name: "raft indexes applied", Seen: int64(len(c.prints))}, judge.Measure{Name: "whole states hashed", Seen: int64(len(c.states))})
	if len(c.restored) > 0 {
		v.Measures = append(v.Measures, judge.Measure{Name: "snapshots restored", Seen: int64(len(c.restored))})
	}
	return v
}
