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
	"soak/workloads/workload"
)

// load is the scenario that the run follows, with notes on what it takes of t.Scenario.
func (t Target) load() (s *scenario.Scenario, notes []string, err error) {
	if t.Scenario == nil {
		s = &scenario.Scenario{Workloads: scenario.AttachedLoad(cmp.Or(t.Rate, DefaultRate), t.Metadata), Client: t.Client, Duration: t.Duration}
		s, err = s.Resolve(scenario.Flags{ClientProtocol: t.ClientProtocol})
	} else {
		s, notes, err = t.Scenario.Attached(scenario.AttachedFlags{
			Rate: t.Rate, Duration: t.Duration, Client: t.Client, Metadata: t.Metadata, ClientProtocol: t.ClientProtocol, Breaks: t.Breaks(),
		})
	}
	switch {
	case err != nil:
		return nil, nil, err
	case t.Rules.Check() != nil:
		return nil, nil, t.Rules.Check()
	case t.KeepTopic && s.Workloads.Metadata.Rate > 0:
		return nil, nil, &scenario.Error{Msg: "keeping the topic and the workload metadata exclude each other: that load deletes topics", Hint: "leave one of them out"}
	case s.Duration > attached.LongestRun:
		return nil, nil, &scenario.Error{Msg: fmt.Sprintf("a run on an attached cluster lasts %s at most, not %s", attached.LongestRun, s.Duration), Hint: "give a shorter --duration"}
	}
	return s, notes, nil
}

// planTopic plans what a run creates, and refuses a load that the cluster does not offer, permit or
// take. It fits the plan's clients to the cluster.
func (p *Plan) planTopic(ctx context.Context, run string, plan *scenario.Scenario) (topic attached.Topic, err error) {
	t := p.target
	if topic, err = t.Rules.Plan(ctx, p.Cluster, run, t.Like); err != nil {
		return topic, err
	}
	if topic.Uses, err = t.Rules.PlanUses(ctx, p.Cluster, run, plan.Workloads, t.KeepTopic); err != nil {
		return topic, err
	}
	if topic.Keep = t.KeepTopic; p.outlook == nil {
		p.outlook, err = attached.Foresee(ctx, p.Cluster, topic, plan.Workloads, plan.Duration)
	}
	if err == nil && p.outlook.Survey.NoVersionZero {
		plan.WithoutKafkaGo()
		topic.Uses.Names = workload.NamesOf(plan.Workloads.Active(), t.Rules.Names(run))
	}
	return topic, err
}

// Load is what a run on an attached cluster will send, and for how long; 0: until it is ended.
func (r *Run) Load() (scenario.Workloads, time.Duration) { return r.parts.load, r.parts.length }

// attach is Attach once there is consent. If the guards refuse, the error is an *attached.Refusal.
func (p *Plan) attach(ctx context.Context) (*Run, attached.Topic, error) {
	t := p.target
	plan, notes, err := t.load()
	if err != nil {
		return nil, attached.Topic{}, err
	}
	var notOffered []string
	if plan.Workloads.Produce.Idempotent && !givesProducerIDs(p.Cluster) {
		plan.WithoutIdempotence()
		notOffered = []string{history.Idempotence}
	}
	if m := &plan.Minimums; len(p.Cluster.Brokers()) == 1 && m.GroupFailovers+m.TxnFailovers+m.ShareFailovers > 0 {
		m.GroupFailovers, m.TxnFailovers, m.ShareFailovers = 0, 0, 0
		notes = append(notes, "no coordinator has to fail over, as the cluster shows one broker")
	}
	load, produce := plan.Workloads, plan.Workloads.Produce
	v := version.Get()
	r := &Run{Desc: &history.Run{
		Format: history.PlainFormat, Version: v.Version, Commit: v.Commit, Command: secret.HideAll(t.Command), Machine: Machine(), Seed: t.Seed,
		Scenario: attached.Driver, Driver: attached.Driver, DriverWhy: "--bootstrap", Notes: notes, NotOffered: notOffered,
		Readers: load.Consume.Readers, Minimums: plan.Minimums, Payloads: load.Payloads(), ClientProtocol: plan.ClientProtocol,
		Contract: history.Contract{
			Acks: -1, Idempotent: produce.Idempotent,
			ValueBytes: produce.Shape.RecordBytes(produce.ValueBytes), SmallestValue: produce.Shape.SmallestValue,
		},
		Attached: &history.Attached{Software: attached.Software(p.Cluster), Metadata: load.Metadata.Rate > 0, Risks: p.Risks, RequestFaults: plan.HasRequestFaults()},
		Schedule: plan.Schedule(), Gaps: plan.LeftOut.Gaps, AskedWorkloads: plan.AskedWorkloads(),
	}}
	r.identify()
	if t.Packed {
		r.Desc.Format = history.FormatVersion
	}
	addrs := map[int32]string{}
	for _, b := range p.Cluster.Brokers() {
		r.Desc.Attached.Brokers = append(r.Desc.Attached.Brokers, history.Broker{ID: b.ID, Address: b.Advertised})
		addrs[b.ID] = b.Address
	}
	r.Desc.Nodes = len(addrs)
	topic, err := p.planTopic(ctx, r.Desc.ID, plan)
	if err != nil {
		return nil, topic, err
	}
	if r.survey.Store(p.outlook.Survey); p.outlook.Survey.NoVersionZero {
		load, r.Desc.Notes = plan.Workloads, append(r.Desc.Notes, withoutKafkaGo)
	}
	r.Desc.Attached.Prefix, r.Desc.Obstacles = strings.TrimSuffix(t.Rules.Prefix, attached.TopicPrefix), slices.Clone(p.outlook.Obstacles)
	if plan.Duration == 0 && p.outlook.Longest < attached.LongestRun {
		plan.Duration = p.outlook.Longest
		r.Desc.Notes = append(r.Desc.Notes, fmt.Sprintf("the load lasts %s at most, as the topic's retention keeps no more", plan.Duration))
	}
	if topic.Keep {
		expiry := "after a day"
		if _, own := t.Rules.Configs["retention.ms"]; own {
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
	if p.breaking != nil {
		if err := r.assess(ctx, p.breaking, p.Cluster); err != nil {
			return nil, topic, err
		}
		if p.breaking.BehindGateway(p.Cluster) {
			r.Desc.NotOffered = append(r.Desc.NotOffered, situation.GatewayView)
		}
		p.breaking.Seed = t.Seed
		if p.breaking.SessionKnown {
			r.Desc.SessionTimeout = int64(p.breaking.Session)
		}
		r.Desc.Attached.BrokenBy, r.Desc.DriverWhy, breaks = p.breaking.By, p.breaking.By, &p.breaking.Breaks
		r.wayBack = p.breaking.Undo.Hidden().Commands()
	}
	loop, err := attached.NewLoop(attached.Config{
		Topic: topic.Name, Partitions: topic.Partitions, Brokers: r.Desc.NodeIDs(), Workloads: load, Seed: t.Seed,
		Duration: plan.Duration, Metadata: others, Start: time.Now().UnixNano(), Breaks: breaks, Plan: plan,
		Configs: topic.Configs,
	})
	if err != nil {
		return nil, topic, err
	}
	tap := tapFor(plan, t.Seed)
	r.parts = parts{
		loop: loop, load: load, length: plan.Duration, gaps: loop.Gaps,
		obstacles: func(ctx context.Context) []history.Obstacle {
			since := r.Desc.Phase(runloop.PhaseStart).Start // the connection may have served other runs
			lockouts := slices.DeleteFunc(p.Cluster.Lockouts(), func(o history.Obstacle) bool { return o.To < since })
			return append(lockouts, loop.Obstacles(ctx, p.Cluster)...)
		},
		cluster: func(sink servers.Sink) (chaos.Cluster, error) {
			if p.breaking == nil {
				c, err := attached.New(p.Cluster, topic, nil, sink)
				return tap.cluster(c, p.Cluster.Brokers), err
			}
			permit, err := r.permit(ctx, p.breaking, p.Cluster, sink, r.logf)
			if err == nil {
				r.host, err = attached.New(p.Cluster, topic, permit, sink)
			}
			return tap.cluster(r.host, p.Cluster.Brokers), err
		},
		clients: func(func(int32) string) (runner.Clients, error) {
			return workloads.New(workloads.Config{
				Addrs: addrs, Seed: r.Desc.Seed, RunHash: r.Desc.RunHash, ValueBytes: produce.ValueBytes, Shape: produce.Shape, Batch: produce.Batch, FirstAlone: true,
				Access: tap.access(r.watch(p.Cluster.Access(), addrs)), Library: cmp.Or(plan.Client, history.KafkaGo), Options: clientprotocol.Options(plan.ClientProtocol),
			})
		},
	}
	return r, topic, nil
}
