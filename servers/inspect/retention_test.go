package inspect

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
)

// retention answers the requests about groups and the age of logs, and returns nil for any other.
func (f *fake) retention(broker int32, req kmsg.Request, code int16) kmsg.Response {
	if req.Key() == int16(kmsg.OffsetFetch) { // it comes wrapped in a limit on its version
		return f.offsets(reflect.ValueOf(req).Field(0).Interface().(*kmsg.OffsetFetchRequest), code)
	}
	switch req := req.(type) {
	case *kmsg.ListGroupsRequest:
		resp := &kmsg.ListGroupsResponse{ErrorCode: code}
		for name := range f.committed {
			if broker == 2 {
				resp.Groups = append(resp.Groups, kmsg.ListGroupsResponseGroup{Group: name})
			}
		}
		return resp
	case *kmsg.ListOffsetsRequest:
		resp := &kmsg.ListOffsetsResponse{}
		for _, t := range req.Topics {
			topic := kmsg.ListOffsetsResponseTopic{Topic: t.Topic}
			for _, p := range t.Partitions {
				at := history.TopicPartition{Topic: t.Topic, Partition: p.Partition}
				found := kmsg.ListOffsetsResponseTopicPartition{Partition: p.Partition, Offset: -1, Timestamp: -1, ErrorCode: code}
				switch newest := f.newestAt[at].UnixMilli(); {
				case p.Timestamp == request.Latest:
					return nil
				case f.onlyReached != 0 && f.leaderOf(at) != f.onlyReached:
					found.ErrorCode = kerr.NotLeaderForPartition.Code
				case p.Timestamp == request.Earliest:
					found.Offset = f.starts[at]
				case newest >= p.Timestamp:
					found.Offset, found.Timestamp = 7, newest
				}
				topic.Partitions = append(topic.Partitions, found)
			}
			resp.Topics = append(resp.Topics, topic)
		}
		return resp
	}
	return nil
}

func (f *fake) leaderOf(at history.TopicPartition) int32 {
	for _, t := range f.topics {
		if *t.Topic == at.Topic {
			return t.Partitions[at.Partition].Leader
		}
	}
	return -1
}

func (f *fake) offsets(req *kmsg.OffsetFetchRequest, code int16) kmsg.Response {
	resp := &kmsg.OffsetFetchResponse{}
	if f.newest > 0 && f.newest < 8 {
		for at, offset := range f.committed[req.Group] {
			partitions := []kmsg.OffsetFetchResponseTopicPartition{{Partition: at.Partition, Offset: offset}}
			resp.Topics = append(resp.Topics, kmsg.OffsetFetchResponseTopic{Topic: at.Topic, Partitions: partitions})
		}
		return resp
	}
	for _, asked := range req.Groups {
		group := kmsg.OffsetFetchResponseGroup{Group: asked.Group, ErrorCode: code}
		for at, offset := range f.committed[asked.Group] {
			partitions := []kmsg.OffsetFetchResponseGroupTopicPartition{{Partition: at.Partition, Offset: offset}}
			group.Topics = append(group.Topics, kmsg.OffsetFetchResponseGroupTopic{Topic: at.Topic, Partitions: partitions})
		}
		resp.Groups = append(resp.Groups, group)
	}
	return resp
}

func TestIncidentsThatShowBeforehand(t *testing.T) {
	const three = "1,2,3 1,2,3"
	orders := history.TopicPartition{Topic: "orders", Partition: 1}
	reads := func(f *fake) {
		f.starts = map[history.TopicPartition]int64{orders: 50}
		f.committed = map[string]map[history.TopicPartition]int64{"at-start": {orders: 50}, "new": {orders: -1}}
	}
	falls := func(f *fake) {
		reads(f)
		f.committed["slow"] = map[history.TopicPartition]int64{orders: 49}
	}
	ahead := func(f *fake, by time.Duration) {
		f.newestAt = map[history.TopicPartition]time.Time{orders: time.Now().Add(by)}
	}
	everywhere := func(f *fake, name, value string) {
		for _, s := range f.defaults {
			s[name] = value
		}
	}
	for name, c := range map[string]struct {
		change func(*fake)
		want   string
	}{
		"a group keeps up":        {reads, ""},
		"a group falls behind":    {falls, "offset-below-start [slow orders-1]"},
		"the same on old brokers": {func(f *fake) { falls(f); f.newest = 7 }, "offset-below-start [slow orders-1]"},
		"schemas are deleted":     {func(f *fake) { f.topic("_schemas", three) }, "state-deleted [_schemas]"},
		"schemas are compacted":   {func(f *fake) { f.topic("_schemas", three).own["_schemas"] = settings{cleanup: "compact"} }, ""},
		"schemas are kept":        {func(f *fake) { f.topic("_schemas", three).own["_schemas"] = settings{retentionTime: "-1"} }, ""},
		"Connect's are both": {func(f *fake) {
			f.topic("connect-offsets", three).own["connect-offsets"] = settings{cleanup: "compact,delete"}
		}, "state-deleted [connect-offsets]"},
		"Connect's have own names": {func(f *fake) { f.topic("cdc_configs", three).topic("cdc_offsets", three).topic("cdc_statuses", three) }, "state-deleted [cdc_configs cdc_offsets cdc_statuses]"},
		"ordinary names": {func(f *fake) {
			f.topic("stripe-connect-status", three).topic("order-status", three).topic("connection-status", three).topic("schemas", three)
		}, ""},
		"a wrong time zone":       {func(f *fake) { ahead(f, 14*time.Hour) }, ""},
		"a year ahead":            {func(f *fake) { ahead(f, 9000*time.Hour) }, "future-timestamp [orders-1]"},
		"ahead, and compacted":    {func(f *fake) { ahead(f, 9000*time.Hour); f.own["orders"] = settings{cleanup: "compact"} }, ""},
		"a month, and no group":   {func(f *fake) { f.own["orders"] = settings{retentionTime: "2592000000"} }, ""},
		"a month, and a group":    {func(f *fake) { reads(f); f.own["orders"] = settings{retentionTime: "2592000000"} }, "offsets-expire [orders]"},
		"for ever, and a group":   {func(f *fake) { reads(f); f.own["orders"] = settings{retentionTime: "-1"} }, "offsets-expire [orders]"},
		"offsets for a day":       {func(f *fake) { everywhere(f, offsetsRetention, "1440") }, "offsets-expire []"},
		"one copy of share state": {func(f *fake) { everywhere(f, shareCopies, "1") }, "new-topics []"},
		"its minimum":             {func(f *fake) { everywhere(f, shareMinISR, "1") }, "min-isr-topics []"},
	} {
		f := healthy()
		c.change(f)
		var got []string
		for _, found := range f.look(t).Findings {
			got = append(got, fmt.Sprint(found.Kind, " ", slices.Concat(found.Groups, found.Topics, found.Partitions)))
		}
		if strings.Join(got, ", ") != c.want {
			t.Errorf("%s: %v, want %s", name, got, c.want)
		}
	}
}

func TestGroupsThatCannotBeReadAreNotSafe(t *testing.T) {
	f := healthy()
	f.committed = map[string]map[history.TopicPartition]int64{"theirs": nil}
	f.refused[kmsg.OffsetFetch] = kerr.GroupAuthorizationFailed
	r := f.look(t)
	if !slices.Contains(r.Gaps, Gap{What: offsetsGap, Why: "permission is missing", Needs: seeGroups}) || !slices.Contains(r.Rules.Missing(), offsetsGap) {
		t.Errorf("%+v; not judged: %v", r.Gaps, r.Rules.Missing())
	}
}

func TestManyPartitionsAndGroupsTakeFewRequests(t *testing.T) {
	f := healthy()
	f.committed = map[string]map[history.TopicPartition]int64{}
	for i := range 1000 {
		name := fmt.Sprint("t", i)
		f.topic(name, slices.Repeat([]string{"1,2,3 1,2,3"}, 100)...)
		f.committed[name] = map[history.TopicPartition]int64{{Topic: name}: 0}
	}
	r := f.look(t)
	if len(r.Findings) > 0 || f.asked[kmsg.ListOffsets] > 32 || f.asked[kmsg.OffsetFetch] > 10 {
		t.Errorf("%d findings after these requests: %v", len(r.Findings), f.asked)
	}
}
