package kafkabugs

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"soak/history"
	"soak/internal/doctable"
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

func (b Bug) releases() string {
	var parts []string
	if b.protocol {
		return "any server"
	}
	if b.from != (release{}) {
		parts = append(parts, "from "+b.from.String())
	}
	if b.fixed != (release{}) {
		parts = append(parts, "before "+b.fixed.String())
	}
	for _, p := range b.spared {
		if p == since(p.first) {
			parts = append(parts, fmt.Sprintf("on %d.%d before %s", p.first[0], p.first[1], p.first))
		} else {
			parts = append(parts, fmt.Sprintf("on %d.%d from %s", p.first[0], p.first[1], p.before))
		}
	}
	if b.kraft {
		parts = append(parts, "with KRaft")
	}
	return cmp.Or(strings.Join(parts, ", "), "all")
}

func TestManualListsTheBugs(t *testing.T) {
	const page = "docs/kafka-bugs.md"
	bugs := doctable.New("bug", "what happens", "releases", "sign")
	runs, notes := doctable.New("bug", "scenario", "found in", "control"), doctable.ReadNotes(t, page, "reproductions")
	for _, b := range table {
		bugs.Row(b.ID, b.What, b.releases(), string(b.Sign))
		scenario := "none"
		if b.scenario != "" {
			scenario = doctable.Code(b.scenario)
			if _, err := os.Stat("../../chaos/scenario/" + strings.Fields(b.scenario)[0] + ".yaml"); err != nil {
				t.Errorf("%s: %v", b.ID, err)
			}
		}
		if notes[b.ID]["found in"] == "" {
			t.Errorf("%s: after make docs, write into the row of %s where it was found", page, b.ID)
		}
		runs.Row(b.ID, scenario, notes[b.ID]["found in"], notes[b.ID]["control"])
	}
	doctable.Check(t, page, "bugs", bugs.String())
	doctable.Check(t, page, "reproductions", runs.String())
}
