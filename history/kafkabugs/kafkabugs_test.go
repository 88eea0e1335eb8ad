package kafkabugs

import (
	"slices"
	"strings"
	"testing"

	"soak/history"
)

func TestOnlyItsReleasesHaveABug(t *testing.T) {
	kraft := func(version string) *history.Server { return &history.Server{MetadataLog: true, Version: version} }
	for _, c := range []struct {
		id     string
		server *history.Server
		has    bool
	}{
		{"KAFKA-15653", kraft("3.5.2"), false},
		{"KAFKA-15653", kraft("3.6.0"), true},
		{"KAFKA-15653", kraft("3.6.1"), false},
		{"KAFKA-16310", kraft("3.10.0"), false},
		{"KAFKA-16310", kraft("3.6.2 to 3.7.2"), true},
		{"KAFKA-16310", kraft("3.7.2 to 3.8.0"), false},
		{"KAFKA-20634", kraft("4.1.2"), true},
		{"KAFKA-20634", kraft("4.1.3"), false},
		{"KAFKA-20634", kraft("4.2.0"), true},
		{"full-index", kraft("3.9.1"), true},
		{"full-index", kraft("4.0.0"), false},
		{"full-index", kraft("4.0.1"), true},
		{"unstored-start", kraft("4.2.0"), true},
		{"KAFKA-14884", kraft(""), false},
		{"late-copy", kraft("7.5.0-ccs"), false},
		{"late-copy", kraft("7.9.2-ce"), true},
		{"late-copy", kraft("3.9.0-mine"), false},
		{"KAFKA-17801", kraft("7.9.0-ccs"), true},
		{"KAFKA-17801", kraft("7.9.2-ccs"), false},
		{"KAFKA-20322", kraft("4.1.2 to 4.2.0"), true},
		{"KAFKA-20322", kraft("4.1.2 to 4.2.1"), false},
		{"KAFKA-20322", kraft("4.2.0"), false},
		{"KAFKA-19888", kraft("4.0.0"), true},
		{"KAFKA-19888", kraft("4.0.1"), true},
		{"KAFKA-19888", kraft("4.0.2"), false},
		{"KAFKA-19888", kraft("4.1.0"), true},
		{"KAFKA-19851", kraft("3.9.2 to 4.0.2"), true},
		{"KAFKA-19851", kraft("3.9.2 to 4.0.3"), false},
		{"KAFKA-17375", kraft("4.4.0"), true},
		{"KAFKA-17375", kraft("4.5.0"), false},
		{"KAFKA-20302", kraft("3.9.2"), true},
		{"KAFKA-20302", kraft("3.9.3"), false},
		{"KAFKA-20302", kraft("4.0.0"), true},
		{"KAFKA-16588", kraft("3.3.1"), true},
		{"KIP-207", kraft(""), true},
		{"KAFKA-16310", &history.Server{Software: "Kafka", Version: "3.6.2"}, true},
		{"KAFKA-14616", &history.Server{Software: "Kafka", Version: "3.6.2"}, false},
	} {
		if has := slices.ContainsFunc(Of(c.server), func(b Bug) bool { return b.ID == c.id }); has != c.has {
			t.Errorf("%s in %q: %t", c.id, c.server.Version, has)
		}
	}
	for _, other := range []*history.Server{nil, {Software: "Other", Version: "3.6.0"}} {
		if bugs := Of(other); len(bugs) != 1 || !bugs[0].protocol {
			t.Errorf("%+v has %v", other, bugs)
		}
	}
}

func TestExplainNamesTheFix(t *testing.T) {
	for id, want := range map[string]string{"KAFKA-16310": "It is fixed in 3.8.0", "of-a-later-soak": "of-a-later-soak"} {
		if got := Explain(id); !strings.HasSuffix(got, want) {
			t.Errorf("%s: %q", id, got)
		}
	}
}

func TestAFormerIDStandsForItsBug(t *testing.T) {
	for former, id := range map[string]string{"KAFKA-16992": "KAFKA-16692", "unstored-rotation": "KAFKA-20310"} {
		if got := Explain(former); !strings.Contains(got, "known bug of Kafka ("+id+")") {
			t.Errorf("%s: %q", former, got)
		}
	}
}
