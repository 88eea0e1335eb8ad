package schema

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// describe writes a layout as "Name:encoding …", with #N after a tagged field's name.
func describe(l *StructLayout) string {
	var fields []string
	for _, f := range l.Fields {
		name := f.Name
		for tag, tagged := range l.Tagged {
			if tagged == f {
				name += fmt.Sprint("#", tag)
			}
		}
		fields = append(fields, name+":"+encodingOf(f))
	}
	return strings.Join(fields, " ")
}

func encodingOf(f *Field) string {
	switch f.Kind {
	case String:
		return "string"
	case Bytes:
		return "bytes"
	case Array:
		return "[]" + encodingOf(f.Element)
	case Struct:
		return "{" + describe(f.Layout) + "}"
	case NullableStruct:
		return "?{" + describe(f.Layout) + "}"
	}
	return fmt.Sprint(f.Size)
}

// The answers are those of Kafka's message definitions.
func TestLayoutsAreThoseOfKafka(t *testing.T) {
	for _, c := range []struct {
		m    Message
		want string
	}{
		{&kmsg.ApiVersionsRequest{}, ""},
		{&kmsg.FindCoordinatorRequest{Version: 0}, "CoordinatorKey:string"},
		{&kmsg.FindCoordinatorRequest{Version: 4}, "CoordinatorType:1 CoordinatorKeys:[]string"},
		{&kmsg.FindCoordinatorRequest{Version: 99}, "CoordinatorType:1 CoordinatorKeys:[]string"},
		{&kmsg.SyncGroupRequest{}, "Group:string Generation:4 MemberID:string GroupAssignment:[]{MemberID:string MemberAssignment:bytes}"},
		{&kmsg.SyncGroupResponse{}, "ErrorCode:2 MemberAssignment:bytes"},
		{&kmsg.DeleteTopicsRequest{Version: 6}, "Topics:[]{Topic:string TopicID:16} TimeoutMillis:4"},
		{&kmsg.ConsumerGroupHeartbeatResponse{}, "ThrottleMillis:4 ErrorCode:2 ErrorMessage:string MemberID:string " +
			"MemberEpoch:4 HeartbeatIntervalMillis:4 Assignment:?{Topics:[]{TopicID:16 Partitions:[]4}}"},
		{&kmsg.ApiVersionsResponse{Version: 3}, "ErrorCode:2 ApiKeys:[]{ApiKey:2 MinVersion:2 MaxVersion:2} ThrottleMillis:4 " +
			"SupportedFeatures#0:[]{Name:string MinVersion:2 MaxVersion:2} FinalizedFeaturesEpoch#1:8 " +
			"FinalizedFeatures#2:[]{Name:string MaxVersionLevel:2 MinVersionLevel:2} ZkMigrationReady#3:1"},
	} {
		if got := describe(Of(c.m)); got != c.want {
			t.Errorf("%T v%d:\n got %s\nwant %s", c.m, c.m.GetVersion(), got, c.want)
		}
	}
}

func TestFieldsAreFoundByName(t *testing.T) {
	fetch := Of(&kmsg.FetchRequest{Version: 13})
	topics := fetch.Field("Topics")
	if !topics.Struct().Has("TopicID") || topics.Struct().Has("Topic") {
		t.Errorf("a topic of Fetch v13 has %s", describe(topics.Struct()))
	}
	if name := reflect.TypeFor[kmsg.FetchRequest]().Field(topics.Index).Name; name != "Topics" {
		t.Errorf("the index of Topics is that of %s", name)
	}
	if fetch.Field("MaxBytes").Struct() != nil {
		t.Error("a number has fields")
	}
	if len(fetch.Untagged)+len(fetch.Tagged) != len(fetch.Fields) {
		t.Errorf("%d fields, %d untagged, %d tagged", len(fetch.Fields), len(fetch.Untagged), len(fetch.Tagged))
	}
}

func TestNewDefaultSetsTheProtocolsDefaults(t *testing.T) {
	partition := NewDefault(reflect.TypeFor[kmsg.FetchRequestTopicPartition]())
	if epoch := partition.FieldByName("CurrentLeaderEpoch").Int(); epoch != -1 {
		t.Errorf("the default epoch is %d", epoch)
	}
}
