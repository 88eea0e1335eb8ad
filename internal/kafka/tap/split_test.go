package tap

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestABodyIsDecodedOnlyIfItFits(t *testing.T) {
	const key = int16(kmsg.Heartbeat)
	body := (&kmsg.HeartbeatRequest{Version: 4, Group: "g"}).AppendTo([]byte{1, 9, 1, 0xff}) // after a tag
	if got, ok := BodyOf(&Request{Key: key, Version: 4, Rest: body}).(*kmsg.HeartbeatRequest); !ok || got.Group != "g" {
		t.Errorf("it is %+v", got)
	}
	for name, r := range map[string]Request{
		"unknown type":    {Key: 9999, Rest: body},
		"unknown version": {Key: key, Version: 99, Rest: body},
		"cut tags":        {Key: key, Version: 4, Rest: body[:3]},
		"cut body":        {Key: key, Version: 4, Rest: body[:6]},
	} {
		if got := BodyOf(&r); got != nil {
			t.Errorf("%s: it is %+v", name, got)
		}
	}
}
