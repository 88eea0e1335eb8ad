package run

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos/scenario"
	"soak/drivers/attached"
	"soak/history"
	"soak/internal/kafka/survey"
	"soak/protocol/probe"
	"soak/servers"
	"soak/workloads/connect"
)

// fitting is a run's scenario and clients as they suit a profile's server. The start makes it, and
// nobody changes it afterwards.
type fitting struct {
	scenario.Fitted
	server history.Server
	client string // the newest release whose requests clients send; "": any

	avoided []string // for known bugs
	// brokenIdempotence says how an advertised InitProducerId has failed. The load does without it,
	// so that the rest is tested. The search still sends it.
	brokenIdempotence *history.Obstacle
}

// leastRounds is how often a run must see what the server does from time to time.
const leastRounds = 10

// Lengthen has a scenario last for ten of a server's intervals. It returns a note if it did not.
func Lengthen(s *scenario.Scenario, interval time.Duration) (notes []string) {
	if least := leastRounds * interval; s.Lengthen(least) {
		notes = append(notes, fmt.Sprintf("made longer: %s are %d intervals of this server", least, leastRounds))
	}
	return notes
}

// fit asks a server that has just started what it offers, and adapts the run.
func (r *Run) fit(ctx context.Context, brokers []connect.Broker) error {
	p := r.o.Server
	if r.o.Called == nil {
		return nil
	}
	if v := r.version.Load(); v != nil {
		if err := RefuseOlder(*p, *v, slices.Sorted(maps.Keys(p.Extras))...); err != nil {
			return err
		}
	}
	f := &fitting{server: *r.o.Called, client: p.Client}
	offer := scenario.Offer{Server: &f.server, NoIdempotence: withoutIdempotence(*p)}
	notes := r.layout().describe(&f.server, p)
	report, err := r.askOnce(ctx, brokers)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err != nil {
		notes = append(notes, "the run takes the server for one that offers everything, as the probe failed: "+OneLine(err))
		report = &probe.Report{Survey: new(survey.Survey)}
	}
	if report.Cut != "" {
		notes = append(notes, "the probe has ended early: "+report.Cut)
	}
	r.survey.Store(report.Survey)
	if err := cmp.Or(r.keepSurvey(), f.learn(&offer, report, *p, r.wantedReplicas()), offerBy(report.Survey, &offer, r.o.Plan.Topics)); err != nil {
		return err
	}
	if p.Retention > 0 && strings.HasPrefix(offer.NoRetention, "retention.ms=") {
		return &scenario.Error{Msg: "the profile has times: {retention: …}, and the server refuses " + offer.NoRetention, Hint: "fix the server, or remove that promise"}
	}
	if f.Fitted, err = r.o.Plan.Fit(offer); err != nil {
		return err
	}
	if err := f.follow(report.Survey); err != nil {
		return err
	}
	if f.client != p.Client {
		f.NotOffered = append(f.NotOffered, "requests newer than Kafka "+f.client)
		notes = append(notes, fmt.Sprintf("the server answers some newer requests wrongly, so clients are limited as by client: %q (soak probe shows which)", f.client))
	}
	if v := r.version.Load(); p.Older.Than != "" && (v == nil || before(*v, p.Older.Than)) {
		notes = append(notes, Lengthen(f.Scenario, p.Older.Interval)...)
	} else {
		f.server.Logged = slices.DeleteFunc(slices.Clone(f.server.Logged), func(is string) bool { return slices.Contains(p.Older.Logged, is) })
	}
	f.Notes = append(f.Notes, notes...)
	r.fitted.Store(f)
	return nil
}

func withoutIdempotence(p servers.Profile) bool { return p.Idempotence != nil && !*p.Idempotence }

// ask surveys the server. Unless that is Apache Kafka, a short probe also tries what it says.
func (r *Run) ask(ctx context.Context, brokers []connect.Broker) (*probe.Report, error) {
	if r.o.Server.MetadataLog {
		s, err := r.surveyKafka(ctx, brokers)
		return &probe.Report{Survey: s}, err
	}
	wait := r.waits.Begin("a short probe of what the server offers")
	defer wait.End()
	s := probe.Server{
		Bootstrap: addresses(brokers), Access: connect.Access{Dial: r.fenced(nil)}, TopicSettings: r.topicSettings(),
		Prefix: attached.Prefix(r.Desc.ID), Replicas: r.wantedReplicas(), Timeout: max(probe.DefaultTimeout, r.requestTimeout()),
		TopicReplicas: r.topicReplicas(),
		Logf:          func(format string, args ...any) { wait.Failed(fmt.Errorf(format, args...)) },
	}
	return probe.Short(ctx, s)
}

// wantedReplicas is the most that a topic of the run would get.
func (r *Run) wantedReplicas() int {
	return min(r.o.Plan.Nodes, cmp.Or(r.o.Server.Replication, r.o.Plan.Nodes))
}

// learn adds what a probe has found. What the profile promises must be there: a gate would
// otherwise go on holding after its server has lost an ability.
func (f *fitting) learn(offer *scenario.Offer, report *probe.Report, p servers.Profile, wanted int) error {
	a := report.Abilities
	broken := func(line, why string) error {
		return &scenario.Error{Msg: fmt.Sprintf("the profile says %s, and %s", line, why), Hint: "soak probe shows the request and the response"}
	}
	if a.Replicas > 0 && a.Replicas < wanted && !f.server.Gateway {
		if p.Replication > 0 { // no more were wanted
			return broken(fmt.Sprintf("replication: %d", p.Replication), fmt.Sprintf("the server gives a partition %d", a.Replicas))
		}
		f.server.Replicas = a.Replicas
	}
	lacks := func(key kmsg.Key) bool { // which is known even if the probe got no further
		_, has := report.Requests[key.Name()]
		return len(report.Requests) > 0 && !has
	}
	if o := a.Idempotence.Outcome; o == probe.NotOffered || o == probe.Wrong || lacks(kmsg.InitProducerID) {
		if p.Idempotence != nil && *p.Idempotence {
			return broken("idempotence: true", "the server does not offer it: "+a.Idempotence.Why)
		}
		offer.NoIdempotence = true
		if o == probe.Wrong && !withoutIdempotence(p) {
			f.brokenIdempotence = &history.Obstacle{
				Kind: history.ObstacleFeature, What: "InitProducerId is advertised, and does not work: " + a.Idempotence.Why,
				Remedy: "soak probe shows the request; idempotence: false in the profile leaves it out",
			}
		}
	}
	offer.NoDeletion = lacks(kmsg.DeleteTopics)
	offer.NoMoves = lacks(kmsg.AlterPartitionAssignments)
	f.client = cmp.Or(p.Client, a.Client)
	return nil
}

// describeFitted puts the fitting into the run's description, and gives the loop its scenario. The
// runner's goroutine calls it, which owns the description.
func (r *Run) describeFitted() *scenario.Scenario {
	f, d := r.fitted.Load(), r.Desc
	if f == nil {
		return nil
	}
	d.Server.Replicas, d.Server.Logged = f.server.Replicas, f.server.Logged
	d.Server.Gateway, d.Server.SharedStorage = f.server.Gateway, f.server.SharedStorage
	d.Gaps = r.gapsOf(f)
	if len(f.Notes) == 0 && !f.Adapt {
		return nil
	}
	s := f.Scenario
	d.ScenarioYAML, d.Contract, d.Minimums, d.Situations = string(s.YAML()), s.Contract(), s.Minimums, s.Situations
	d.Payloads, d.Schedule, d.Duration = s.Workloads.Payloads(), s.Schedule(), int64(s.Duration)
	d.Notes, d.NotOffered = slices.Concat(d.Notes, f.Notes), slices.Concat(d.NotOffered, f.NotOffered)
	d.Avoided, d.AvoidedBugs = f.avoided, f.LeftOut.DataBugs
	if f.Adapt && f.brokenIdempotence != nil { // such a scenario is to test all that is advertised
		d.Obstacles = append(slices.Clone(d.Obstacles), *f.brokenIdempotence)
	}
	return s
}

// gapsOf compares the plan with what the started server has left of it. A profile that disclaims
// idempotence does not ask for it.
func (r *Run) gapsOf(f *fitting) []history.Gap {
	asked, tested := r.o.Plan.Clone(), f.Clone()
	if withoutIdempotence(*r.o.Server) {
		asked.WithoutIdempotence()
	}
	tested.Workloads = r.load(tested.Workloads)
	cause := scenario.Cause{Why: "the server rules it out", Advice: "soak probe shows what the server offers; choose a scenario that needs no more"}
	if len(f.NotOffered) > 0 {
		cause.Why = "the server does not offer " + strings.Join(f.NotOffered, ", ")
	} else if len(f.avoided) > 0 {
		cause = scenario.Cause{Why: "it provokes a known bug", Advice: "take a newer release, or remove avoid_known_bugs from the scenario"}
	}
	tested.AddGaps(asked, cause)
	return history.AddGaps(r.Desc.Gaps, tested.LeftOut.Gaps...)
}

// before reports whether a version, as "2.2.3" or "2.2.3 to 2.3.0", is older than another one. One
// that cannot be read is.
func before(version, other string) bool {
	numbers := func(text string) (all []int) {
		for _, part := range strings.FieldsFunc(text, func(c rune) bool { return c < '0' || c > '9' }) {
			n, _ := strconv.Atoi(part) // only its length can be wrong
			all = append(all, n)
		}
		return all
	}
	return slices.Compare(numbers(version), numbers(other)) < 0
}

// behindGateway reports whether one address stands for all nodes.
func (r *Run) behindGateway() bool {
	return r.o.Server != nil && r.o.Server.Gateway() != nil && r.layout().ports == nil
}

// brokerIDs are the nodes as clients see them.
func (r *Run) brokerIDs() []int32 {
	if r.behindGateway() {
		return []int32{history.GatewayNode}
	}
	return r.Desc.NodeIDs()
}

// requestTimeout is 0 for the clients' own.
func (r *Run) requestTimeout() time.Duration {
	if r.o.Server == nil {
		return 0
	}
	return r.o.Server.RequestTimeout
}

// givesProducerIDs reports whether an attached cluster knows InitProducerId. Without it, franz-go
// silently writes without idempotence, and still retries.
func givesProducerIDs(to *connect.Cluster) bool {
	return slices.ContainsFunc(to.Brokers(), func(b connect.Broker) bool {
		newest, known := to.Version(b.ID, kmsg.InitProducerID)
		return known && newest >= 0
	})
}
