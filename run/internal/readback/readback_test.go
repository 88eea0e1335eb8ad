package readback

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/servers"
	"soak/servers/profiles"
)

const (
	minISR   = "min.insync.replicas"
	unclean  = "unclean.leader.election.enable"
	replicas = "default.replication.factor"
	session  = "broker.session.timeout.ms"
)

var defaults = map[string]string{minISR: "1", unclean: "false", replicas: "1", session: "9000", "num.io.threads": "8", "transaction.state.log.min.isr": "2"}

// broker answers as Kafka 3.7 and 4.3 do with such a file.
type broker map[string]string

func (b broker) Request(context.Context, kmsg.Request) (kmsg.Response, error) {
	all := maps.Clone(defaults)
	maps.Copy(all, b)
	var resource kmsg.DescribeConfigsResponseResource
	for key, value := range all {
		c := kmsg.DescribeConfigsResponseResourceConfig{Name: key, IsSensitive: true}
		if usual, known := defaults[key]; known {
			c.IsSensitive, c.Value = false, new(strings.TrimLeft(strings.ToLower(value), "0"))
			c.ConfigSynonyms = []kmsg.DescribeConfigsResponseResourceConfigConfigSynonym{{Name: key, Value: &usual, Source: kmsg.ConfigSourceDefaultConfig}}
		}
		resource.Configs = append(resource.Configs, c)
	}
	return &kmsg.DescribeConfigsResponse{Resources: []kmsg.DescribeConfigsResponseResource{resource}}, nil
}

func expecting(written map[string]string) Expected {
	return Expected{
		Names: servers.Settings{MinISR: minISR, Unclean: unclean, Replication: replicas, Session: session}, KRaft: true,
		Given: maps.Clone(written), Written: written, Topics: []Topic{{Name: "orders", Replication: 3}},
	}
}

func answers(t *testing.T, file broker, releases ...string) (out []Answer) {
	for _, release := range releases {
		settings, err := Ask(t.Context(), file, 1)
		out = append(out, Answer{release, settings, err})
	}
	return out
}

func TestUnknownKeys(t *testing.T) {
	for _, c := range []struct {
		key, value, meant string
		decisive          bool
	}{
		{"unclean.leader.elections.enable", "true", unclean, true},
		{"unclean.leader.election", "true", unclean, true},
		{"KAFKA_CFG_UNCLEAN_LEADER_ELECTION_ENABLE", "true", unclean, true},
		{"min.in.sync.replica", "2", minISR, true},
		{"default.min.isr", "2", minISR, true},
		{minISR + "\u00a0", "2", minISR, true},
		{"replication.factor", "1", replicas, true},
		{"unclean.leader.elections.enable", "false", unclean, false}, // what was meant was tested
		{"unclean.leader.election.interval.ms", "1000", "", false},
		{"share.coordinator.state.topic.min.isr", "2", "", false},
		{"num.io.thread", "2", "num.io.threads", false},
		{"acme.audit", "on", "", false},
	} {
		e := expecting(map[string]string{c.key: c.value})
		got := e.Compare(answers(t, e.Given, "4.3.1", "4.3.1"))
		want := history.SettingDifference{Kind: history.SettingUnknown, Key: c.key, Meant: c.meant, Release: "4.3.1", Decisive: c.decisive}
		if len(got) != 1 || got[0] != want {
			t.Errorf("%s=%s: %v, want %v", c.key, c.value, got, want)
		}
	}
}

func TestUncleanElectionsThatAReleaseIgnores(t *testing.T) {
	ofFile, ofTopic := expecting(map[string]string{unclean: "TRUE"}), expecting(nil)
	ofTopic.Topics[0].Configs = map[string]string{unclean: "true"}
	for releases, ignored := range map[string]bool{
		"3.7.0": true, "3.7.0 3.8.1": true, "7.8.0-ccs": true, "3.9.0": false, "4.0.0": false, "7.9.0-ce": false, "3.8.1 3.9.2": false,
	} {
		for _, e := range []Expected{ofFile, ofTopic} {
			got := e.Compare(answers(t, e.Given, strings.Fields(releases)...))
			if (len(got) > 0) != ignored || ignored && !got[0].Decisive {
				t.Errorf("%s: %v", releases, got)
			}
		}
	}
	if off := expecting(map[string]string{unclean: "false"}); len(off.Compare(answers(t, off.Given, "3.7.0"))) > 0 {
		t.Error("elections that are off count as ignored")
	}
}

func TestValuesThatDifferFromTheFile(t *testing.T) {
	e := expecting(map[string]string{minISR: "01", session: "2000"})
	maps.Copy(e.Given, map[string]string{replicas: "3", session: "3000", "num.io.threads": "2"})
	e.Topics[0].Configs = map[string]string{minISR: "2"}
	want := []string{
		"safer than your file implies: default.replication.factor=3 (default 1); write into the file what your topics have",
		"safer than your file implies, by the scenario: min.insync.replicas=2 instead of 01 for the topic orders",
		"tested with broker.session.timeout.ms=3000 instead of 2000",
		"the profile's, as your file does not name them: num.io.threads=2 (default 8)",
	}
	if got := history.SettingDifferences(e.Compare(answers(t, e.Given, "4.3.1"))).Lines(); !slices.Equal(got, want) {
		t.Error(strings.Join(got, "\n"))
	}
}

func TestDrawnThresholdsAreNoDifference(t *testing.T) {
	e := expecting(map[string]string{minISR: "1"})
	drawn := map[string]string{"num.io.threads": "2", "only.in.newer.releases": "5"}
	maps.Copy(e.Given, drawn)
	said := answers(t, e.Given, "3.4.0")
	before := len(e.Compare(said))
	if e.Drawn = drawn; len(e.Compare(said)) != before-2 {
		t.Errorf("%d differences, and with two of the settings drawn: %v", before, e.Compare(said))
	}
}

func TestOneBrokerThatDisobeysOrIsSilentIsDecisive(t *testing.T) {
	e := expecting(map[string]string{minISR: "1"})
	for _, other := range append(answers(t, broker{minISR: "2"}, "4.3.1"), Answer{Err: errors.New("no answer")}) {
		if got := e.Compare(append(answers(t, e.Given, "4.3.1"), other)); len(got) != 1 || !got[0].Decisive {
			t.Errorf("%#v", got)
		}
	}
}

func TestValuesBehindReferencesAreNotStored(t *testing.T) {
	e := expecting(map[string]string{"num.io.threads": "${env:X}"})
	e.Given["num.io.threads"] = "hunter2"
	all := answers(t, e.Given, "4.3.1")
	if stored := fmt.Sprint(e.Effective(all[0]), e.Compare(all)); strings.Contains(stored, "hunter2") || !strings.Contains(stored, minISR) {
		t.Error(stored)
	}
}

// Kafka 3.3 lacks the profile's timings of KIP-848, and no run on it must say so.
func TestLinkedKeysOfTheProfileMayBeUnknown(t *testing.T) {
	const linked = "group.consumer.session.timeout.ms"
	e := expecting(nil)
	e.Names.Linked, e.Given = [][]string{{"group.consumer.*"}}, map[string]string{linked: "3000", "acme.audit": "on"}
	if got := e.Compare(answers(t, e.Given, "3.3.1")); len(got) != 1 || got[0].Key != "acme.audit" {
		t.Errorf("of the profile: %v", got)
	}
	e.Written = map[string]string{linked: "3000"}
	if got := e.Compare(answers(t, e.Given, "3.3.1")); len(got) != 2 || got[1].Key != linked {
		t.Errorf("of the user: %v", got)
	}
}

func TestNoRunOnKafka3SaysThatTheProfilesNewerSettingsAreUnknown(t *testing.T) {
	p := profiles.BuiltIn("kafka").Profile
	e := Expected{Names: p.Settings, KRaft: true, Given: profiles.Given(p, time.Second)}
	maps.DeleteFunc(e.Given, func(key, _ string) bool {
		return !strings.Contains(key, "share.") && !strings.HasPrefix(key, "group.consumer.")
	})
	if got := e.Compare(answers(t, e.Given, "3.3.1")); len(got) > 0 || len(e.Given) < 10 {
		t.Errorf("of %d settings: %v", len(e.Given), got)
	}
}
