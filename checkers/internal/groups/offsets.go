package groups

import (
	"fmt"
	"hash/maphash"
	"maps"
	"math"
	"slices"

	"soak/checkers/internal/judge"
	"soak/history"
	"soak/internal/kafka/state"
)

// CommittedOffsetsID is the id in verdicts.
const CommittedOffsetsID = "committed-offsets"

// CommittedOffsets is a line of the table of checkers.
var CommittedOffsets = &judge.Entry{
	Info: judge.Info{
		ID: CommittedOffsetsID, Family: CommittedOffsetsID,
		Short: "no acknowledged commit is lost",
		What:  "a group's committed offset comes from its latest commit, and never from a refused or aborted commit",
	},
	Needs: judge.RecordsOf(history.KindOffsetCommit),
	Kinds: judge.Kinds{
		judge.KindOffsetLost:        "group partition offsets",
		judge.KindOffsetWentBack:    "group partition",
		judge.KindOffsetUncommitted: "group partition offsets",
	},
	Logs:    []string{judge.OffsetsLog, judge.TransactionsLog},
	Instant: true,
	New:     newCommittedOffsets,
}

// committedOffsets judges each partition of each group as a register. It takes one group at a time
// from the index, and reads its operations up to three times: to survey them, to judge the fetches,
// and to find where suspect answers came from.
type committedOffsets struct {
	judge.Base
	acks  nodeAcks
	boots nodeBoots

	settleEvery int // operations of a group between two searches; tests lower it

	fetched, acked int64
	missing        []string
}

func newCommittedOffsets(b judge.Base) judge.Checker {
	return &committedOffsets{Base: b, acks: nodeAcks{}, boots: nodeBoots{}, settleEvery: 256}
}

func (c *committedOffsets) Operation(op *history.Operation) { c.acks.add(op) }

func (c *committedOffsets) Event(e *history.Event) { c.boots.add(e) }

func (c *committedOffsets) Finish() judge.Verdict {
	var groups int64
	var unverified []string
	for _, name := range c.Operations().Groups() {
		g := c.group(name)
		g.survey()
		g.judge()
		g.explain()
		groups += int64(judge.Btoi(g.acked))
		if g.acked && !g.verified() {
			unverified = append(unverified, name)
		}
	}
	if attemptsMissing(c.Shared) {
		c.missing = append(c.missing, endsEarly)
	}
	if groups == 0 {
		c.missing = append(c.missing, "no commit was acknowledged")
	}
	for _, name := range unverified {
		c.missing = append(c.missing, fmt.Sprintf("group %s lacks a final fetch of all that it committed", name))
	}
	holds := fmt.Sprintf("some order of the commits explains every fetched offset of %s", judge.Plural(groups, "group"))
	c.EarliestFirst()
	v := c.Verdict(c.fetched, "fetched offsets", holds, c.missing)
	var stale int64
	for _, x := range v.Excused {
		stale += x.Count * int64(judge.Btoi(x.Excuse == judge.ExcuseDeposed))
	}
	v.Measures = append(v.Measures, judge.Measure{Name: "groups", Seen: groups}, judge.Measure{Name: "acknowledged commits", Seen: c.acked},
		judge.Measure{Name: "stale answers of deposed coordinators", Seen: stale})
	return v
}

// groupOffsets is the work on one group.
type groupOffsets struct {
	checker *committedOffsets
	name    string
	log     *judge.OperationLog

	// horizons[i] is the earliest Invoke of all operations from number i*settleEvery on.
	horizons []int64
	service  service
	acked    bool
	// dropsMetadata: a fetch had shorter metadata than any commit. bare: so only offsets count.
	dropsMetadata, bare bool

	// Partitions with the same history share the register of the first, which alone is listed.
	registers map[judge.Partition]*offsetRegister
	ordered   []*offsetRegister

	suspects  []*offsetSuspect
	undecided bool
}

func (c *committedOffsets) group(name string) *groupOffsets {
	return &groupOffsets{checker: c, name: name, log: c.Operations().Commits(name), registers: map[judge.Partition]*offsetRegister{}}
}

// survey finds what the search must know in advance.
func (g *groupOffsets) survey() {
	type step struct {
		before uint64
		record int
		offsetValue
		outcome history.Outcome
	}
	seed, histories := maphash.MakeSeed(), map[judge.Partition]uint64{}
	shortestSent, shortestGot, longestGot := math.MaxInt, math.MaxInt, 0 // metadata
	for record, op := range g.log.All() {
		if record%g.checker.settleEvery == 0 {
			g.horizons = append(g.horizons, op.Invoke)
		}
		last := &g.horizons[len(g.horizons)-1]
		*last = min(*last, op.Invoke)
		g.service.add(op)
		if commit, ok := op.Payload().(*history.OffsetCommitOp); ok && slices.ContainsFunc(commit.Offsets, offsetOK) {
			g.acked = true
			g.checker.acked++
		}
		for _, o := range offsetsOf(op) {
			p := o.TopicPartition
			histories[p] = maphash.Comparable(seed, step{histories[p], record, valueOf(o), o.Outcome})
			if _, commits := op.Payload().(*history.OffsetCommitOp); commits {
				shortestSent = min(shortestSent, len(o.Metadata))
			} else if offsetOK(o) && o.Offset >= 0 {
				shortestGot, longestGot = min(shortestGot, len(o.Metadata)), max(longestGot, len(o.Metadata))
			}
		}
	}
	g.dropsMetadata = shortestGot < shortestSent && shortestSent < math.MaxInt
	// A server that has once returned it all does not differ from Kafka: it has lost something.
	g.bare = g.checker.Traits().MayDropCommitMetadata && g.dropsMetadata && longestGot < shortestSent
	if g.bare {
		g.checker.Differ("OffsetFetch does not return all of a commit's metadata, so only offsets were compared")
	}
	g.horizons = append(g.horizons, math.MaxInt64)
	for i := len(g.horizons) - 2; i >= 0; i-- {
		g.horizons[i] = min(g.horizons[i], g.horizons[i+1])
	}
	g.service.sort()
	first := map[uint64]*offsetRegister{}
	for _, p := range slices.SortedFunc(maps.Keys(histories), state.ComparePartitions) {
		if r := first[histories[p]]; r != nil {
			r.partitions++
			continue
		}
		r := newOffsetRegister(g, p)
		first[histories[p]], g.registers[p], g.ordered = r, r, append(g.ordered, r)
	}
}

func offsetOK(o history.GroupOffset) bool { return o.Outcome == history.OK }

func offsetsOf(op *history.Operation) []history.GroupOffset {
	switch p := op.Payload().(type) {
	case *history.OffsetCommitOp:
		return p.Offsets
	case *history.OffsetFetchOp:
		return p.Offsets
	}
	return nil
}

// judge passes every commit and fetch to its register.
func (g *groupOffsets) judge() {
	c := g.checker
	stream := commitStream{group: g, write: (*offsetRegister).write, fetch: g.fetch, settle: func(horizon int64) {
		for _, r := range g.ordered {
			r.settle(horizon)
		}
	}}
	stream.run()
	if stream.endless > 0 && !attemptsMissing(c.Shared) {
		c.missing = append(c.missing, fmt.Sprintf("group %s has %s whose transaction was not recorded", g.name, judge.Plural(stream.endless, "commit")))
	}
	if g.undecided {
		c.missing = append(c.missing, fmt.Sprintf("the search for an order of the commits of group %s ran out of its budget", g.name))
	}
}

func (g *groupOffsets) fetch(record int, op *history.Operation, p *history.OffsetFetchOp) {
	c := g.checker
	f := &offsetFetch{record: record, node: op.Node, call: op.Invoke, ret: op.Complete, final: p.Final, plain: !p.Stable && !p.Final}
	for _, o := range p.Offsets {
		if r := g.registers[o.TopicPartition]; r != nil && offsetOK(o) {
			r.read(offsetRead{g.valueOf(o), f})
			c.fetched += r.partitions
		}
	}
}

// verified reports whether a final fetch followed the commits of each partition.
func (g *groupOffsets) verified() bool {
	return !slices.ContainsFunc(g.ordered, func(r *offsetRegister) bool { return r.lastAcked > r.lastFinal })
}
