package groups

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"soak/workloads/internal/groupinfo"
)

// server answers the questions of the probes.
type server struct {
	heartbeat int16   // its newest version
	off       bool    // KIP-848 is switched off
	session   *string // of KIP-848; nil: no permission
}

func (s *server) Request(_ context.Context, req kmsg.Request) (kmsg.Response, error) {
	switch req.(type) {
	case *kmsg.ApiVersionsRequest:
		return &kmsg.ApiVersionsResponse{ApiKeys: []kmsg.ApiVersionsResponseApiKey{{ApiKey: int16(kmsg.ConsumerGroupHeartbeat), MaxVersion: s.heartbeat}}}, nil
	case *kmsg.ConsumerGroupHeartbeatRequest:
		if s.off {
			return &kmsg.ConsumerGroupHeartbeatResponse{ErrorCode: kerr.UnsupportedVersion.Code}, nil
		}
		return &kmsg.ConsumerGroupHeartbeatResponse{ErrorCode: kerr.GroupIDNotFound.Code}, nil
	}
	config := kmsg.DescribeConfigsResponseResourceConfig{Name: "consumer.session.timeout.ms", Value: s.session}
	return &kmsg.DescribeConfigsResponse{Resources: []kmsg.DescribeConfigsResponseResource{{Configs: []kmsg.DescribeConfigsResponseResourceConfig{config}}}}, nil
}

func TestKIP848NeedsServerAndClient(t *testing.T) {
	for want, s := range map[string]server{"": {heartbeat: 1}, "lacks": {heartbeat: 0}, "switched": {heartbeat: 1, off: true}} {
		why, err := groupinfo.LacksKIP848(t.Context(), &s, "g")
		if err != nil || !strings.Contains(why, want) || (why == "") != (want == "") {
			t.Errorf("%+v: got %q, %v", s, why, err)
		}
	}
	for limit, want := range map[*kversion.Versions]bool{kversion.V3_0_0(): true, kversion.V3_9_0(): true, kversion.Stable(): false} {
		client, err := kgo.NewClient(kgo.MaxVersions(limit)) // it connects only when it is asked to
		if err != nil {
			t.Fatal(err)
		}
		if limited(client) != want {
			t.Errorf("limited to %s: got %v", limit.VersionGuess(), !want)
		}
		client.Close()
	}
}

func TestTheServersSessionIsReadOrAssumed(t *testing.T) {
	if got, known := serverSession(t.Context(), &server{session: new("3000")}, "g"); got != 3*time.Second || !known {
		t.Errorf("got %v, %v", got, known)
	}
	if got, known := serverSession(t.Context(), &server{}, "g"); got != 45*time.Second || known {
		t.Errorf("without permission: got %v, %v", got, known)
	}
}
