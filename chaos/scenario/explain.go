package scenario

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"soak/chaos"
	"soak/history"
	"soak/internal/input/yamlfile"
)

// brokersRetentionCheck is the broker's default of retention_check.
const brokersRetentionCheck = 30 * time.Second

// Explain describes the scenario in words, one item a line: the cluster, the load, the phases, each
// fault with its purpose, the minimums, and the expected time. It does not say which drivers can
// run it.
func (s *Scenario) Explain() []string {
	var out []string
	p := func(format string, args ...any) { out = append(out, fmt.Sprintf(format, args...)) }
	p("%s: %s", s.Name, cmp.Or(s.Description, "no description"))
	p("")
	p("cluster")
	flush := "every record is synced to disk before it counts as written"
	if s.Flush == FlushNone {
		flush = "records are left to the kernel"
	}
	p("  %d nodes; election interval %s, session timeout %s; %s", s.Nodes, s.ElectionInterval, s.SessionTimeout, flush)
	if len(s.Settings) > 0 {
		p("  settings of a profile's server: %s", SettingWords(s.Settings))
	}
	out = append(out, s.drawWords()...)
	for _, t := range s.Topics {
		p("  %s", t.words())
	}
	if s.HasRetention() {
		p("  leaders check retention every %s", cmp.Or(s.RetentionCheck, brokersRetentionCheck))
	}
	p("")
	if s.OnlySearches() {
		return slices.Concat(out, []string{"no load, and no faults"}, s.searchWords(), []string{"", fmt.Sprint("takes about ", s.Expected())})
	}
	p("load")
	for _, l := range s.loadWords() {
		p("  %s", l)
	}
	p("")
	p("phases")
	p("  start: until every node responds")
	p("  steady: %d election intervals without faults", s.Steady)
	out = append(out, s.faultWords()...)
	if s.Liveness.On() {
		p("  liveness: %s are healed, and must serve while %s of the others goes on", NodesTarget(s.Liveness.Core), s.Liveness.Others)
	}
	p("  heal, recover: all faults are healed, and the cluster must be healthy again")
	p("  final read: every replica of the test topics is read to its end")
	out = append(out, s.searchWords()...)
	p("")
	p("the run must cover, or it ends inconclusive")
	for _, m := range s.minimumWords() {
		p("  %s", m)
	}
	p("")
	p("takes about %s, from the cluster's start to the end of the final read; judging comes on top", s.Expected().Round(time.Second))
	if s.Search.On() {
		p("the search takes about %s more", s.Search.Expected())
	}
	return out
}

func (s *Scenario) loadWords() []string {
	var out []string
	for _, w := range s.Workloads.Active() {
		name := w.Name
		if s.Workloads.isOptional(name) {
			name += ", if the server has them"
		}
		out = append(out, name+": "+w.Settings.Explain())
	}
	if s.Client != "" && out != nil {
		out = append(out, fmt.Sprintf("client: %s for plain producers and auto-creating writers", s.Client))
	}
	if s.ClientProtocol != "" && out != nil {
		out = append(out, "client protocol: no newer than that of Kafka "+s.ClientProtocol)
	}
	if out == nil {
		out = append(out, "none")
	}
	return out
}

func (s *Scenario) faultWords() []string {
	ends := fmt.Sprintf("until %d election intervals have counted and the last fault is healed", s.Intervals)
	if s.Duration > 0 {
		ends = "until " + s.Duration.String() + " have passed"
	}
	m := s.Mix
	if len(s.Faults) == 0 && len(m.Kinds) == 0 {
		return []string{"  faults: none, " + ends}
	}
	out := []string{"  faults: " + ends}
	for _, f := range s.byTime() {
		out = append(out, "    "+s.faultLine(f), "      "+purpose(f))
	}
	if len(m.Kinds) > 0 {
		line := fmt.Sprintf("    a mix: the run's seed draws up to %d faults for each %s (%s)", m.Most, m.Period, m.Period.In(s.ElectionInterval))
		if m.Quiet > 1 {
			line += fmt.Sprintf(", and leaves one period in %d without faults", m.Quiet)
		}
		if m.Aimed > 0 {
			line += fmt.Sprintf("; one busy period in %d kills a leader while %s", m.Aimed, moments())
		}
		if rounds, _ := s.leakRounds(m); rounds > 0 {
			line += fmt.Sprintf("; then come %d network partitions without a restart, to show what leaks", rounds)
		}
		if m.Transitions > 0 {
			line += fmt.Sprintf("; one in %d of the others provokes transitions of nodes, and strikes them", m.Transitions)
		}
		out = append(out, line, "    each seed gives other faults, targets and lengths; the run's schedule.yaml lists them. They are drawn from:")
		for _, k := range m.Kinds {
			out = append(out, "      "+k+": "+purpose(Fault{Kind: k}))
		}
	}
	return out
}

func (s *Scenario) byTime() []Fault {
	return slices.SortedStableFunc(slices.Values(s.Faults), func(a, b Fault) int { return cmp.Compare(a.At.In(s.ElectionInterval), b.At.In(s.ElectionInterval)) })
}

// FaultLines says what each fault is and when, in the order of their times.
func (s *Scenario) FaultLines() []string {
	var out []string
	for _, f := range s.byTime() {
		out = append(out, s.faultLine(f))
	}
	return out
}

func (s *Scenario) faultLine(f Fault) string {
	when := "at " + f.At.In(s.ElectionInterval).Round(time.Millisecond).String()
	if f.When != "" {
		when = fmt.Sprintf("%s %s is seen (%s), from %s on", f.aimWords(), f.When, means(f.When), f.At.In(s.ElectionInterval).Round(time.Millisecond))
	}
	if f.Follows {
		when += ", once the fault before it is confirmed"
	}
	named := history.Fault{Kind: f.writtenKind(), Target: f.Target, Nodes: f.Nodes, Clients: f.Clients, Request: f.Request}
	line := when + ": " + named.Words()
	rest := f
	rest.Request = "" // the words have it
	if fields := strings.TrimSpace(string(yamlfile.Write(rest.parameters))); fields != "" {
		fields = strings.TrimSuffix(fields, "\njitter: 0s") // a schedule says so, a person does not
		line += ", " + strings.ReplaceAll(fields, "\n", ", ")
	}
	if f.From != 0 {
		line += ", from: " + NodesTarget([]int32{f.From})
	} else if f.Fate != "" {
		line += ", from: " + fromNodes
	}
	line += ", for " + s.Window(f, f.Target == TargetRaftLeader || f.Role == TargetRaftLeader).Round(time.Millisecond).String()
	if f.Until != "" {
		line += " and until " + string(f.Until)
	}
	if f.Optional {
		line += ", if that comes"
	}
	if f.Overlap {
		line += ", even during other faults"
	}
	return line
}

// purpose says what a fault is for: what the cluster has to do about it.
func purpose(f Fault) string {
	why := chaos.KindOf(f.Kind).Why
	switch {
	case f.OfRequests() || f.holds():
		return why
	case ofGroups.deposedBy(f):
		return why + "; another node must coordinate the groups, with all their committed offsets"
	case ofTransactions.deposedBy(f):
		return why + "; another node must coordinate the transactions, and end those that are open"
	}
	switch f.Target {
	case TargetRaftLeader:
		return why + "; another controller must be elected and act"
	case TargetPartitionLeader:
		return why + "; the controller lives, so the election service must act"
	}
	return why
}

func (s *Scenario) minimumWords() []string {
	m := s.Minimums
	var out []string
	for _, name := range s.Situations {
		out = append(out, fmt.Sprintf("the situation %s: %s", name, means(string(name))))
	}
	for _, x := range []struct {
		n    int
		what string
	}{
		{max(m.Intervals, fewestIntervals), "election intervals in which the active controller checked the leaders"},
		{m.Faults, "confirmed faults"},
		{m.LongFaults, fmt.Sprintf("of them longer than session + interval (%s)", s.SessionTimeout+s.ElectionInterval)},
		{m.LeaderFaults, "of them on the active controller"},
		{m.LeaderChanges, "changes of the active controller"},
		{m.AckedRecords, "acknowledged records"},
		{m.MetaOps, "metadata operations"},
		{m.MetaOverlaps, "pairs of them at the same time on the same name"},
		{m.AutoCreated, "topics created through followers"},
		{m.Rebalances, "rebalances of groups"},
		{m.GroupFailovers, "changes of a group's coordinator"},
		{m.SessionExpiries, "members whose sessions expired"},
		{m.Aborts, "aborted transactions"},
		{m.TxnFailovers, "changes of a transaction coordinator"},
		{m.ShareFailovers, "changes of a share coordinator"},
		{m.TxnTimeouts, "abandoned transactions that timed out"},
	} {
		if x.n > 0 {
			out = append(out, fmt.Sprintf("%s: %d", x.what, x.n))
		}
	}
	for _, u := range s.Workloads.Payloads() {
		if u.Minimum > 0 {
			out = append(out, fmt.Sprintf("%s operations: %d", u.Kind, u.Minimum))
		}
	}
	return append(out, "every injected fault confirmed, and every replica read to its end")
}
