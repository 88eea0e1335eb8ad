package run

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos/scenario"
	"soak/drivers/attached"
	"soak/internal/text/hinted"
)

func TestAClusterIsAskedBeforeItIsLoaded(t *testing.T) {
	type values = map[string]string
	groups, err := scenario.Load("groups")
	if err != nil {
		t.Fatal(err)
	}
	policy := func(t kmsg.CreateTopicsRequestTopic) *kerr.Error {
		for _, c := range t.Configs {
			if c.Name == "retention.bytes" && *c.Value == "-1" {
				return kerr.PolicyViolation
			}
		}
		if !strings.HasPrefix(t.Topic, "team.") {
			return kerr.TopicAuthorizationFailed
		}
		return nil
	}
	transactions, err := scenario.Load("transactions")
	if err != nil {
		t.Fatal(err)
	}
	small := func(t kmsg.CreateTopicsRequestTopic) *kerr.Error {
		if t.NumPartitions > 4 {
			return kerr.PolicyViolation
		}
		return nil
	}
	bounded := values{"retention.bytes": "1000000000"}
	for _, c := range []struct {
		cluster  answers
		load     *scenario.Scenario
		rules    attached.Rules
		accepted bool
		says     string
	}{
		{answers{settings: values{"max.connections.per.ip": "30"}}, groups, attached.Rules{}, false, "max.connections.per.ip is 30"},
		{answers{settings: values{"max.connections.per.ip": "30"}}, nil, attached.Rules{}, true, ""},
		{answers{settings: values{"max.connections.per.ip": "30", "max.connections.per.ip.overrides": "[::1]:500"}}, groups, attached.Rules{}, true, "overrides"},
		{answers{settings: values{"group.max.size": "1"}}, groups, attached.Rules{}, false, "group.max.size is 1"},
		{answers{settings: values{"message.max.bytes": "100"}}, nil, attached.Rules{}, false, "--topic-config max.message.bytes="},
		{answers{settings: values{"offsets.topic.replication.factor": "1"}, internalReplicas: "3"}, groups, attached.Rules{}, true, "can move: offsets.topic.replication.factor is 1"},
		{answers{settings: values{"min.insync.replicas": "1"}, newReplicas: 1}, nil, attached.Rules{}, true, "6 partitions, 1 replica and min.insync.replicas=1"},
		{answers{}, nil, attached.Rules{Configs: values{"message.format.version": "0.10.2"}}, false, "with message.format.version=0.10.2"},
		{answers{settings: values{"log.message.format.version": "0.10.2"}}, nil, attached.Rules{Configs: values{"message.format.version": "0.11.0"}}, true, ""},
		{failing(kmsg.DeleteTopics, kerr.TopicAuthorizationFailed), nil, attached.Rules{}, false, "allow Delete"},
		{answers{newReplicas: 1}, nil, attached.Rules{}, true, "no partition can fail over"},
		{answers{policy: policy}, nil, attached.Rules{Prefix: "team."}, false, "--topic-config KEY=VALUE"},
		{answers{policy: policy}, nil, attached.Rules{Configs: bounded}, false, "add --prefix"},
		{answers{policy: policy}, nil, attached.Rules{Prefix: "team.", Configs: bounded}, true, ""},
		{answers{policy: small}, nil, attached.Rules{Partitions: 3}, true, ""},
		{answers{policy: small}, transactions, attached.Rules{Partitions: 3}, false, "its workload asks for 6 partitions"},
		{answers{}, nil, attached.Rules{Configs: values{"retention.ms": "60000"}}, false, "may delete records before they are read back"},
		{answers{}, nil, attached.Rules{Configs: values{"retention.bytes": "1000"}}, false, "may delete records before they are read back"},
		{answers{}, nil, attached.Rules{Configs: values{"retention.ms": ""}}, false, "cannot see the retention.ms"},
		{answers{settings: values{"log.retention.hours": "168"}}, nil, attached.Rules{Configs: values{"retention.ms": ""}}, true, ""},
		{answers{settings: values{"log.retention.hours": "168", "log.retention.minutes": "2"}}, nil, attached.Rules{Configs: values{"retention.ms": ""}}, false, "with retention.ms=120000"},
		{answers{settings: values{"log.retention.ms": "-1", "log.retention.minutes": "2"}}, nil, attached.Rules{Configs: values{"retention.ms": ""}}, true, ""},
		{answers{settings: values{"log.cleanup.policy": "compact"}}, nil, attached.Rules{}, true, ""},
		{answers{settings: values{"log.cleanup.policy": "compact"}}, nil, attached.Rules{Configs: values{"cleanup.policy": ""}}, false, "have no keys"},
	} {
		c.cluster.coordinates = true
		f, to := serveFake(t, c.cluster)
		var said strings.Builder
		plan, err := Prepare(t.Context(), Target{
			Bootstrap: []string{to.Brokers()[0].Address}, Scenario: c.load, Rules: c.rules, Duration: time.Minute,
			Logf: func(format string, args ...any) { fmt.Fprintf(&said, format+"\n", args...) },
		})
		if err == nil {
			plan.Close()
		} else {
			fmt.Fprintln(&said, err, hinted.Hint(err))
		}
		if (err == nil) != c.accepted || !strings.Contains(said.String(), c.says) || f.got(kmsg.CreateTopics) {
			t.Errorf("%v with %+v: want %q in:\n%s", c.cluster.settings, c.rules, c.says, &said)
		}
	}
}
