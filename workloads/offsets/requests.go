package offsets

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/clientprotocol"
	"soak/internal/kafka/request"
	"soak/workloads/workload"
)

func commitRequest(group string, topic history.TopicInfo, offset int64, metadata string) kmsg.Request {
	req := request.OffsetCommit(request.NonMember(group), nil)
	for _, p := range workload.Partitions(topic) {
		request.AddToOffsetCommit(req, p, offset).Metadata = &metadata
	}
	return clientprotocol.Limited(req)
}

// acknowledged reports whether the answer to a commit accepts some of its partitions, and all.
func acknowledged(resp kmsg.Response) (some, all bool) {
	answer, answered := resp.(*kmsg.OffsetCommitResponse)
	if !answered {
		return false, false
	}
	refused := false
	for _, t := range answer.Topics {
		for _, p := range t.Partitions {
			some, refused = some || p.ErrorCode == 0, refused || p.ErrorCode != 0
		}
	}
	return some, some && !refused
}

// stableFetch names each partition, so that the answer also lists those without an offset.
func stableFetch(group string, topic history.TopicInfo) kmsg.Request {
	return clientprotocol.Limited(request.OffsetFetch(group, true, workload.Partitions(topic)...))
}

// fetched reports whether there is an answer to a fetch, without any error in it.
func fetched(resp kmsg.Response) bool {
	_, answered := resp.(*kmsg.OffsetFetchResponse)
	return answered && request.Code(resp) == 0
}

// busyFetch asks for all offsets of a group many times over. Before version 8 it asks once. Its
// answer is not decoded: that would cost the run as much as it costs the broker.
type busyFetch struct{ kmsg.Request }

// newBusyFetch does not ask for stable offsets. Such a request would wait for pending commits, and
// give the coordinator a rest.
func newBusyFetch(group string, entries int) kmsg.Request {
	req := request.OffsetFetch(group, false)
	req.Groups = slices.Repeat(req.Groups, entries)
	return busyFetch{clientprotocol.Limited(req)}
}

func (f busyFetch) ResponseKind() kmsg.Response { return unread{f.Request.ResponseKind()} }

type unread struct{ kmsg.Response }

func (unread) ReadFrom([]byte) error { return nil }
