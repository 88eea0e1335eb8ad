package coordinator

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/concurrent"
	"soak/internal/kafka/request"
	"soak/internal/kafka/survey"
	"soak/internal/node/machine"
	"soak/internal/text/hinted"
	"soak/workloads/workload"
)

const retryAfter = 200 * time.Millisecond

// Await returns once a coordinator of each feature works. For that, Kafka creates its internal
// topics, and keeps one transactional id until it expires. If a coordinator cannot work, or does
// not within the time, the error is a *Refusal.
func (p Probe) Await(ctx context.Context, within time.Duration) error {
	if err := p.Fits(ctx); err != nil { // for all of them, before a topic is created for one
		return err
	}
	for _, need := range p.Needs {
		if err := p.await(ctx, need, within); err != nil {
			return err
		}
	}
	return nil
}

// Fits returns a *Refusal if the cluster has too few brokers for the topic of a coordinator.
func (p Probe) Fits(ctx context.Context) error {
	for _, need := range p.Needs {
		if err := p.enoughBrokers(ctx, need); err != nil {
			return err
		}
	}
	return nil
}

func (p Probe) await(ctx context.Context, need workload.Feature, within time.Duration) error {
	wait, cancel := context.WithTimeout(ctx, machine.Stretch(within))
	defer cancel()
	var last error
	for wait.Err() == nil {
		err := p.try(wait, need)
		refused, answered := errors.AsType[*kerr.Error](err)
		switch {
		case err == nil:
			return nil
		case denied(err):
			return p.forbidden(need, refused)
		case answered && !mayPass(refused):
			return switchedOff(need, refused)
		case answered || last == nil: // an answer says more than the end of the wait
			last = err
		}
		_ = concurrent.Sleep(wait, retryAfter) // the loop looks at wait
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return &Refusal{hinted.Problem{Msg: fmt.Sprintf("the server has no working coordinator of %s after %v: %v", need, within, last), Hint: coordinatorHint(need)}}
}

// mayPass reports whether a coordinator that is still starting may give the error.
func mayPass(code *kerr.Error) bool {
	return code.Retriable || code == kerr.ConcurrentTransactions || code == kerr.UnknownServerError
}

func (p Probe) forbidden(need workload.Feature, code *kerr.Error) error {
	return &Refusal{hinted.Problem{Msg: fmt.Sprintf("the user may not use %s: %s", need, code.Message), Hint: p.permissionsHint()}}
}

func switchedOff(need workload.Feature, code *kerr.Error) error {
	return &Refusal{hinted.Problem{
		Msg:  fmt.Sprintf("the server refuses %s, which the scenario needs: %s", need, code.Message),
		Hint: "switch them on in the brokers' settings, or choose another scenario",
	}}
}

func coordinatorHint(need workload.Feature) string {
	f := features[need]
	return fmt.Sprintf("check that %s are switched on, that %s is at most the number of brokers, and that %s takes writes", need, f.replicas, f.topic)
}

// try has the coordinator answer one request.
func (p Probe) try(ctx context.Context, need workload.Feature) error {
	if need == workload.ShareGroups {
		return p.tryShares(ctx)
	}
	node, err := p.find(ctx, need, p.name())
	if err != nil {
		return err
	}
	var req kmsg.Request = p.heartbeat()
	if need == workload.Transactions {
		req = request.InitProducerID(p.name(), time.Second)
	}
	resp, err := survey.ByClient(p.Client)(ctx, node, req)
	if err != nil {
		return err
	}
	if err = request.Err(resp, nil); errors.Is(err, kerr.UnknownMemberID) || errors.Is(err, kerr.GroupIDNotFound) || errors.Is(err, kerr.IllegalGeneration) {
		return nil
	}
	return err
}

func (p Probe) find(ctx context.Context, need workload.Feature, key string) (node int32, err error) {
	resp, err := p.anyBroker(ctx, request.FindCoordinator(features[need].keyType, key))
	return request.Coordinator(resp).NodeID, request.Err(resp, err)
}

// enoughBrokers spares the wait for a topic that Kafka cannot create: FindCoordinator never says
// why it fails. Where the topic or the setting cannot be seen, the wait decides.
func (p Probe) enoughBrokers(ctx context.Context, need workload.Feature) error {
	f := features[need]
	meta, err := p.metadata(ctx, need)
	if err != nil || len(meta.Brokers) == 0 || len(meta.Topics) != 1 || meta.Topics[0].ErrorCode != kerr.UnknownTopicOrPartition.Code {
		return nil
	}
	s, err := p.surveyed(ctx, "the server")
	if err != nil {
		return nil
	}
	least, _ := s.Lowest(f.replicas) // any broker may be the one that has the topic created
	brokers := max(len(meta.Brokers), p.Brokers)
	if len(s.Values(f.replicas)) < len(meta.Brokers) || least.Number <= int64(brokers) {
		return nil
	}
	return &Refusal{hinted.Problem{
		Msg:  fmt.Sprintf("the server cannot coordinate %s: %s needs %d brokers, and the cluster has %d", need, f.topic, least.Number, brokers),
		Hint: "start more brokers, or lower their " + f.replicas,
	}}
}
