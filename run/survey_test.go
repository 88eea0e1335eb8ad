package run

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos/scenario"
	"soak/history"
	"soak/internal/kafka/survey"
	"soak/servers"
)

func TestARunOnAProfileFollowsTheSurvey(t *testing.T) {
	type values = map[string]string
	refusing := func(name string) answers {
		return answers{policy: func(t kmsg.CreateTopicsRequestTopic) *kerr.Error {
			if slices.ContainsFunc(t.Configs, func(c kmsg.CreateTopicsRequestTopicConfig) bool { return c.Name == name }) {
				return kerr.InvalidConfig
			}
			return nil
		}}
	}
	plan, err := scenario.Parse("mine.yaml", []byte(`
duration: 1m
retention_check: 1s
topics: [{name: a}, {name: b, retention: 5s, segment_bytes: 1048576, configs: {flush.ms: "5"}}]
workloads: {produce: {}, keyed: {}, admin: {}, groups: {optional: true}}
`))
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		cluster    answers
		says, gone string // without gone, the run is refused
	}{
		{refusing("segment.bytes"), "segment.bytes=1048576", "segment_bytes"},
		{refusing("flush.ms"), "refuses flush.ms=5 for the topic b: INVALID_CONFIG", ""},
		{failing(kmsg.DeleteTopics, kerr.TopicDeletionDisabled), "deleting topics", "admin:"},
		{answers{settings: values{"log.cleaner.enable": "false"}}, "log.cleaner.enable", "keyed:"},
		{answers{settings: values{"group.max.size": "1"}}, "group.max.size is 1", "groups:"},
		{answers{settings: values{"message.max.bytes": "100"}}, "message.max.bytes is 100", ""},
		{answers{settings: values{"log.message.format.version": "0.10.2"}}, "log.message.format.version=0.10.2", ""},
	} {
		f, to := serveFake(t, c.cluster)
		r, err := New(Options{Plan: plan, Driver: "process", Server: &servers.Profile{MetadataLog: true}, Called: &history.Server{MetadataLog: true}})
		if err != nil {
			t.Fatal(err)
		}
		if err := r.fit(t.Context(), to.Brokers()); err != nil || c.gone == "" {
			if err == nil || c.gone != "" || !strings.Contains(err.Error(), c.says) {
				t.Errorf("%s: %v", c.says, err)
			}
			continue
		}
		before := r.Desc.ScenarioYAML
		r.describeFitted()
		d := r.Desc
		if !strings.Contains(before, c.gone) || strings.Contains(d.ScenarioYAML, c.gone) || !strings.Contains(strings.Join(d.Notes, "\n"), c.says) || f.got(kmsg.CreateTopics) {
			t.Errorf("%s: the notes %q of\n%s", c.says, d.Notes, d.ScenarioYAML)
		}
		if _, err := scenario.Parse("again.yaml", []byte(d.ScenarioYAML)); err != nil {
			t.Errorf("%s: %v", c.says, err)
		}
	}
}

func TestAnAttachedRunKeepsItsSurveyAndChoosesItsClients(t *testing.T) {
	for _, garbles := range []bool{false, true} {
		_, to := serveFake(t, answers{coordinates: true, garblesZero: garbles})
		r, topic, err := planOn(to, Target{Scenario: coordinatedLoad(t)}, nil).attach(t.Context())
		if err == nil {
			err = r.Create(t.TempDir())
		}
		if err != nil {
			t.Fatal(err)
		}
		defer r.Release()
		kept, err := os.ReadFile(filepath.Join(r.Folder.Path(), survey.File))
		if err != nil || strings.Contains(string(kept), "no_version_zero") != garbles {
			t.Errorf("%s, %v", kept, err)
		}
		if slices.Contains(r.Desc.Notes, withoutKafkaGo) != garbles || strings.Contains(strings.Join(topic.Uses.Groups, " "), "kafka-go") == garbles {
			t.Errorf("notes %q, groups %q", r.Desc.Notes, topic.Uses.Groups)
		}
	}
}
