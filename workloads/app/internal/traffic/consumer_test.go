package traffic

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestTheConsumerOfTheInputIsToldFromOtherClients(t *testing.T) {
	w := New(Config{Inputs: []string{"orders"}})
	w.facts.Groups = []string{"rates", "billing"}
	join := func(group, topic string) *Request {
		subscription := kmsg.ConsumerMemberMetadata{Topics: []string{topic}}
		body := &kmsg.JoinGroupRequest{ProtocolType: "consumer", Protocols: []kmsg.JoinGroupRequestProtocol{{Metadata: subscription.AppendTo(nil)}}}
		return &Request{key: kmsg.JoinGroup, group: group, body: body}
	}
	for i, c := range []struct {
		r    *Request
		want bool
	}{
		{join("rates", "rates"), false},
		{&Request{key: kmsg.OffsetFetch, body: &kmsg.OffsetFetchRequest{Group: "rates", Topics: []kmsg.OffsetFetchRequestTopic{{Topic: "rates"}}}}, false},
		{&Request{key: kmsg.Fetch, body: &kmsg.FetchRequest{Topics: []kmsg.FetchRequestTopic{{Topic: "rates"}}}}, false},
		{join("billing", "orders"), true},
		{&Request{key: kmsg.Heartbeat, group: "rates"}, false},
		{&Request{key: kmsg.Heartbeat, group: "billing"}, true},
	} {
		if w.meetConsumer(c.r); c.r.OfInput != c.want {
			t.Errorf("request %d: %t", i, c.r.OfInput)
		}
	}
	if f := w.Facts(); f.MainGroup() != "billing" || f.Consumes("rates") {
		t.Errorf("%+v", f)
	}
}
