package actor

import (
	"cmp"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/workloads/internal/attempt"
	"soak/workloads/internal/catchup"
	"soak/workloads/protocol"
)

// Key names what a coordinator is of.
type Key struct {
	kind int8
	name string
}

// Group is the key of a consumer group.
func Group(name string) Key { return Key{request.OfGroup, name} }

// Transactional is the key of a transactional id.
func Transactional(id string) Key { return Key{request.OfTransaction, id} }

// Err is the error of a code, nil for 0.
func Err(code int16) error {
	if code == 0 {
		return nil
	}
	return &protocol.BrokerError{Code: code}
}

// coordinator returns the node that is believed to coordinate, and asks once if none is.
func (c *Client) coordinator(key Key) (int32, error) {
	if node, known := c.coordinators[key]; known {
		return node, nil
	}
	answer, err := c.ToAny(request.FindCoordinator(key.kind, key.name))
	if err != nil {
		return 0, err
	}
	found := request.Coordinator(answer)
	if found.ErrorCode != 0 || !slices.Contains(c.env.Nodes, found.NodeID) {
		return 0, Err(cmp.Or(found.ErrorCode, kerr.CoordinatorNotAvailable.Code))
	}
	c.coordinators[key] = found.NodeID
	return found.NodeID, nil
}

// ForgetCoordinator makes the client look for the coordinator anew.
func (c *Client) ForgetCoordinator(key Key) { delete(c.coordinators, key) }

// ToCoordinator makes one attempt, as Send does. If it shows that the coordinator is elsewhere,
// the next one looks for it anew.
func (c *Client) ToCoordinator(key Key, req kmsg.Request, wait time.Duration) (kmsg.Response, error) {
	node, err := c.coordinator(key)
	if err != nil {
		return nil, err
	}
	resp, err := c.sendWithin(cmp.Or(c.env.CoordinatorTimeout, RequestTimeout), node, req, wait)
	if (err != nil || moved(Code(resp))) && c.coordinators[key] == node {
		c.ForgetCoordinator(key)
	}
	return resp, err
}

// Insist repeats a request until a coordinator gives an answer that another try would not change.
// The caller bounds it with Within or Until. The answer has the request's type.
func (c *Client) Insist(key Key, req kmsg.Request, wait time.Duration) kmsg.Response {
	for try := 0; ; try++ {
		if resp, err := c.ToCoordinator(key, req, wait); err == nil && !Passing(Code(resp)) {
			return resp
		}
		c.BackOff(try)
	}
}

func moved(code int16) bool {
	return code == kerr.NotCoordinator.Code || code == kerr.CoordinatorNotAvailable.Code || code == kerr.RequestTimedOut.Code
}

// Passing reports whether a coordinator's error code asks for the same request again.
func Passing(code int16) bool {
	return code != 0 && (code == kerr.ConcurrentTransactions.Code || kerr.IsRetriable(kerr.ErrorForCode(code)))
}

// Code is the first error code in a coordinator's answer, 0 if it has none.
func Code(answer kmsg.Response) (code int16) {
	for _, code = range request.Codes(answer) {
		if code != kerr.OperationNotAttempted.Code { // else another partition has the reason
			break
		}
	}
	return code
}

func fetchedGroup(resp *kmsg.OffsetFetchResponse) kmsg.OffsetFetchResponseGroup {
	if len(resp.Groups) > 0 {
		return resp.Groups[0]
	}
	return attempt.SoleGroup("", resp)
}

// Committed makes one attempt to fetch a group's stable offsets. It returns those that came
// without an error, and whether that is all of them.
func (c *Client) Committed(group string, partitions []history.TopicPartition) (got catchup.Offsets, whole bool) {
	answer, err := c.ToCoordinator(Group(group), request.OffsetFetch(group, true, partitions...), 0)
	if err != nil {
		return nil, false
	}
	got = catchup.Fetched(fetchedGroup(answer.(*kmsg.OffsetFetchResponse)))
	return got, got != nil && len(got) == len(partitions)
}
