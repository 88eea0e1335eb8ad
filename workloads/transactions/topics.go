package transactions

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"soak/history"
	"soak/workloads/transactions/internal/script"
	"soak/workloads/workload"
)

// createTry is for two requests, a login before each, and a controller that is busy creating the
// coordinators' topics.
const createTry = 15 * time.Second

// ledLimit is how long the new topics are waited for. Then transactions begin all the same.
const ledLimit = time.Minute

var errNoOffsets = errors.New("ListOffsets fails for the topics of transactions")

// createTopics gives the workload's topics the replicas and settings of the first record topic. It
// tries until the load is over, and reports whether it has succeeded: a slow controller is no
// failure of the harness.
func (a *actor) createTopics(load context.Context) bool {
	for _, t := range a.topics {
		err := retryWithin(load, createTry, func(ctx context.Context) error {
			err := a.createTopic(ctx, t)
			if errors.Is(err, kerr.TopicAlreadyExists) { // an earlier try got no answer
				err = nil
			}
			a.env.Retrying(err)
			return err
		})
		if err != nil {
			a.env.LeaveOut("", "the workload transactions did not begin: the topic %s could not be created: %v", t.Name, err)
			return false
		}
	}
	ctx, cancel := context.WithTimeout(load, ledLimit)
	defer cancel()
	// Kafka 3.6 fails a transaction that writes to a partition while its leader is creating it.
	for len(a.lookAtStable(ctx)) < len(workload.Partitions(a.topics...)) && workload.Sleep(ctx, script.RetryPause) {
		a.env.Retrying(errNoOffsets)
	}
	return load.Err() == nil
}

func (a *actor) createTopic(ctx context.Context, t history.TopicInfo) error {
	resp, err := script.CreateTopic(t, a.env.Topics[0], a.OneBroker).RequestWith(ctx, a.client)
	switch {
	case err != nil:
		return err
	case len(resp.Topics) != 1:
		return errors.New("the answer lacks the topic")
	}
	return kerr.ErrorForCode(resp.Topics[0].ErrorCode)
}

// abortInterval is the longest of all brokers, 0 if one of them does not tell.
func (a *actor) abortInterval(ctx context.Context) (longest time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	addrs, _ := a.env.Access()
	ids := slices.Collect(maps.Keys(addrs))
	described, _ := a.admin.DescribeBrokerConfigs(ctx, ids...)
	told := 0
	for _, broker := range described {
		for _, c := range broker.Configs {
			if ms, err := strconv.Atoi(c.MaybeValue()); err == nil && c.Key == script.AbortIntervalKey {
				longest, told = max(longest, time.Duration(ms)*time.Millisecond), told+1
			}
		}
	}
	if told < len(ids) {
		return 0
	}
	return longest
}
