package run

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/chaos/scenario"
	"soak/drivers/attached"
	"soak/internal/kafka/survey"
	"soak/internal/text/hinted"
	"soak/workloads/connect"
	"soak/workloads/limits"
	"soak/workloads/workload"
)

// surveyKafka is for Apache Kafka, which needs no probe: only its settings are unknown.
func (r *Run) surveyKafka(ctx context.Context, brokers []connect.Broker) (*survey.Survey, error) {
	defer r.waits.Begin("the brokers to show their versions and settings").End()
	client, err := kgo.NewClient(append(r.options(), kgo.SeedBrokers(addresses(brokers)...), kgo.ClientID("soak"), kgo.DisableClientMetrics())...)
	if err != nil {
		return nil, fmt.Errorf("making a client: %w", err)
	}
	defer client.Close()
	from, missing := survey.ByClient(client), attached.Prefix(r.Desc.ID)+"probe-0"
	s, err := survey.Take(ctx, from)
	if err != nil {
		return nil, err
	}
	s.AskDeletion(ctx, from, missing)
	for _, settings := range r.topicSettings() {
		s.AskTopic(ctx, from, survey.Trial{Name: func() string { return missing }, Replicas: int16(len(s.Brokers)), Validate: true}, settings)
	}
	return s, nil
}

func addresses(brokers []connect.Broker) (addrs []string) {
	for _, b := range brokers {
		addrs = append(addrs, b.Address)
	}
	return addrs
}

// topicSettings are those of the record topics, each set once. The minimum of replicas is left
// out, as the fitting may still lower it.
func (r *Run) topicSettings() (sets []map[string]string) {
	for _, t := range r.o.Plan.Topics {
		set := t.Configs()
		delete(set, "min.insync.replicas")
		if !slices.ContainsFunc(sets, func(other map[string]string) bool { return maps.Equal(set, other) }) {
			sets = append(sets, set)
		}
	}
	return sets
}

// topicReplicas are the replication factors of the record topics, each once.
func (r *Run) topicReplicas() (factors []int16) {
	for _, t := range r.o.Plan.Topics {
		if !slices.Contains(factors, t.Replication) {
			factors = append(factors, t.Replication)
		}
	}
	return factors
}

// offerBy adds what the survey shows to an offer. It refuses topics that no run could be judged on.
func offerBy(s *survey.Survey, offer *scenario.Offer, topics []scenario.Topic) error {
	offer.NoDeletion = offer.NoDeletion || s.Deletion.Impossible()
	offer.OtherReplicas = s.OtherReplicas
	offer.NoCompaction = s.Has("log.cleaner.enable", "false")
	for _, t := range topics {
		if old := s.OldFormat(t.Configs()); old != "" {
			return &scenario.Error{
				Msg:  fmt.Sprintf("with %s, the topic %s has a record format that soak cannot judge", old, t.Name),
				Hint: "raise it to " + survey.BatchFormat + " or more",
			}
		}
		for _, setting := range slices.Sorted(maps.Keys(s.Refused)) {
			switch name, value, _ := strings.Cut(setting, "="); {
			case t.Configs()[name] != value:
			case t.More[name] == "":
				offer.NoRetention = setting
			default:
				return &scenario.Error{
					Msg:  fmt.Sprintf("the server refuses %s for the topic %s: %s", setting, t.Name, s.Refused[setting]),
					Hint: "change the topic's configs in the scenario",
				}
			}
		}
	}
	return nil
}

// follow fits the clients to the survey. It leaves out optional workloads that are beyond the
// brokers' limits, and refuses others.
func (f *fitting) follow(s *survey.Survey) error {
	if s.NoVersionZero {
		f.WithoutKafkaGo()
		f.Notes, f.NotOffered = append(f.Notes, withoutKafkaGo), append(f.NotOffered, "ApiVersions v0, for kafka-go")
	}
	for _, c := range f.Workloads.Optional() {
		if err := f.beyondLimits(s, c); err != nil {
			f.Scenario = f.WithoutWorkloads(c.Name)
			f.Notes, f.NotOffered = append(f.Notes, fmt.Sprintf("the workload %s is left out: %v", c.Name, err)), append(f.NotOffered, c.Name)
		}
	}
	if err := f.beyondLimits(s, f.Workloads.Active()...); err != nil {
		return &scenario.Error{Msg: err.Error(), Hint: hinted.Hint(err)}
	}
	return nil
}

// beyondLimits ignores a limit of 0, which some servers show for a setting that they lack.
func (f *fitting) beyondLimits(s *survey.Survey, load ...workload.Configured) error {
	ownBatches := slices.ContainsFunc(f.Topics, func(t scenario.Topic) bool { return t.More["max.message.bytes"] != "" })
	for _, n := range limits.Of(workload.DemandsOf(load)) {
		replaced := n.Setting == limits.Batch && ownBatches || s.Values(n.Setting+".overrides") != nil
		if v, _ := s.Lowest(n.Setting); v.Number > 0 && n.Exceeds(v.Number) && !replaced {
			return n.Refusal(v.Number, fmt.Sprintf("on broker %d", v.Broker.ID))
		}
	}
	return nil
}

// withoutKafkaGo is the note of a run whose server that library cannot talk to.
const withoutKafkaGo = "the server's response to ApiVersions v0 is unreadable, and kafka-go needs it; so all clients are franz-go"

// keepSurvey writes it into the run's folder, if there are both.
func (r *Run) keepSurvey() error {
	s := r.survey.Load()
	if s == nil || r.Folder == nil {
		return nil
	}
	text, err := json.MarshalIndent(s, "", "  ")
	if err == nil {
		err = os.WriteFile(filepath.Join(r.Folder.Path(), survey.File), append(text, '\n'), 0o644)
	}
	if err != nil {
		return fmt.Errorf("keeping the survey: %w", err)
	}
	return nil
}
