package attached

import (
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"soak/internal/kafka/survey"
	"soak/internal/text/hinted"
	"soak/workloads/connect"
	"soak/workloads/workload"
)

// takeSurvey asks about the deletion of a topic that does not exist yet. What gets no answer is
// left to the run.
func takeSurvey(ctx context.Context, to *connect.Cluster, client *kgo.Client, t Topic) (*survey.Survey, error) {
	from := survey.ByClient(client)
	s, err := survey.Take(ctx, from)
	if err != nil {
		return s, ctx.Err()
	}
	// Not the run's own name: a caller may have chosen one that exists.
	missing := t.naming().of(t.Run) + "probe-0"
	s.AskDeletion(ctx, from, missing)
	s.AskPermission(ctx, from, missing)
	return s, s.AskVersionZero(ctx, to.Client)
}

// checkDeletion refuses a topic that would stay, if the survey gives one of these reasons.
func (f *forecast) checkDeletion(reasons ...survey.Deletion) error {
	d := f.survey.Deletion
	if f.topic.Keep || !slices.Contains(reasons, d) {
		return nil
	}
	err := fmt.Errorf("%w: %s", ErrUndeletable, d)
	if d == survey.DeletionDenied {
		err = fmt.Errorf("%w: %w", err, kerr.TopicAuthorizationFailed)
	}
	refusal := f.topic.refusal(f.topic.Name, err)
	return &hinted.Problem{Msg: "the cluster refused the run's topic", Err: refusal, Hint: refusal.hint}
}

// checkFormat refuses message sets. Kafka's internal topics have the brokers' format.
func (f *forecast) checkFormat() error {
	if old := f.survey.OldFormat(f.topic.Configs); old != "" {
		return &hinted.Problem{
			Msg:  "with " + old + ", the run's topic would have a record format that soak cannot judge",
			Hint: "add --topic-config " + survey.Format + "=" + survey.BatchFormat,
		}
	}
	if old := f.survey.OldFormat(nil); old != "" && slices.Contains(f.topic.Uses.needs, workload.Transactions) {
		return &hinted.Problem{Msg: "with " + old + ", no transaction can commit an offset", Hint: "choose a scenario without transactions"}
	}
	return nil
}
