package control

import (
	"fmt"
	"hash/maphash"
	"maps"
	"slices"
	"strings"

	"soak/checkers/internal/judge"
	"soak/history"
)

// Kinds of violation of single-leader-proposing.
const (
	KindCheckByOther    = "check-by-non-leader"    // a node ran a check of partition leaders, and was not the term's active controller
	KindProposalByOther = "proposal-by-non-leader" // a node attempted a proposal, and was not the term's active controller
	KindTwoLeaders      = "two-leaders"            // two nodes led one raft term, or acted as its leader
	KindForeignProposer = "foreign-proposer"       // a committed entry was proposed by a node that did not lead the entry's term
	KindTwiceElected    = "elected-twice"          // two elections for one partition epoch were committed, even if one was then refused
)

// familyLeadership is the Info.Family of the checkers that see one defect from several sides.
const familyLeadership = "leadership"

// SingleLeaderProposingID is the id in verdicts.
const SingleLeaderProposingID = "single-leader-proposing"

// SingleLeaderProposing is a line of the table of checkers.
var SingleLeaderProposing = &judge.Entry{
	Info: judge.Info{
		ID: SingleLeaderProposingID, Family: familyLeadership, Live: true,
		Short: "only the controller checks and proposes",
		What:  "only the active controller looks for failed partition leaders and proposes metadata changes; no election is committed twice",
	},
	Needs: judge.LeaderChecks,
	Kinds: judge.Kinds{
		KindCheckByOther:    "at_fault term",
		KindProposalByOther: "at_fault term",
		KindTwoLeaders:      "term",
		KindForeignProposer: "at_fault term index",
		KindTwiceElected:    "partition term index",
	},
	New: newSingleLeader,
}

// singleLeader checks the first property that the bug behind this project violated
// (docs/architecture.md): in each term one node acts, and it is the raft leader.
type singleLeader struct {
	judge.Base
	actors    map[uint64][]*history.Event // term → the first check or proposal of each node that reports to be leader
	commits   map[entryKey]*commit        // nil: the entry is checked
	waiting   map[uint64][]*commit        // term → entries, as long as the term's leader is unknown
	elections elections
	passages  map[judge.Boot]int // number of snapshots that replaced the state in a boot

	checks, proposals int64
	unnamed           int64 // entries that name no proposer
}

// hashSeed is for hashes of what need not be kept itself. They mean something in this process
// alone.
var hashSeed = maphash.MakeSeed()

// entryKey identifies a committed entry by its index, its term and a hash of the rest. Three nodes
// report each entry, and again after a restart. A night has a quarter of a million entries, so only
// the key of most is kept.
type entryKey struct{ index, term, rest uint64 }

func keyOf(a *history.Apply) entryKey {
	rest := struct {
		proposer      int32
		boot, attempt uint64
		command, key  string
	}{a.Proposer, a.ProposerBoot, a.Attempt, a.Command, a.Key}
	return entryKey{a.Index, a.Term, maphash.Comparable(hashSeed, rest)}
}

// commit is a committed entry that is not fully checked yet, with the first event that reported it.
type commit struct {
	entryKey
	command, key, outcome string
	epoch                 int32 // expected
	elects                bool  // the entry elects a partition leader
	proposer              int32
	time                  int64
	line                  string // evidence; the event itself would take twice the memory
	seenBy                []passage
}

func newCommit(key entryKey, e *history.Event, a *history.Apply) *commit {
	return &commit{
		entryKey: key, command: strings.Clone(a.Command), key: strings.Clone(a.Key), outcome: strings.Clone(string(a.Outcome)), epoch: a.ExpectedEpoch, elects: ofElection(a),
		proposer: a.Proposer, time: e.Time, line: judge.EventLine(e),
	}
}

// passage is a part of a boot in which a node applied one entry after the other. A snapshot that
// the node installs begins a new passage, because the node does not report the entries in it.
type passage struct {
	judge.Boot
	snapshots int
}

func newSingleLeader(b judge.Base) judge.Checker {
	return &singleLeader{
		Base:   b,
		actors: map[uint64][]*history.Event{}, commits: map[entryKey]*commit{}, waiting: map[uint64][]*commit{},
		elections: newElections(), passages: map[judge.Boot]int{},
	}
}

func (c *singleLeader) Event(e *history.Event) {
	switch b := e.Body.(type) {
	case *history.RoleChange:
		c.role(e, b)
	case *history.LeaderCheck:
		c.checks++
		if b.Role != history.RoleLeader {
			what := "ran a partition leader check"
			if b.Checked != "" {
				what = "checked the leader of " + b.Checked
			}
			c.Report(KindCheckByOther, []int32{e.Node}, judge.DoneBy(e),
				fmt.Sprintf("n%d %s in term %d while its raft role was %s", e.Node, what, b.Term, b.Role), e)
			return
		}
		c.acts(e, b.Term)
	case *history.Propose:
		c.proposals++
		if b.Role != history.RoleLeader {
			c.Report(KindProposalByOther, []int32{e.Node}, judge.DoneBy(e),
				fmt.Sprintf("n%d tried to propose %s %s in term %d while its raft role was %s (%s)", e.Node, b.Command, b.Key, b.Term, b.Role, b.Outcome), e)
			return
		}
		c.acts(e, b.Term)
	case *history.Apply:
		c.apply(e, b)
	case *history.Snapshot:
		if _, ok := judge.ReplacedBySnapshot(e); ok {
			c.passages[judge.Boot{Node: e.Node, Number: e.Boot}]++
		}
	}
}

func (c *singleLeader) role(e *history.Event, r *history.RoleChange) {
	if r.Role != history.RoleLeader {
		return
	}
	other := c.Leaders().Elected(r.Term)
	if other.Node != e.Node {
		c.Report(KindTwoLeaders, []int32{other.Node, e.Node}, judge.Facts{Term: r.Term},
			fmt.Sprintf("n%d and n%d both led raft term %d", other.Node, e.Node, r.Term), other, e)
	}
	if other != e {
		return
	}
	for _, actor := range c.actors[r.Term] {
		c.compare(actor, r.Term)
	}
	for _, entry := range c.waiting[r.Term] {
		c.proposer(entry)
		if !entry.elects {
			c.commits[entry.entryKey] = nil
		}
	}
	delete(c.waiting, r.Term)
}

// acts takes a check or proposal by a node that reports to be the leader of the term.
func (c *singleLeader) acts(e *history.Event, term uint64) {
	for _, other := range c.actors[term] {
		if other.Node == e.Node {
			return
		}
	}
	if c.Leaders().Leader(term) == 0 && len(c.actors[term]) > 0 {
		other := c.actors[term][0]
		c.Report(KindTwoLeaders, []int32{other.Node, e.Node}, judge.Facts{Term: term},
			fmt.Sprintf("n%d and n%d both acted as active controller of term %d", other.Node, e.Node, term), other, e)
	}
	c.actors[term] = append(c.actors[term], e)
	c.compare(e, term)
}

// compare compares a node that acted as leader with the term's raft leader, if that is known.
func (c *singleLeader) compare(actor *history.Event, term uint64) {
	leader := c.Leaders().Leader(term)
	if leader == 0 || leader == actor.Node {
		return
	}
	kind, what := KindCheckByOther, "ran a partition leader check"
	if _, ok := actor.Body.(*history.Propose); ok {
		kind, what = KindProposalByOther, "proposed"
	}
	c.Report(kind, []int32{actor.Node}, judge.DoneBy(actor),
		fmt.Sprintf("n%d %s as leader of term %d, whose active controller is n%d", actor.Node, what, term, leader), c.Leaders().Elected(term), actor)
}

func (c *singleLeader) apply(e *history.Event, a *history.Apply) {
	life := judge.Boot{Node: e.Node, Number: e.Boot}
	by := passage{life, c.passages[life]}
	for _, done := range c.elections.boundary(a, by, c.Events().Complete(life)) {
		c.commits[done] = nil
	}
	if a.Command == "" || a.Command == "empty" || a.Command == history.CarriedOver {
		return // raft's own entry at the beginning of a term, or Soak's at that of a round
	}
	key := keyOf(a)
	entry, known := c.commits[key]
	if !known {
		leader := c.Leaders().Leader(a.Term)
		waits := a.Proposer != 0 && leader == 0
		if waits || ofElection(a) || a.Proposer != 0 && a.Proposer != leader {
			entry = newCommit(key, e, a)
		}
		switch {
		case a.Proposer == 0:
			c.unnamed++
		case waits:
			c.waiting[a.Term] = append(c.waiting[a.Term], entry)
		case entry != nil:
			c.proposer(entry)
		}
		if entry != nil && !waits && !entry.elects {
			entry = nil
		}
		c.commits[key] = entry
	}
	if entry == nil {
		return
	}
	if !slices.Contains(entry.seenBy, by) {
		entry.seenBy = append(entry.seenBy, by)
		if pair := c.elections.add(entry, by); pair != nil {
			c.Violate(twiceElected(pair, entry))
		}
	}
}

// proposer compares a committed entry's proposer with the leader of its term, which must be known.
func (c *singleLeader) proposer(entry *commit) {
	leader := c.Leaders().Elected(entry.term)
	if entry.proposer == leader.Node {
		return
	}
	c.Violate(judge.Violation{
		Kind: KindForeignProposer, Time: entry.time, Nodes: []int32{entry.proposer}, Evidence: []string{judge.EventLine(leader), entry.line},
		Facts:    judge.Facts{Term: entry.term, Index: entry.index}.By(entry.proposer),
		Sentence: fmt.Sprintf("the committed entry %d (%s %s) was proposed by n%d, but the active controller of its term %d is n%d", entry.index, entry.command, entry.key, entry.proposer, entry.term, leader.Node),
	})
}

func twiceElected(first, second *commit) judge.Violation {
	if first.index > second.index {
		first, second = second, first
	}
	v := judge.Violation{
		Kind: KindTwiceElected, Time: second.time, Nodes: []int32{first.proposer}, Evidence: []string{first.line, second.line},
		Sentence: fmt.Sprintf("%s was elected a leader twice for partition epoch %d: entries %d by n%d (%s) and %d by n%d (%s)",
			first.key, first.epoch, first.index, first.proposer, first.outcome, second.index, second.proposer, second.outcome),
	}
	v.Facts = judge.AboutKey(second.key)
	v.Facts.Term, v.Facts.Index = second.term, second.index
	if second.proposer != first.proposer {
		v.Nodes = append(v.Nodes, second.proposer)
	} else if second.proposer != 0 {
		v.Facts = v.Facts.By(second.proposer)
	}
	return v
}

func (c *singleLeader) Finish() judge.Verdict {
	gaps := c.EventGaps()
	if len(gaps) == 0 {
		for _, pair := range c.elections.unordered() {
			c.Violate(twiceElected(pair[0], pair[1]))
		}
	}
	var missing []string
	if c.checks == 0 {
		missing = append(missing, "no partition leader check was seen")
	}
	missing = append(missing, gaps...)
	for _, term := range slices.Sorted(maps.Keys(c.waiting)) {
		missing = append(missing, fmt.Sprintf("the active controller of term %d is unknown, and %s in it", term, countEntries(len(c.waiting[term]))))
	}
	if c.unnamed > 0 {
		missing = append(missing, fmt.Sprintf("committed entries without a proposer: %d", c.unnamed))
	}
	checked := c.checks + c.proposals + int64(len(c.commits))
	v := c.Verdict(checked, "checks, proposals and entries",
		fmt.Sprintf("in each of %s only its leader checked and proposed", judge.Plural(int64(len(c.Leaders().Terms())), "raft term")), missing)
	v.Measures = append(v.Measures,
		judge.Measure{Name: "leader checks", Seen: c.checks}, judge.Measure{Name: "proposals", Seen: c.proposals},
		judge.Measure{Name: "committed entries", Seen: int64(len(c.commits))}, judge.Measure{Name: "terms", Seen: int64(len(c.Leaders().Terms()))},
		judge.Measure{Name: "elections", Seen: c.elections.count})
	return v
}

func countEntries(n int) string {
	if n == 1 {
		return "1 entry was committed"
	}
	return fmt.Sprintf("%d entries were committed", n)
}
