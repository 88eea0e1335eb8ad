package scenario

import (
	"strings"
	"testing"

	"soak/history"
)

func TestOnlyBusyTopicsThatKeepAllAreMadeTiered(t *testing.T) {
	plain, err := Parse("x.yaml", []byte(`topics: [{name: a, configs: {segment.ms: "2000", segment.bytes: "4096"}}, {name: b, idle: 5s}, {name: c, retention: 5s},
  {name: d, configs: {cleanup.policy: compact}}, {name: e, configs: {remote.storage.enable: "false"}}]`))
	if err != nil {
		t.Fatal(err)
	}
	s, err := Parse("again.yaml", plain.WithTieredTopics().WithTieredReaders().YAML())
	if err != nil {
		t.Fatal(err)
	}
	for _, topic := range s.Topics {
		if info := topic.Info(nil); info.Tiered != (topic.Name == "a") || info.Tiered && (info.SegmentMillis != 2000 || info.SegmentBytes != 4096) {
			t.Errorf("%+v", info)
		}
	}
	if !s.ReadsTiers() || plain.Tiered() || plain.WithTieredReaders().ReadsTiers() {
		t.Error("the readers do not follow the topics")
	}
	if _, err := Parse("x.yaml", []byte("topics: [{name: a}]\nworkloads: {tiered: {}}")); err == nil || !strings.Contains(err.Error(), "no topic is one") {
		t.Errorf("readers without a tiered topic: %v", err)
	}
}

func TestBugsOfTiersAndDirectoriesAreAvoided(t *testing.T) {
	for _, c := range []struct{ name, has, lacks, provokes string }{
		{"tiered", "4.3.1", "4.4.0", "retention_bytes"},
		{"tiered-aborts", "3.9.0", "3.9.1", "transactions:"},
		{"log-dirs", "3.7.0", "3.7.1", "kind: log-dir-failure"},
	} {
		own := builtIn(t, c.name)
		own.AvoidKnownBugs = true
		for _, version := range []string{c.has, c.lacks} {
			s, _ := own.Avoid(&history.Server{MetadataLog: true, Version: version}, false)
			if _, err := Parse("x.yaml", s.YAML()); err != nil || strings.Contains(string(s.YAML()), c.provokes) != (version == c.lacks) {
				t.Errorf("%s on %s, error %v:\n%s", c.name, version, err, s.YAML())
			}
		}
	}
}
