package report

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"soak/checkers"
	"soak/history"
	"soak/internal/kafka/operror"
	"soak/internal/kafka/state"
	"soak/results/internal/groupstats"
	"soak/results/internal/lineage"
	"soak/results/internal/serverlog"
	"soak/results/internal/timing"
	"soak/results/words"
)

// Input is what a report is drawn from.
type Input struct {
	Dir    string           // the run folder
	Run    *history.Run     // nil if run.json is missing or cannot be read
	Report *checkers.Report // nil if there is no verdict
	Notes  []string         // what is wrong with the folder, as far as the caller knows

	ServerLog *serverlog.Log // the folder's, if the caller has read it
}

// collected is what one pass over the folder gave. The page is made of it: what is exported is for
// page.html.
type collected struct {
	Input
	From, To int64   // of the time axis
	Nodes    []int32 // of the cluster
	Writers  Writers

	faults   []history.Fault
	cells    cells
	states   states
	statesOf map[int32][]stretch // of the nodes
	outages  *outages            // of writes
	reads    *outages            // of an attached cluster
	back     *timing.RecoveryTracker
	stories  []*story
	squeeze  int // 1, 2, 4, …: the page shows only so small a part of what the bounds allow
	sends    []*sends
	app      appLanes
	stats    groupstats.Stats
	groups   map[string]*groupLanes // those that are drawn, by name

	serverLog *serverlog.Log
	onlyFacts bool // no page is drawn, so latencies are not counted

	lost map[string]int // operations that lost records, with what became of them

	acked, failed, unknown int64            // records
	quiet, faulty          timing.Histogram // latency of acknowledged sends outside and inside of the faults' time
	windows                state.Windows    // of the faults, merged
	seenLast               int64            // the last instant that any record tells of
}

// collect reads the folder. It does not fail: what cannot be read is noted.
func collect(in Input) *collected {
	c := begin(in)
	c.span()
	c.chooseStories()
	c.suspect()
	c.states = newStates(c.topicsWanted())
	c.followTraffic()
	c.findSends()
	c.read(history.HistoryFile, c.operationLine)
	for _, s := range c.stories {
		s.readMetadata()
		if _, to := s.reach(); c.Run.Outside() {
			s.lineage.FollowLeaders(to)
		}
	}
	c.read(history.EventsFile, c.eventLine)
	c.read(history.MetricsFile, c.metricLine)
	c.finish()
	if c.serverLog = in.ServerLog; c.serverLog == nil {
		c.serverLog = serverlog.Read(c.Dir, c.Run)
	}
	c.readLogs()
	return c
}

// begin reads the faults, which all else is told by.
func begin(in Input) *collected {
	c := &collected{Input: in, Writers: Writers{}, lost: map[string]int{}, statesOf: map[int32][]stretch{}, groups: map[string]*groupLanes{}}
	c.stats.OnLag, c.stats.OnRebalance = c.lagged, c.rebalanced
	if in.Run == nil {
		c.Run = &history.Run{}
	}
	c.read(history.FaultsFile, func(line []byte) error {
		f, err := history.ParseFault(line)
		if err == nil {
			c.faults = append(c.faults, *f)
		}
		return err
	})
	slices.SortStableFunc(c.faults, func(a, b history.Fault) int { return cmp.Compare(a.ID, b.ID) })
	c.windows = faultWindows(c.faults)
	c.outages, c.reads = newOutages(c.faults), newOutages(c.faults)
	c.outages.during(c.Run)
	c.back = timing.NewRecoveryTracker(c.Run, c.faults)
	return c
}

// verdicts are those of the checkers, none if the run was not judged.
func (c *collected) verdicts() []*checkers.Verdict {
	var out []*checkers.Verdict
	if c.Report != nil {
		for i := range c.Report.Verdicts {
			out = append(out, &c.Report.Verdicts[i])
		}
	}
	return out
}

// read calls line for each line of a file. It counts damaged lines: they are the checkers' matter.
func (c *collected) read(name string, line func([]byte) error) {
	bad, number, first := 0, 0, 0
	var why error
	notes, err := history.ReadLines(c.Dir, name, func(text []byte) error {
		number++
		if err := line(text); err != nil {
			if bad++; bad == 1 {
				first, why = number, err
			}
		}
		return nil
	})
	c.Notes = append(c.Notes, notes.Lines()...)
	if err != nil {
		c.Notes = append(c.Notes, fmt.Sprintf("The rest of %s could not be read: %v", name, err))
	}
	switch {
	case bad == 1 && first == number:
		c.Notes = append(c.Notes, fmt.Sprintf("The last line of %s is incomplete or damaged. The page leaves it out.", name))
	case bad > 0:
		c.Notes = append(c.Notes, fmt.Sprintf("%s has %s, which the page leaves out. The first is line %d: %v", name, words.Plural(int64(bad), "damaged line"), first, why))
	}
}

// span finds the time axis: the run's phases, or what the records begin with.
func (c *collected) span() {
	defer func() { c.cells.start = c.From }()
	look := func(at int64) {
		if at > 0 {
			c.From = min(cmp.Or(c.From, at), at)
		}
	}
	for _, p := range c.Run.Phases {
		look(p.Start)
		c.To = max(c.To, p.Start, p.End)
	}
	if c.From != 0 {
		return
	}
	for i := range c.faults {
		look(c.faults[i].Asked)
	}
	// Enough of each file's beginning: a record is written when it is over.
	readHead := func(name string, take func(line []byte)) {
		n := 0
		_, _ = history.ReadLines(c.Dir, name, func(line []byte) error { // collect notes the damage
			take(line)
			if n++; n == 200 {
				return errEnough
			}
			return nil
		})
	}
	readHead(history.EventsFile, func(line []byte) { look(lineage.LineOf(line).Time) })
	readHead(history.HistoryFile, func(line []byte) {
		if op, err := history.ParseOperation(line); err == nil {
			look(op.Invoke)
		}
	})
}

var errEnough = errors.New("enough was read")

// faultWindows are the times in which a fault was asked for and not seen healed, merged.
func faultWindows(faults []history.Fault) state.Windows {
	var all []state.Window
	for i := range faults {
		if f := &faults[i]; f.Asked != 0 {
			all = append(all, state.Window{From: f.Asked, To: faultEnd(f, math.MaxInt64)})
		}
	}
	return state.Merge(all)
}

// topicsWanted tells the topics whose partitions are drawn: those with records, the metadata's own,
// and those that violations speak of.
func (c *collected) topicsWanted() func(string) bool {
	wanted := map[string]bool{"__meta": true}
	for _, t := range c.Run.RecordTopics {
		wanted[t.Name] = true
	}
	for _, v := range c.verdicts() {
		for _, x := range v.Violations[:min(len(v.Violations), 50)] {
			for _, line := range x.Evidence {
				if topic := partitionKey.ReplaceAllString(keyOfEvidence(line), ""); len(wanted) < 64 {
					wanted[topic] = true
				}
			}
		}
	}
	return func(topic string) bool { return wanted[topic] }
}

func (c *collected) operationLine(line []byte) error {
	return history.ParseOperations(line, func(op *history.Operation) error {
		c.operation(op)
		return nil
	})
}

func (c *collected) operation(op *history.Operation) {
	c.seenLast = max(c.seenLast, op.Invoke, op.Complete)
	c.outages.lastSeen = max(c.outages.lastSeen, op.Invoke, op.Complete)
	c.Writers.take(op)
	done := op.Outcome == history.OK
	sticky := strings.HasPrefix(op.ID, history.StickyClient) // its failures and delays are no outage
	if !done && !sticky {
		c.failure(op)
	}
	acknowledgedWrite := op.Produce != nil && done
	if (op.Tagged != nil || acknowledgedWrite) && groupstats.Wanted(c.Run) {
		c.groupOperation(op)
		c.stats.Take(op)
	}
	if op.Tagged != nil && c.Run.App != nil {
		c.appOperation(op)
	}
	for _, s := range c.stories {
		s.operation(op)
	}
	gotRecords := op.Consume != nil && done && op.Consume.To > op.Consume.From
	if gotRecords && c.Run.Attached != nil {
		c.reads.acked(op.Consume.Topic, op.Consume.Partition, op.Complete)
	}
	if op.Produce == nil || op.HasWeakAcks() { // it would hide an outage of the writes with acks=all
		return
	}
	partition := history.TopicPartition{Topic: op.Produce.Topic, Partition: op.Produce.Partition}
	for _, s := range c.sends {
		if s.Partition == partition {
			s.take(op)
		}
	}
	n := int64(op.Produce.Count)
	c.outages.sent = c.outages.sent || !sticky && c.outages.inLoad(cmp.Or(op.Complete, op.Invoke))
	switch {
	case sticky && done:
		c.acked += n
	case sticky:
	case op.Outcome == history.Failed:
		c.failed += n
	case !done || op.Complete == 0:
		c.unknown += n
	default:
		c.acked += n
		if !c.Run.Rests(partition.Topic) {
			c.outages.acked(partition.Topic, partition.Partition, op.Complete)
			c.back.Acked(partition, op.Invoke, op.Complete)
		}
		if c.onlyFacts {
			return
		}
		took := op.Complete - op.Invoke
		if c.windows.Touch(op.Invoke, op.Complete) {
			c.faulty.Add(took)
		} else {
			c.quiet.Add(took)
		}
		if x := c.cells.at(op.Complete); x != nil {
			x.acked += n
			x.latency.Add(took)
		}
	}
}

// failure counts an operation that did not succeed. Rebalances and fencing make attempts fail in a
// healthy cluster, so these are counted apart; a transaction that was meant to fail is not counted.
func (c *collected) failure(op *history.Operation) {
	x := c.cells.at(cmp.Or(op.Complete, op.Invoke))
	switch {
	case x == nil:
	case op.Tagged != nil && op.Attempt() != nil:
		x.attempts[operror.Class([]byte(op.Error))]++
	case op.Tagged == nil || op.Payload().Class(op) != "":
		x.errors[operror.Class([]byte(op.Error))]++
	}
}

func (c *collected) eventLine(text []byte) error {
	line := lineage.LineOf(text)
	if line.Kind == nil {
		return line.Err
	}
	c.seenLast = max(c.seenLast, line.Time)
	for _, s := range c.stories {
		s.lineage.Read(&line)
		if s.wants(&line) && line.Event() != nil {
			s.event(line.Event())
		}
	}
	if c.states.wants(&line) && line.Event() != nil {
		c.states.event(line.Event())
	}
	return line.Err
}

func (c *collected) metricLine(line []byte) error {
	var m history.Metric
	if err := json.Unmarshal(line, &m); err != nil {
		return err
	}
	x := c.cells.at(m.Time)
	if x == nil {
		return nil
	}
	for i := range m.Nodes {
		x.used.take(&m.Nodes[i])
	}
	return nil
}

// finish settles the axis, the nodes and the stories.
func (c *collected) finish() {
	if last := len(c.Run.Phases) - 1; last < 0 || c.Run.Phases[last].End == 0 {
		c.To = max(c.To, c.seenLast)
	}
	c.To = max(c.To, c.From+1)
	c.Nodes = append(c.Nodes, c.Run.NodeIDs()...)
	c.Nodes = slices.AppendSeq(slices.AppendSeq(c.Nodes, maps.Keys(c.states.up)), maps.Keys(c.states.leads))
	slices.Sort(c.Nodes)
	c.Nodes = slices.DeleteFunc(slices.Compact(c.Nodes), func(n int32) bool { return !c.Run.IsNode(n) })
	for _, n := range c.Nodes {
		c.statesOf[n] = c.nodeStates(n)
	}
	for _, x := range c.cells.list {
		if x != nil {
			x.p50, x.p99 = x.latency.Quantile(0.5), x.latency.Quantile(0.99)
		}
	}
	for _, s := range c.stories {
		s.settle()
	}
	if n := c.states.passedOver; n > 0 {
		c.Notes = append(c.Notes, fmt.Sprintf("The timeline leaves out %d states and checks, because there are too many.", n))
	}
	if n := c.outages.late; n > 0 {
		c.Notes = append(c.Notes, fmt.Sprintf("%d acknowledgements are out of order in %s. Write outages may be shown too long.", n, history.HistoryFile))
	}
}
