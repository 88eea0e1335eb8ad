package attached

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos/scenario"
	"soak/history"
	"soak/internal/kafka/admin"
	"soak/internal/kafka/request"
	"soak/internal/kafka/survey"
	"soak/internal/text/english"
	"soak/internal/text/hinted"
	"soak/workloads/connect"
	"soak/workloads/workload"
)

// Outlook is what the cluster's settings will make of a run.
type Outlook struct {
	Topic     string             // its partitions, replicas and minimum, as a sentence
	Warnings  []string           // for whoever has to agree
	Obstacles []history.Obstacle // coordinators that cannot move
	Longest   time.Duration      // load whose records the topic's retention keeps until they are read
	Survey    *survey.Survey     // on which all this rests
}

// foreseeWithin bounds each question. What gets no answer is left to the run.
const foreseeWithin = 10 * time.Second

// Foresee compares a run with the cluster's policies and limits, as far as the user may read
// them, and changes nothing. length is that of the load, 0 if it is open. An error has a hint that
// names the setting or flag.
func Foresee(ctx context.Context, to *connect.Cluster, t Topic, load scenario.Workloads, length time.Duration) (*Outlook, error) {
	client, err := to.Client()
	if err != nil {
		return nil, fmt.Errorf("making a client: %w", err)
	}
	defer client.Close()
	f := &forecast{to: to, topic: t, load: load}
	if f.survey, err = takeSurvey(ctx, to, client, t); err != nil {
		return nil, err
	}
	// Some servers create a topic that they are only to validate.
	if err := f.checkDeletion(survey.DeletionMissing, survey.DeletionOff); err != nil {
		return nil, err
	}
	if err := cmp.Or(f.askController(ctx, client), f.checkDeletion(survey.DeletionDenied), f.checkFormat()); err != nil {
		return nil, err
	}
	o := &Outlook{Topic: f.words(), Survey: f.survey}
	if err := cmp.Or(f.checkMinimum(), f.checkLimits(o), f.checkRetention(o, length)); err != nil {
		return nil, err
	}
	if f.replicas == 1 && len(to.Brokers()) > 1 {
		one := oneReplica()
		o.Warnings = append(o.Warnings, one.What+"; "+one.Remedy)
	}
	for _, fixed := range f.fixedCoordinators(ctx, client) {
		o.Obstacles, o.Warnings = append(o.Obstacles, fixed), append(o.Warnings, fixed.What)
	}
	return o, ctx.Err()
}

// forecast is what is known of a run before it begins.
type forecast struct {
	to     *connect.Cluster
	topic  Topic
	load   scenario.Workloads
	survey *survey.Survey

	replicas   int   // of the topic; 0: unknown
	unanswered error // why the controller has validated nothing
}

// askController has the run's topics validated. Only that shows a policy, or the defaults of a
// dedicated controller.
func (f *forecast) askController(ctx context.Context, client *kgo.Client) error {
	t := &f.topic
	f.replicas = max(0, int(t.Replicas))
	if newest, _ := f.to.Version(f.to.Brokers()[0].ID, kmsg.CreateTopics); newest < admin.ValidateSince {
		f.unanswered = kerr.UnsupportedVersion
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, foreseeWithin)
	defer cancel()
	topics := []request.TopicSpec{t.spec(t.Name, t.Partitions)}
	for _, name := range t.Uses.Topics {
		topics = append(topics, t.spec(name, cmp.Or(t.Uses.Partitions[name], t.Partitions)))
	}
	if f.load.Metadata.Rate > 0 {
		topics = append(topics, request.NewTopic(t.Scratch()+"0", 1, -1))
	}
	answers, err := admin.Validate(ctx, client, topics...)
	if f.unanswered = cmp.Or(err, kerr.ErrorForCode(answers[t.Name].ErrorCode)); err != nil {
		return nil
	}
	if made, _ := t.naming().listTopics(ctx, client); len(made[t.Run].names) > 0 { // by a server that ignores the flag
		if err := Remove(ctx, client, made[t.Run].names...); err != nil {
			return fmt.Errorf("the server has created %s when it was only to validate it, and does not delete it: %w", t.Name, err)
		}
	}
	for _, asked := range topics {
		a := answers[asked.Topic]
		if err := refusedBy(a); err != nil {
			refusal := t.refusal(asked.Topic, err)
			switch {
			case asked.Topic == t.Scratch()+"0":
				refusal.hint = "leave out --metadata, or the scenario's workload metadata: its topics have one partition and the cluster's defaults"
			case asked.NumPartitions != t.Partitions && !errors.Is(err, kerr.TopicAuthorizationFailed): // nothing else differs
				refusal.hint = fmt.Sprintf("its workload asks for %d partitions: change that in a copy of the scenario (soak scenarios NAME)", asked.NumPartitions)
			}
			return &hinted.Problem{Msg: "the cluster refused the run's topic", Err: refusal, Hint: refusal.hint}
		}
	}
	if a := answers[t.Name]; a.ErrorCode == 0 {
		f.replicas = max(f.replicas, int(a.ReplicationFactor))
		f.survey.SawTopic(a)
	}
	return nil
}

// refusedBy is the error of a validation, unless it may pass.
func refusedBy(a kmsg.CreateTopicsResponseTopic) error {
	err := kerr.ErrorForCode(a.ErrorCode)
	if err == nil || kerr.IsRetriable(err) || errors.Is(err, kerr.UnknownServerError) {
		return nil
	}
	if a.ErrorMessage == nil || *a.ErrorMessage == "" {
		return err
	}
	return fmt.Errorf("%w: %s", err, *a.ErrorMessage)
}

// spec describes a topic with the replicas and configs of the run's.
func (t *Topic) spec(name string, partitions int32) request.TopicSpec {
	return request.NewTopic(name, partitions, t.Replicas, request.SortedConfigs(t.Configs)...)
}

// number is a setting of the topic: its own, else the brokers' default, which they apply, else
// what the controller says.
func (f *forecast) number(ofTopic string) (n int64, known bool) {
	if own, set := f.topic.Configs[ofTopic]; set {
		n, err := strconv.ParseInt(own, 10, 64)
		return n, err == nil
	}
	v, known := f.survey.Lowest(ofTopic)
	return v.Number, known
}

func (f *forecast) words() string {
	replicas := "the cluster's default number of replicas"
	if f.replicas > 0 {
		replicas = english.Plural(f.replicas, "replica")
	}
	least := "the cluster's default " + minISR
	n, known := f.number(minISR)
	if known {
		least = fmt.Sprintf("%s=%d", minISR, n)
	}
	text := fmt.Sprintf("the run's topic gets %s, %s and %s", english.Plural(int(f.topic.Partitions), "partition"), replicas, least)
	const hidden = "; the cluster does not show its defaults, "
	switch {
	case known && f.replicas > 0:
		return text
	case errors.Is(f.unanswered, kerr.ThrottlingQuotaExceeded):
		return text + hidden + "as your quota controller_mutation_rate is used up"
	case f.unanswered != nil:
		return text + hidden + "as it did not validate the topic"
	}
	return fmt.Sprintf("%s%swhich takes DescribeConfigs on topics with the prefix %s", text, hidden, f.topic.naming())
}

// checkMinimum refuses a topic that would take no write. From Kafka 3.7 on, brokers never ask for
// more replicas than there are.
func (f *forecast) checkMinimum() error {
	n, _ := f.number(minISR)
	if f.replicas == 0 || n <= int64(f.replicas) || !allBefore37(f.to) {
		return nil
	}
	return &hinted.Problem{
		Msg:  fmt.Sprintf("the run's topic would take no write: it gets %s, and %s is %d", english.Plural(f.replicas, "replica"), minISR, n),
		Hint: fmt.Sprintf("add --replication-factor %d, or --like TOPIC", n+1),
	}
}

// allBefore37 reports whether all brokers are known to be older than Kafka 3.7.
func allBefore37(to *connect.Cluster) bool {
	return !admin.IsRedpanda(to.ID()) && !slices.ContainsFunc(to.Brokers(), func(b connect.Broker) bool {
		var major, minor int
		_, err := fmt.Sscanf(to.Release(b.ID), "%d.%d", &major, &minor)
		return err != nil || cmp.Or(major-3, minor-7) >= 0
	})
}

// fixedCoordinators finds the coordinators of the load that no fault can move.
func (f *forecast) fixedCoordinators(ctx context.Context, client *kgo.Client) (found []history.Obstacle) {
	ctx, cancel := context.WithTimeout(ctx, foreseeWithin)
	defer cancel()
	for _, c := range coordinatorTopics {
		if !slices.Contains(f.topic.Uses.needs, c.need) {
			continue
		}
		o := history.Obstacle{Kind: c.kind}
		replicas, seen := mostReplicas(ctx, client, c.topic)
		setting, _ := f.survey.Lowest(c.setting)
		switch cannot := "no coordinator of " + string(c.need) + " can move: "; {
		case len(f.to.Brokers()) == 1:
			o.What, o.Remedy = cannot+"the cluster has one broker", "test a cluster of three brokers, with "+c.setting+"=3"
		case seen && replicas == 1:
			o.What = fmt.Sprintf("%s%s has one replica, as %s was 1 when it was created", cannot, c.topic, c.setting)
			o.Remedy = "give " + c.topic + " three replicas: soak inspect --reassignment FILE writes the plan"
		case !seen && setting.Number == 1:
			o.What, o.Remedy = cannot+c.setting+" is 1", "set it to 3, and give "+c.topic+" three replicas if it exists"
		default:
			continue
		}
		found = append(found, o)
	}
	return found
}

var coordinatorTopics = []struct {
	need           workload.Feature
	kind           history.ObstacleKind
	topic, setting string
}{
	{workload.Groups, history.ObstacleGroupCoordinator, "__consumer_offsets", "offsets.topic.replication.factor"},
	{workload.Transactions, history.ObstacleTxnCoordinator, "__transaction_state", "transaction.state.log.replication.factor"},
}

// mostReplicas are those of a topic's partition with the most.
func mostReplicas(ctx context.Context, client *kgo.Client, topic string) (most int, seen bool) {
	resp, err := request.Metadata(topic).RequestWith(ctx, client)
	if err != nil || len(resp.Topics) != 1 || resp.Topics[0].ErrorCode != 0 {
		return 0, false
	}
	for _, p := range resp.Topics[0].Partitions {
		most = max(most, len(p.Replicas))
	}
	return most, true
}
