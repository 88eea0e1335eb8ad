package attached

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos/internal/admin"
	"soak/workloads/connect"
)

// topicsSight learns what a listing of topics does not show: their settings, and whether it is
// complete. It asks again when the number of topics changes, and now and then.
type topicsSight struct {
	canProbe bool           // for hidden topics, without creating one
	least    map[string]int // min.insync.replicas, by topic
	listed   int            // topics of others in the last listing
	due      time.Time      // when to ask for everything again
	blind    *Refusal
}

// blindRetry is short enough for a single failed request not to end a fault.
const blindRetry = 2 * time.Second

func newTopicsSight(to *connect.Cluster) *topicsSight {
	return &topicsSight{least: map[string]int{}, canProbe: !slices.ContainsFunc(to.Brokers(), func(b connect.Broker) bool {
		newest, ok := to.Version(b.ID, kmsg.Metadata)
		return ok && newest < admin.HiddenSince
	})}
}

// complete gives the topics of s their settings, and says what it cannot see.
func (v *topicsSight) complete(ctx context.Context, of asker, s *State) *Refusal {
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

func (v *topicsSight) ask(ctx context.Context, of asker, names []string) {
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

func (v *topicsSight) probe(ctx context.Context, of asker) *Refusal {
	const what = "who would suffer: the list of all topics"
	if !v.canProbe {
		return GuardTopics.blind(what+": the brokers are too old to show that it is complete", "")
	}
	hidden, err := admin.TopicsHidden(ctx, of)
	if hidden {
		err = kerr.TopicAuthorizationFailed
	}
	if err != nil {
		return GuardTopics.failed(what, err, admin.DescribeTopics)
	}
	return nil
}
