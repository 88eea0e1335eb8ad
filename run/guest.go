package run

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"soak/chaos"
	"soak/chaos/runloop"
	"soak/chaos/runner"
	"soak/chaos/scenario"
	"soak/chaos/situation"
	"soak/drivers/attached"
	"soak/history"
	"soak/internal/input/secret"
	"soak/internal/kafka/clientprotocol"
	"soak/internal/version"
	"soak/servers"
	"soak/workloads"
	"soak/workloads/connect"
	"soak/workloads/workload"
)

// Guest says how to load and watch a cluster that runs already.
type Guest struct {
	To       *connect.Cluster
	Like     string        // topic whose replicas and settings the run's topic takes; "": the cluster's defaults
	Rate     int           // records a second
	Duration time.Duration // 0: until Hooks.Inputs end it
	Metadata bool          // create and delete small topics, too
	Seed     uint64
	Risks    []string // by what the cluster can lose acknowledged records
	Command  []string
	Packed   bool
	Breaking *Breaking // nil: nothing is broken

	Client history.Library // of the plain producers; "": kafka-go

	ClientProtocol string // a release of Kafka, whose requests are the newest that clients send

	// Scenario gives the workloads, the client, the faults of requests and the minimums; nil: a
	// small load of Soak's own. The fields above override it where they are not zero. The run's notes
	// name what is left out, such as its other faults and its topics.
	Scenario *scenario.Scenario

	KeepTopic bool // leave the run's topic in the cluster, which may be unable to delete it

	Rules attached.Rules // of the cluster's owner, for what the run creates

	breaks  bool              // Breaking is still to be planned
	outlook *attached.Outlook // nil: the cluster was not asked yet
}

// plan is the scenario that the run follows, with notes on what it takes of g.Scenario.
func (g *Guest) plan() (s *scenario.Scenario, notes []string, err error) {
	s = &scenario.Scenario{Workloads: scenario.AttachedLoad(g.Rate, g.Metadata), Client: g.Client, Duration: g.Duration}
	if g.Scenario == nil {
		s, err = s.Resolve(scenario.Flags{ClientProtocol: g.ClientProtocol})
	} else {
		s, notes, err = g.Scenario.Attached(scenario.AttachedFlags{
			Rate: g.Rate, Duration: g.Duration, Client: g.Client, Metadata: g.Metadata, ClientProtocol: g.ClientProtocol, Breaks: g.breaks || g.Breaking != nil,
		})
	}
	switch {
	case err != nil:
		return nil, nil, err
	case g.Rules.Check() != nil:
		return nil, nil, g.Rules.Check()
	case g.KeepTopic && s.Workloads.Metadata.Rate > 0:
		return nil, nil, &scenario.Error{Msg: "keeping the topic and the workload metadata exclude each other: that load deletes topics", Hint: "leave one of them out"}
	case s.Duration > attached.LongestRun:
		return nil, nil, &scenario.Error{Msg: fmt.Sprintf("a run on an attached cluster lasts %s at most, not %s", attached.LongestRun, s.Duration), Hint: "give a shorter --duration"}
	}
	return s, notes, nil
}

// planTopic plans what a run creates, and refuses a load that the cluster does not offer, permit or
// take. It fits the plan's clients to the cluster.
func (g *Guest) planTopic(ctx context.Context, run string, plan *scenario.Scenario) (topic attached.Topic, err error) {
	if topic, err = g.Rules.Plan(ctx, g.To, run, g.Like); err != nil {
		return topic, err
	}
	if topic.Uses, err = g.Rules.PlanUses(ctx, g.To, run, plan.Workloads, g.KeepTopic); err != nil {
		return topic, err
	}
	if topic.Keep = g.KeepTopic; g.outlook == nil {
		g.outlook, err = attached.Foresee(ctx, g.To, topic, plan.Workloads, plan.Duration)
	}
	if err == nil && g.outlook.Survey.NoVersionZero {
		plan.WithoutKafkaGo()
		topic.Uses.Names = workload.NamesOf(plan.Workloads.Active(), g.Rules.Names(run))
	}
	return topic, err
}

// Load is what a run on an attached cluster will send, and for how long; 0: until it is ended.
func (r *Run) Load() (scenario.Workloads, time.Duration) { return r.parts.load, r.parts.length }

// Attach prepares a run on an attached cluster, and changes nothing in it. If the guards
// refuse g.Breaking, the error is an *attached.Refusal.
func Attach(ctx context.Context, g Guest) (*Run, attached.Topic, error) {
	plan, notes, err := g.plan()
	if err != nil {
		return nil, attached.Topic{}, err
	}
	var notOffered []string
	if plan.Workloads.Produce.Idempotent && !givesProducerIDs(g.To) {
		plan.WithoutIdempotence()
		notOffered = []string{history.Idempotence}
	}
	if m := &plan.Minimums; len(g.To.Brokers()) == 1 && m.GroupFailovers+m.TxnFailovers+m.ShareFailovers > 0 {
		m.GroupFailovers, m.TxnFailovers, m.ShareFailovers = 0, 0, 0
		notes = append(notes, "no coordinator has to fail over, as the cluster shows one broker")
	}
	load, produce := plan.Workloads, plan.Workloads.Produce
	v := version.Get()
	r := &Run{Desc: &history.Run{
		Format: history.PlainFormat, Version: v.Version, Commit: v.Commit, Command: secret.HideAll(g.Command), Machine: Machine(), Seed: g.Seed,
		Scenario: attached.Driver, Driver: attached.Driver, DriverWhy: "--bootstrap", Notes: notes, NotOffered: notOffered,
		Readers: load.Consume.Readers, Minimums: plan.Minimums, Payloads: load.Payloads(), ClientProtocol: plan.ClientProtocol,
		Contract: history.Contract{Acks: -1, Idempotent: produce.Idempotent, ValueBytes: produce.ValueBytes},
		Attached: &history.Attached{Software: attached.Software(g.To), Metadata: load.Metadata.Rate > 0, Risks: g.Risks, RequestFaults: plan.HasRequestFaults()},
		Schedule: plan.Schedule(), Gaps: plan.LeftOut.Gaps, AskedWorkloads: plan.AskedWorkloads(),
	}}
	r.identify()
	if g.Packed {
		r.Desc.Format = history.FormatVersion
	}
	addrs := map[int32]string{}
	for _, b := range g.To.Brokers() {
		r.Desc.Attached.Brokers = append(r.Desc.Attached.Brokers, history.Broker{ID: b.ID, Address: b.Advertised})
		addrs[b.ID] = b.Address
	}
	r.Desc.Nodes = len(addrs)
	topic, err := g.planTopic(ctx, r.Desc.ID, plan)
	if err != nil {
		return nil, topic, err
	}
	if r.survey.Store(g.outlook.Survey); g.outlook.Survey.NoVersionZero {
		load, r.Desc.Notes = plan.Workloads, append(r.Desc.Notes, withoutKafkaGo)
	}
	r.Desc.Attached.Prefix, r.Desc.Obstacles = strings.TrimSuffix(g.Rules.Prefix, attached.TopicPrefix), slices.Clone(g.outlook.Obstacles)
	if plan.Duration == 0 && g.outlook.Longest < attached.LongestRun {
		plan.Duration = g.outlook.Longest
		r.Desc.Notes = append(r.Desc.Notes, fmt.Sprintf("the load lasts %s at most, as the topic's retention keeps no more", plan.Duration))
	}
	if topic.Keep {
		expiry := "after a day"
		if _, own := g.Rules.Configs["retention.ms"]; own {
			expiry = "by its retention.ms"
		}
		for _, name := range append([]string{topic.Name}, topic.Uses.Topics...) {
			r.Desc.Notes = append(r.Desc.Notes, "the topic "+name+" stays in the cluster; its records expire "+expiry)
		}
	}
	r.Desc.Notes = append(r.Desc.Notes, topic.Uses.Lasting()...)
	others := ""
	if r.Desc.Attached.Metadata {
		others = topic.Scratch()
	}
	var breaks *attached.Breaks
	if g.Breaking != nil {
		if err := r.assess(ctx, g.Breaking, g.To); err != nil {
			return nil, topic, err
		}
		if g.Breaking.BehindGateway(g.To) {
			r.Desc.NotOffered = append(r.Desc.NotOffered, situation.GatewayView)
		}
		g.Breaking.Seed = g.Seed
		if g.Breaking.SessionKnown {
			r.Desc.SessionTimeout = int64(g.Breaking.Session)
		}
		r.Desc.Attached.BrokenBy, r.Desc.DriverWhy, breaks = g.Breaking.By, g.Breaking.By, &g.Breaking.Breaks
		r.wayBack = g.Breaking.Undo.Hidden().Commands()
	}
	loop, err := attached.NewLoop(attached.Config{
		Topic: topic.Name, Partitions: topic.Partitions, Brokers: r.Desc.NodeIDs(), Workloads: load, Seed: g.Seed,
		Duration: plan.Duration, Metadata: others, Start: time.Now().UnixNano(), Breaks: breaks, Plan: plan,
	})
	if err != nil {
		return nil, topic, err
	}
	tap := tapFor(plan, g.Seed)
	r.parts = parts{
		loop: loop, load: load, length: plan.Duration, gaps: loop.Gaps,
		obstacles: func(ctx context.Context) []history.Obstacle {
			since := r.Desc.Phase(runloop.PhaseStart).Start // the connection may have served other runs
			lockouts := slices.DeleteFunc(g.To.Lockouts(), func(o history.Obstacle) bool { return o.To < since })
			return append(lockouts, loop.Obstacles(ctx, g.To)...)
		},
		cluster: func(sink servers.Sink) (chaos.Cluster, error) {
			if g.Breaking == nil {
				c, err := attached.New(g.To, topic, nil, sink)
				return tap.cluster(c, g.To.Brokers), err
			}
			permit, err := r.permit(ctx, g.Breaking, g.To, sink, r.logf)
			if err == nil {
				r.host, err = attached.New(g.To, topic, permit, sink)
			}
			return tap.cluster(r.host, g.To.Brokers), err
		},
		clients: func(func(int32) string) (runner.Clients, error) {
			return workloads.New(workloads.Config{
				Addrs: addrs, Seed: r.Desc.Seed, RunHash: r.Desc.RunHash, ValueBytes: produce.ValueBytes, Batch: produce.Batch, FirstAlone: true,
				Access: tap.access(r.watch(g.To.Access(), addrs)), Library: cmp.Or(plan.Client, history.KafkaGo), Options: clientprotocol.Options(plan.ClientProtocol),
			})
		},
	}
	return r, topic, nil
}
