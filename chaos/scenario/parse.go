package scenario

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"soak/chaos"
	"soak/history"
	"soak/internal/input/yamlfile"
	"soak/internal/kafka/clientprotocol"
	"soak/internal/text/nearest"
	"soak/workloads/gen"
	"soak/workloads/workload"
)

// Bounds of what a scenario may ask for: wide enough for a soak of weeks, narrow enough to catch a
// slip.
const (
	minNodes, maxNodes = 1, 9
	minInterval        = 100 * time.Millisecond
	maxInterval        = time.Hour
	minSession         = 500 * time.Millisecond
	maxDuration        = 90 * 24 * time.Hour
	maxIntervals       = 1_000_000
	maxMinimum         = 1 << 40
	maxReaders         = workload.MaxReaders
	maxTopics          = 64
)

// Error is what is wrong with a scenario, and where.
type Error = yamlfile.Error

// Parse reads a scenario. Every error is an *Error that names file, line and column; file is only
// used for that, and for the name of a scenario that has none.
func Parse(file string, src []byte) (*Scenario, error) { return parse(file, src, Defaults{}) }

func parse(file string, src []byte, d Defaults) (*Scenario, error) {
	base := filepath.Base(file)
	s := &Scenario{Name: strings.TrimSuffix(base, filepath.Ext(base))}
	err := yamlfile.Read(file, "the scenario", src, func(o *yamlfile.Object) { s.fieldsBy(o, d) })
	if e := (*Error)(nil); errors.As(err, &e) {
		e.Hint = cmp.Or(e.Hint, "soak scenarios quick prints a scenario to start from")
		return nil, e
	}
	return s, err
}

// YAML writes the scenario with every field set. Parse of it gives the same scenario.
func (s *Scenario) YAML() []byte { return yamlfile.Write(s.fields) }

func (s *Scenario) fields(o *yamlfile.Object) { s.fieldsBy(o, Defaults{}) }

func (s *Scenario) fieldsBy(o *yamlfile.Object, d Defaults) {
	o.Whole = true
	o.Text("name", &s.Name, s.Name)
	o.Text("description", &s.Description, "")
	o.Whole = false
	o.Text("server", &s.Server, "")
	o.Flag("own_settings", &s.OwnSettings)
	yamlfile.Number(o, "nodes", &s.Nodes, 3, minNodes, maxNodes)
	yamlfile.Number(o, "controllers", &s.Controllers, 0, 0, maxControllers)
	o.Flag("own_layout", &s.OwnLayout)
	o.Duration("election_interval", &s.ElectionInterval, 12*time.Second, minInterval, maxInterval)
	o.Duration("session_timeout", &s.SessionTimeout, defaultSession(s.ElectionInterval), minSession, maxInterval)
	o.Word("client", (*string)(&s.Client), history.LibraryNames()...)
	o.Text("client_protocol", &s.ClientProtocol, "")
	o.Word("flush", &s.Flush, flushSync, FlushNone)
	o.Duration("retention_check", &s.RetentionCheck, 0, minRetentionCheck, maxInterval)
	loaded := o.Reading() || !s.OnlySearches() // else the file gets no fields of a load
	if loaded {
		yamlfile.Number(o, "intervals", &s.Intervals, fullSchedule, 0, maxIntervals)
		o.Duration("duration", &s.Duration, 0, 0, maxDuration)
		o.Duration("time_limit", &s.TimeLimit, 0, time.Second, maxDuration)
		yamlfile.Number(o, "steady", &s.Steady, 3, 0, maxIntervals)
	}
	if o.Reading() {
		s.settle(o)
	}
	o.Texts("settings", &s.Settings)
	s.refuseSecrets(o)
	o.Flag("optional", &s.Optional)
	o.Flag("adapt", &s.Adapt)
	o.Flag("avoid_known_bugs", &s.AvoidKnownBugs)
	o.Flag("all_features", &s.AllFeatures)
	o.Flag("dynamic_quorum", &s.DynamicQuorum)
	yamlfile.Number(o, "coordinator_replication", &s.CoordinatorReplication, 0, 1, maxNodes)
	s.drawFields(o)
	yamlfile.List(o, "topics", "topic", &s.Topics, func(o *yamlfile.Object, t *Topic) { s.topic(o, t, d) })
	o.Object("workloads", s.Workloads != Workloads{}, s.Workloads.fields)
	o.Object("sim", s.Sim != Sim{}, func(o *yamlfile.Object) { s.Sim.fields(o, s.Nodes) })
	o.Object("search", s.Search.On(), s.Search.fields)
	if o.Reading() && s.OnlySearches() {
		s.checkOnlySearch(o)
	} else if o.Reading() && s.Search.Extremes {
		o.Fail("topics", "leave it out", "topics: a trial of extremes has its own load")
	} else if o.Reading() {
		s.checkLoad(o)
	}
	yamlfile.List(o, "faults", "fault", &s.Faults, func(o *yamlfile.Object, f *Fault) { s.fault(o, f, false) })
	yamlfile.Values(o, "tried_pairs", &s.TriedPairs, parsePair)
	o.Object("mix", len(s.Mix.Kinds) > 0, s.Mix.fields)
	o.Object("liveness", s.Liveness.On(), s.liveness)
	if o.Reading() {
		s.checkMix(o)
		s.Minimums.Intervals = s.Intervals
		for _, c := range coordinators { // unless the scenario has minimums, which replace these
			*c.failovers(&s.Minimums) = min(1, c.deposals(s))
		}
	}
	s.situations(o)
	o.Object("minimums", loaded, s.minimums)
	o.Object("left_out", s.LeftOut.any(), s.LeftOut.fields)
}

// settle gives the fields that follow from others their values, and checks them.
func (s *Scenario) settle(o *yamlfile.Object) {
	if s.Flush == flushSync {
		s.Flush = ""
	}
	// The default of intervals must fit into the duration too: an executed schedule must parse
	// again.
	if !o.Has("intervals") && s.Duration > 0 {
		s.Intervals = intervalsOf(s.Duration, s.ElectionInterval, fullSchedule)
	}
	if s.Intervals == 0 && s.Duration == 0 {
		o.Fail("intervals", "", "intervals: 0 needs a duration: nothing else would end the run")
	}
	if !plainName(s.Name) {
		o.Fail("name", "", "name: %q: want letters, digits, dots, dashes and underscores", s.Name)
	}
	if err := clientprotocol.Check(s.ClientProtocol); err != nil {
		o.Fail("client_protocol", `client_protocol: "3.9"`, "client_protocol: %v", err)
	}
	if !s.fits() {
		o.Fail("duration", "leave one of the two out", "%d intervals of %s do not fit into %s", s.Intervals, s.ElectionInterval, s.Duration)
	}
}

// checkLoad refuses topics that the load or the brokers can do nothing with.
func (s *Scenario) checkLoad(o *yamlfile.Object) {
	if len(s.Topics) == 0 || len(s.Topics) > maxTopics {
		o.Fail("topics", "topics: [{name: orders, partitions: 6}]", "topics: want between 1 and %d test topics", maxTopics)
	}
	if s.ReadsTiers() && !s.Tiered() {
		o.Fail("workloads", `give a topic configs: {remote.storage.enable: "true", segment.ms: "8000", local.retention.ms: "1000"}`, "workloads: tiered reads tiered topics, and no topic is one")
	}
	if s.RetentionCheck > 0 && !s.HasRetention() {
		o.Fail("retention_check", "give a topic retention or retention_bytes, or leave it out", "retention_check: no topic has retention, so there is nothing to check")
	}
	if s.Workloads.Produce.Rate > 0 && !slices.ContainsFunc(s.Topics, func(t Topic) bool { return t.Idle == 0 }) {
		o.Fail("topics", "leave idle out of one of them", "topics: all of them are idle, and nothing is left to produce to at a rate")
	}
}

// defaultSession is the broker's own default: half the election interval.
func defaultSession(interval time.Duration) time.Duration {
	return max(interval/2, minSession)
}

// plainName reports whether a name can stand in a topic's or a folder's name.
func plainName(name string) bool {
	ok := name != "" && len(name) <= 100 && name != "." && name != ".."
	for _, c := range name {
		ok = ok && (c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || strings.ContainsRune("._-", c))
	}
	return ok
}

// fault names the fields of a fault. One that is made by hand on a real cluster has hints that name
// nothing of files or of the simulator.
func (s *Scenario) fault(o *yamlfile.Object, f *Fault, byHand bool) {
	o.Whole = true
	f.kindField(o)
	o.Word("target", &f.Target)
	yamlfile.Value(o, "at", &f.At, Span{}, parseSpan)
	o.Whole = false
	o.Word("when", &f.When, slices.Concat(transitionNames(), situationNames(false))...)
	yamlfile.Value(o, "for", &f.For, Span{}, parseSpan)
	if !byHand {
		o.Word("until", (*string)(&f.Until), slices.Concat(situationNames(false), transitionNames())...)
		f.aimFields(o)
	}
	if f.holds() {
		s.holdFields(o, f)
	} else if byHand {
		f.foreignFields(o)
	}
	o.Flag("brief", &f.Brief)
	o.Flag("clients", &f.Clients)
	f.parameters(o)
	o.Flag("overlap", &f.Overlap)
	if !byHand {
		o.Flag("follows", &f.Follows)
		o.Duration("rest", &f.Rest, 0, 0, 24*time.Hour)
	}
	yamlfile.Values(o, "nodes", &f.Nodes, func(text string) (int32, error) {
		id, err := strconv.ParseInt(text, 0, 32)
		if err != nil || id < 1 || id > int64(s.Nodes+s.Controllers) {
			return 0, fmt.Errorf("want ids between 1 and %d", s.Nodes+s.Controllers)
		}
		return int32(id), nil
	})
	o.Text("role", &f.Role, "")
	if o.Reading() {
		s.checkFault(o, f, byHand)
		f.Target = plainTarget(f.Target)
	}
}

// checkFault refuses what cannot be: targets that this cluster does not have, and parameters of
// other kinds.
func (s *Scenario) checkFault(o *yamlfile.Object, f *Fault, byHand bool) {
	if f.Kind == "" {
		o.Fail("kind", kindsHint(byHand), "kind is missing")
	}
	if byHand && chaos.KindOf(f.Kind).Simulated() {
		o.Fail("kind", kindsHint(byHand), "only the simulator can do %s", f.Kind)
	}
	if !byHand && chaos.KindOf(f.Kind).ByHand() {
		o.Fail("kind", "add from: nodes for the requests between nodes; for clients, a scenario has request-late, request-drop and answer-drop", "%s is for your own clients, with soak cluster fault or in a Go test", f.Kind)
	}
	if last := len(s.Faults) - 1; f.Follows && last >= 0 && f.At.In(s.ElectionInterval) < s.Faults[last].At.In(s.ElectionInterval) {
		f.At = s.Faults[last].At // the run loop sorts by time
	}
	if !o.Has("at") && f.When == "" && !f.Follows {
		o.Fail("", "at: 3.3 (intervals), or when: leader_check", "says neither at nor when")
	}
	if targets := chaos.KindOf(f.Kind).Targets; f.Target == "" && (targets == chaos.OnlyAll || targets == chaos.UsuallyAll) {
		f.Target = TargetAll
	}
	t, err := ParseTarget(f.Target)
	if byHand {
		t, err = parseTargetByHand(f.Target)
	}
	if err != nil {
		hint := targetsHint(byHand)
		if near := nearest.Word(f.Target, targetRoles(byHand)); near != "" {
			hint = fmt.Sprintf("did you mean %q?", near)
		}
		if f.Target == "" {
			err = errors.New("it has no target")
		}
		o.Fail("target", hint, "%v", err)
		return
	}
	if msg := s.targetProblem(t); msg != "" {
		o.Fail("target", "", "target %q: %s", f.Target, msg)
	}
	switch k := chaos.KindOf(f.Kind); {
	case t.Companion != "" && (!slices.Contains(chaos.Simple(), f.Kind) || f.Clients):
		o.Fail("target", "kinds: "+strings.Join(chaos.Simple(), ", ")+", without clients", "this %s cannot hit a companion", f.Kind)
	case byHand && t.ofLayout():
		o.Fail("target", targetsHint(byHand), "only a scenario has the target %s", f.Target)
	case (t.ofLayout() || t.highest() > s.Nodes) && !chaos.KindOf(f.Kind).HitsControllers:
		o.Fail("target", "kill, stop, pause and network partitions can", "%s cannot hit a dedicated controller", f.Kind)
	case t.Companion == eachCompanion && byHand:
		o.Fail("target", "name one, as in companion:etcd", "a fault by hand hits one companion")
	case k.Targets == chaos.OnlyAll && t.Role != TargetAll:
		o.Fail("target", "leave target out", "%s has the target all", f.Kind)
	case k.Targets == chaos.NotAll && t.Role == TargetAll:
		o.Fail("target", "partition one node, or kind: all-apart", "a partition of all nodes leaves nobody on the other side")
	case f.Clients && !k.TakesClients():
		o.Fail("clients", "", "clients belongs to a fault of links between nodes")
	case k.Targets == chaos.Clients && t.Role != targetClient:
		o.Fail("target", "target: produce-1, metadata-1, consume-1, autocreate, or clients for all of them", "a client-crash is of clients, and %q is none", f.Target)
	case k.Targets != chaos.Clients && t.Role == targetClient:
		o.Fail("target", "", "%q is a client: only client-crash is of clients", f.Target)
	case k.Targets == chaos.Pair && len(t.Nodes) != 2:
		o.Fail("target", "target: n1+n2", "a bridge cuts one pair of nodes")
	}
	if why, hint := s.whenProblem(*f); why != "" {
		o.Fail("when", hint, "when: %s never comes: %s", f.When, why)
	}
	f.checkWaiting(o)
	f.checkAim(o, byHand)
	f.checkParameters(o)
	if may, hint := s.certain().sends(f.Request); f.Request != "" && !may && !byHand {
		o.Fail("request", hint, "request: no workload of the scenario sends %s", f.Request)
	}
}

// targetProblem says why a target cannot be in this scenario's cluster, "" if it can.
func (s *Scenario) targetProblem(t Target) string {
	switch t.Role {
	case "node":
		if int(t.Node) > s.Nodes+s.Controllers {
			return fmt.Sprintf("the cluster has %d nodes", s.Nodes+s.Controllers)
		}
	case "nodes":
		if last := t.Nodes[len(t.Nodes)-1]; int(last) > s.Nodes+s.Controllers {
			return fmt.Sprintf("the cluster has %d nodes", s.Nodes+s.Controllers)
		}
	case "leader":
		for _, topic := range s.Topics {
			if topic.Name == t.Topic && t.Partition < topic.Partitions {
				return ""
			}
		}
		return "no test topic has that partition"
	case TargetGroupCoordinator:
		return ofGroups.unused(s.certain())
	case TargetTransactionCoordinator:
		return ofTransactions.unused(s.certain())
	case TargetShareCoordinator:
		return ofShares.unused(s.certain())
	case targetClient:
		return s.clientProblem(t.Client)
	}
	return ""
}

// clientProblem says why the scenario has no such client, "" if it has.
func (s *Scenario) clientProblem(client string) string {
	kind, number, _ := gen.ParseClient(client)
	w := s.Workloads
	have := 0
	switch kind {
	case gen.AllClients:
		return ""
	case gen.AutocreateClient:
		if w.Autocreate.PerMinute == 0 {
			return "nothing is auto-created"
		}
		return ""
	case gen.ProducerClient:
		if w.Produce.Rate > 0 {
			have = w.Produce.Producers
		}
	case gen.MetadataClient:
		if w.Metadata.Rate > 0 {
			have = w.Metadata.Clients
		}
	case gen.ConsumerClient:
		have = s.Machine().Readers
	}
	if number > have {
		return fmt.Sprintf("the scenario has %d clients of that kind", have)
	}
	return ""
}

func (s *Scenario) minimums(o *yamlfile.Object) {
	m := &s.Minimums
	o.Whole = true
	yamlfile.Number(o, "intervals", &m.Intervals, s.Intervals, 0, maxIntervals)
	yamlfile.Number(o, "faults", &m.Faults, 0, 0, maxIntervals)
	yamlfile.Number(o, "long_faults", &m.LongFaults, 0, 0, maxIntervals)
	yamlfile.Number(o, "leader_faults", &m.LeaderFaults, 0, 0, maxIntervals)
	yamlfile.Number(o, "leader_changes", &m.LeaderChanges, 0, 0, maxIntervals)
	yamlfile.Number(o, "acked_records", &m.AckedRecords, 0, 0, maxMinimum)
	yamlfile.Number(o, "metadata_operations", &m.MetaOps, 0, 0, maxMinimum)
	yamlfile.Number(o, "metadata_overlaps", &m.MetaOverlaps, 0, 0, maxMinimum)
	yamlfile.Number(o, "auto_created", &m.AutoCreated, 0, 0, maxMinimum)
	o.Whole = false
	of := func(c coordinator, name string, n *int) {
		yamlfile.Number(o, name, n, 0, 0, maxMinimum)
		if why := c.unused(s.certain()); o.Reading() && *n > 0 && why != "" {
			o.Fail(name, "", "%s: %s", name, why)
		}
	}
	of(ofGroups, "rebalances", &m.Rebalances)
	of(ofGroups, "group_failovers", &m.GroupFailovers)
	of(ofGroups, "session_expiries", &m.SessionExpiries)
	of(ofTransactions, "aborts", &m.Aborts)
	of(ofTransactions, "txn_failovers", &m.TxnFailovers)
	of(ofTransactions, "txn_timeouts", &m.TxnTimeouts)
	of(ofShares, "share_failovers", &m.ShareFailovers)
}
