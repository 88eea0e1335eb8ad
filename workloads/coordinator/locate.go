package coordinator

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/concurrent"
	"soak/internal/kafka/request"
	"soak/internal/kafka/router"
)

// Key is a group, or a transactional id.
type Key struct {
	Name          string
	Transactional bool
}

func (k Key) String() string {
	if k.Transactional {
		return fmt.Sprintf("the transactional id %q", k.Name)
	}
	return fmt.Sprintf("the group %q", k.Name)
}

const (
	// locateRound bounds one question, as the broker may be paused or cut off.
	locateRound = 2 * time.Second
	locateAgain = 100 * time.Millisecond
)

// Locate asks all seed brokers who coordinates a key, until most of those that answer name the same
// node, and usable accepts it. One answer is not enough: a broker that is cut off names the
// coordinator of before. As any client's question does, this may create the coordinators' topic.
func Locate(ctx context.Context, client *kgo.Client, key Key, usable func(node int32) bool) (int32, error) {
	why := errors.New("no broker answers")
	for {
		node, err := vote(ctx, client.SeedBrokers(), key)
		if err == nil && usable(node) {
			return node, nil
		}
		if err == nil {
			why = fmt.Errorf("the brokers name n%d, which is down", node)
		} else if ctx.Err() == nil {
			why = err
		}
		if concurrent.Sleep(ctx, locateAgain) != nil {
			return 0, why
		}
	}
}

func vote(ctx context.Context, brokers []*kgo.Broker, key Key) (int32, error) {
	ctx, cancel := context.WithTimeout(ctx, locateRound)
	defer cancel()
	type answer struct {
		node int32
		err  error
	}
	answers := make(chan answer, len(brokers))
	for _, b := range brokers {
		go func() {
			node, err := find(ctx, b, key)
			answers <- answer{node, err}
		}()
	}
	votes, answered, why := map[int32]int{}, 0, errors.New("the brokers name different nodes")
	for range brokers {
		a := <-answers
		if _, refused := errors.AsType[*kerr.Error](a.err); refused || a.err == nil {
			answered++
		}
		if a.err != nil {
			why = a.err
		} else if votes[a.node]++; 2*votes[a.node] > len(brokers) {
			return a.node, nil
		}
	}
	for node, n := range votes {
		if 2*n > answered {
			return node, nil
		}
	}
	return 0, why
}

func find(ctx context.Context, b *kgo.Broker, key Key) (int32, error) {
	kind := request.OfGroup
	if key.Transactional {
		kind = request.OfTransaction
	}
	var r router.Router
	r.ToAny = func(req kmsg.Request) (kmsg.Response, error) { return b.Request(ctx, req) }
	return r.CoordinatorOf(kind, key.Name)
}

// Describe says in a few words what a coordinator has of a key, so that a mistyped name shows:
// every name has a coordinator. It is "" if the broker does not say.
func Describe(ctx context.Context, b *kgo.Broker, key Key) string {
	ctx, cancel := context.WithTimeout(ctx, locateRound)
	defer cancel()
	const unused = "no client has used it yet"
	if key.Transactional {
		switch resp, err := request.DescribeTransactions(key.Name).RequestWith(ctx, b); {
		case err != nil || len(resp.TransactionStates) != 1:
		case resp.TransactionStates[0].ErrorCode == kerr.TransactionalIDNotFound.Code:
			return unused
		case resp.TransactionStates[0].ErrorCode == 0:
			return "its state is " + resp.TransactionStates[0].State
		}
		return ""
	}
	switch resp, err := request.DescribeGroups(key.Name).RequestWith(ctx, b); {
	case err != nil || len(resp.Groups) != 1:
	case resp.Groups[0].ErrorCode == kerr.GroupIDNotFound.Code || resp.Groups[0].ErrorCode == 0 && resp.Groups[0].State == "Dead":
		return "it knows no classic group of this name"
	case resp.Groups[0].ErrorCode == 0:
		return fmt.Sprintf("its state is %s, members: %d", resp.Groups[0].State, len(resp.Groups[0].Members))
	}
	return ""
}
