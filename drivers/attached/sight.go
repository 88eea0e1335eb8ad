package attached

import (
	"cmp"
	"context"
	"maps"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/admin"
)

// topicsSight learns what a listing of topics does not show: their settings, and whether it is
// complete. It asks again when the number of topics changes, and now and then.
type topicsSight struct {
	least  map[string]int // min.insync.replicas, by topic
	listed int            // topics of others in the last listing
	due    time.Time      // when to ask for everything again
	blind  *Refusal
}

// blindRetry is short enough for a single failed request not to end a fault.
const blindRetry = 2 * time.Second

func newTopicsSight() *topicsSight { return &topicsSight{least: map[string]int{}} }

// complete gives the topics of s their settings, and says what it cannot see.
func (v *topicsSight) complete(ctx context.Context, of kmsg.Requestor, s *State) *Refusal {
	var all, fresh []string
	for i := range s.Topics {
		if t := &s.Topics[i]; !t.Own() {
			all = append(all, t.Name)
			if _, known := v.least[t.Name]; !known {
				fresh = append(fresh, t.Name)
			}
		}
	}
	switch {
	case time.Now().After(v.due):
		v.due = time.Now().Add(settingsEvery)
		v.ask(ctx, of, all)
	case v.blind == nil && (len(fresh) > 0 || len(all) != v.listed):
		v.ask(ctx, of, fresh)
	}
	v.listed = len(all)
	for i := range s.Topics {
		s.Topics[i].MinISR = v.least[s.Topics[i].Name]
	}
	return v.blind
}

func (v *topicsSight) ask(ctx context.Context, of kmsg.Requestor, names []string) {
	found, unread, err := minISRs(ctx, of, names)
	maps.Copy(v.least, found)
	v.blind = v.probe(ctx, of)
	if err = cmp.Or(err, unread); err != nil && v.blind == nil {
		v.blind = GuardTopics.failed("who would suffer: the settings of topics", err, admin.DescribeTopicConfigs)
	}
	if v.blind != nil {
		v.due = time.Now().Add(blindRetry)
	}
}

func (v *topicsSight) probe(ctx context.Context, of kmsg.Requestor) *Refusal {
	hidden, err := admin.TopicsHidden(ctx, of)
	if hidden {
		err = kerr.TopicAuthorizationFailed
	}
	if err != nil {
		return GuardTopics.failed("who would suffer: the list of all topics", err, admin.DescribeTopics)
	}
	return nil
}
