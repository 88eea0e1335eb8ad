package scenario

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"soak/chaos"
	"soak/history"
	"soak/servers"
	"soak/workloads/workload"
)

// AttachedFlags override a scenario on an attached cluster. A zero value means not given.
type AttachedFlags struct {
	Rate     int
	Duration time.Duration
	Client   history.Library
	Metadata bool

	ClientProtocol string
	Breaks         bool // Soak breaks brokers, for a time of its own
}

// A scenario may write as much in a second as the highest --rate does: the disks are not Soak's.
const (
	attachedRate  = 10_000
	attachedBytes = attachedRate * 256
)

// attachedOffer is what an attached cluster offers to the faults of a scenario. Its brokers are
// broken by its own run loop alone, within what their platform offers.
const attachedOffer = chaos.Tap

// attachedMetadata is the most that an attached cluster's controller is given to do.
var attachedMetadata = Metadata{Rate: 2, Clients: 2, Names: 3}

// AttachedLoad is the load on an attached cluster without a scenario. It is enough to see each
// second of an outage, and too little to be felt.
func AttachedLoad(rate int, metadata bool) Workloads {
	w := Workloads{
		Produce: Produce{Rate: rate, Producers: 4, Batch: 1, ValueBytes: 256, Idempotent: true},
		Consume: Consume{Readers: 2},
	}
	if metadata {
		w.Metadata = attachedMetadata
	}
	return w
}

// Attached returns what a run on an attached cluster takes of the scenario: workloads, client,
// duration, faults of requests and minimums. The notes name what it leaves out or lowers. Errors
// are of type *Error.
func (s *Scenario) Attached(f AttachedFlags) (*Scenario, []string, error) {
	if err := s.refuseMoves(); err != nil {
		return nil, nil, err
	}
	if err := s.refuseLosses(); err != nil {
		return nil, nil, err
	}
	if _, err := s.Accompanied(nil); err != nil {
		return nil, nil, err
	}
	c, err := s.clone().WithoutSearch("on an attached cluster")
	if err != nil {
		return nil, nil, err
	}
	c.Faults, c.Mix, c.Liveness, c.Situations, c.Sim = nil, Mix{}, Liveness{}, nil, Sim{}
	c.Settings, c.Draw, c.Thresholds, c.ProfileThresholds = nil, Draw{}, servers.Thresholds{}, nil
	c.Client, c.Duration = cmp.Or(f.Client, s.Client), cmp.Or(f.Duration, s.Duration)
	if err := cmp.Or(c.Workloads.attach(f), c.limitClients(f.ClientProtocol)); err != nil {
		return nil, nil, err
	}
	ofRequests := c.attachRequestFaults(s)
	if len(c.Faults) == 0 && s.HasRequestFaults() && !s.breaksNodes() { // any restart would make it hold
		return nil, nil, &Error{
			Msg:  fmt.Sprintf("a run of %s is over before the first fault of the scenario %s", c.Duration, s.Name),
			Hint: "give a longer --duration, or none",
		}
	}
	c.noteLeftOut(s)
	c.addAttachedGaps(s)
	c.attachMinimums(s)
	if c.Adapt {
		c.followLoad()
	}
	// A failover has to wait for somebody to restart a broker, which no schedule foresees.
	if m := c.Minimums; len(c.Faults) > 0 && !f.Breaks && m.GroupFailovers+m.TxnFailovers+m.ShareFailovers == 0 {
		c.Duration = cmp.Or(c.Duration, c.requestsLength())
	}
	notes := []string{
		fmt.Sprintf("load of the scenario %s: %s", s.Name, strings.Join(c.loadWords(), "; ")),
		"left out of the scenario on an attached cluster: " + strings.Join(s.notAttached(), ", "),
	}
	notes = append(notes, ofRequests...)
	if was, is := s.Workloads.Metadata.Rate, c.Workloads.Metadata.Rate; is < was {
		notes = append(notes, fmt.Sprintf("the workload metadata is lowered from %d to %d operations a second, to spare the controller", was, is))
	}
	if note := c.lowered(s); note != "" {
		notes = append(notes, note)
	}
	return c, notes, nil
}

// addAttachedGaps compares a scenario with what an attached cluster takes of it. The outages that
// Soak or the user causes there stand in for the scenario's own.
func (s *Scenario) addAttachedGaps(own *Scenario) {
	asked := s.clone()
	asked.Faults = slices.DeleteFunc(slices.Clone(own.Faults), func(f Fault) bool { return !f.OfRequests() })
	s.AddGaps(asked, tooShort)
	asked.Faults = slices.DeleteFunc(own.withMainFaults().Faults, func(f Fault) bool { return isOutage(f.Kind) })
	asked.Mix.Kinds = slices.DeleteFunc(slices.Clone(own.Mix.Kinds), isOutage)
	asked.Workloads = own.Workloads
	s.AddGaps(asked, Cause{
		Why:    "Soak does not do that to an attached cluster",
		Advice: "have Soak start a cluster with your settings (--config FILE), or choose another scenario",
	})
}

// isOutage reports whether a kind of fault only makes nodes unavailable, and spares their data.
func isOutage(kind string) bool {
	isAway := chaos.Does(kind, chaos.Ending, chaos.Cycling, chaos.Freezing, chaos.Cutting, chaos.Resetting)
	return isAway && !chaos.Needs(kind, chaos.DataFolder|chaos.PowerSwitch)
}

// attachRequestFaults keeps the faults of requests, which touch only Soak's own clients. They come
// by time alone, and nodes of the scenario's own cluster mean nothing here.
func (s *Scenario) attachRequestFaults(own *Scenario) (notes []string) {
	can := chaos.Offering(attachedOffer)
	for _, f := range own.byTime() {
		if sent, _ := s.Workloads.sends(f.Request); !can.Has(f.Kind) || own.Adapt && !sent {
			continue
		}
		f = f.Unaimed(s.ElectionInterval)
		f.Until, f.Nodes, f.Role = "", nil, ""
		if f.Target != TargetGroupCoordinator && f.Target != TargetTransactionCoordinator {
			f.Target = TargetAll
		}
		if s.Duration > 0 && f.At.In(s.ElectionInterval) >= s.Duration {
			notes = append(notes, "left out, as the run is over by then: "+s.faultLine(f))
			continue
		}
		s.Faults = append(s.Faults, f)
		notes = append(notes, "only Soak's own clients get the fault "+s.faultLine(f))
	}
	return notes
}

// firstHit is the time that a fault of requests is given to meet one, and to be healed.
const firstHit = 3 * time.Second

// requestsLength is how long the load must last for all faults of requests, one after the other.
func (s *Scenario) requestsLength() time.Duration {
	var end time.Duration
	for _, f := range s.Faults {
		from := f.At.In(s.ElectionInterval)
		if !f.Overlap {
			from = max(from, end)
		}
		end = max(end, from+firstHit+s.Window(f, false))
	}
	return max(end, s.load())
}

func (w *Workloads) attach(f AttachedFlags) error {
	*w = w.Required()           // the others need further permissions, and leave Kafka's internal topics behind
	w.Autocreate = Autocreate{} // most scenarios have it, and only checkers of audit events need it
	for _, c := range w.extra() {
		*w = w.Without(c.Name)
	}
	if w.Metadata.Rate > attachedMetadata.Rate || f.Metadata && w.Metadata.Rate == 0 {
		w.Metadata = attachedMetadata
	}
	usual := AttachedLoad(0, false) // outages of reads are measured on every attached cluster
	w.Produce, w.Consume = cmp.Or(w.Produce, usual.Produce), cmp.Or(w.Consume, usual.Consume)
	if w.Produce.Rate = cmp.Or(f.Rate, w.Produce.Rate); w.Produce.Rate == 0 {
		return &Error{
			Msg:  "the scenario writes no records, and an attached cluster is judged by them",
			Hint: "add produce: {} to its workloads, or give --rate",
		}
	}
	if p := w.Produce; p.Rate > attachedRate || p.Rate*p.ValueBytes > attachedBytes {
		return &Error{
			Msg:  fmt.Sprintf("%d records a second of %d bytes: an attached cluster is given %d records and %d bytes a second at most", p.Rate, p.ValueBytes, attachedRate, attachedBytes),
			Hint: "give a lower --rate",
		}
	}
	return w.Attachable()
}

// extra lists the workloads that an attached run leaves out: they churn topics, which would strain
// the controller of somebody else.
func (w Workloads) extra() []workload.Configured {
	return slices.DeleteFunc(w.Active(), func(c workload.Configured) bool { return !c.Extra })
}

// Attachable returns an *Error if a workload must not run on an attached cluster.
func (w Workloads) Attachable() error {
	for _, c := range w.Active() {
		if !c.Attached {
			return &Error{
				Msg:  fmt.Sprintf("the workload %s cannot run on an attached cluster: it does not keep to the run's own topics, or may overload the brokers", c.Name),
				Hint: "leave it out, or have Soak start the cluster",
			}
		}
		if writer, writes := c.Settings.(workload.Writing); writes {
			if records, bytes := writer.MostPerSecond(); records > attachedRate || bytes > attachedBytes {
				return &Error{
					Msg:  fmt.Sprintf("the workload %s may write more than an attached cluster is given: %d records and %d bytes a second", c.Name, attachedRate, attachedBytes),
					Hint: "give it a longer pause or fewer producers, or have Soak start the cluster",
				}
			}
		}
	}
	return nil
}

// attachMinimums keeps those that clients can count. They fall only as the load does.
func (s *Scenario) attachMinimums(own *Scenario) {
	m, was, is := own.Minimums, own.Workloads, s.Workloads
	s.Minimums = history.Minimums{
		AckedRecords: atRate(m.AckedRecords, was.Produce.Rate, is.Produce.Rate),
		MetaOps:      atRate(m.MetaOps, was.Metadata.Rate, is.Metadata.Rate),
		Faults:       min(m.Faults, len(s.Faults)), // the others that it counts are left out
		Rebalances:   m.Rebalances, Aborts: m.Aborts, GroupFailovers: m.GroupFailovers, TxnFailovers: m.TxnFailovers,
		SessionExpiries: m.SessionExpiries, TxnTimeouts: m.TxnTimeouts, ShareFailovers: m.ShareFailovers,
	}
	if len(own.FaultKinds()) == 0 {
		s.Minimums.Faults = m.Faults
	} else {
		s.oneFailover()
	}
	if s.Duration != own.Duration {
		s.scaleWork(s.Duration)
	}
}

// atRate lowers a count of work with its rate, rounded up.
func atRate(n, was, is int) int {
	if is >= was || is < 0 {
		return n
	}
	return (n*is + was - 1) / was
}

// breaksNodes reports whether the scenario has faults of nodes or links.
func (s *Scenario) breaksNodes() bool {
	return len(s.Mix.Kinds) > 0 || slices.ContainsFunc(s.Faults, func(f Fault) bool { return !f.OfRequests() })
}

// notAttached names the parts of the scenario that have no effect on an attached cluster.
func (s *Scenario) notAttached() []string {
	var out []string
	faults := "faults"
	if s.HasRequestFaults() {
		faults = "faults of nodes and links"
	}
	for _, part := range []struct {
		has  bool
		name string
	}{
		{s.breaksNodes(), faults},
		{len(s.Situations) > 0, "situations"},
		{s.Liveness.On(), "liveness"},
		{s.Search.On(), "search"},
		{s.Workloads.Autocreate.PerMinute > 0, "the workload autocreate"},
		{s.Sim != Sim{}, "sim"},
		{s.Thresholds != servers.Thresholds{} || len(s.ProfileThresholds) > 0, "thresholds"},
		{len(s.Settings) > 0, "settings (" + SettingWords(s.Settings) + ")"},
	} {
		if part.has {
			out = append(out, part.name)
		}
	}
	for _, c := range s.Workloads.extra() {
		out = append(out, "the workload "+c.Name)
	}
	for _, c := range s.Workloads.Optional() {
		out = append(out, "the optional workload "+c.Name)
	}
	return append(out, "topics", "intervals", "settings of nodes")
}
