package gate

import (
	"strings"
	"testing"
)

func TestAnEntryTestsAnUpgrade(t *testing.T) {
	for fields, want := range map[string][2]string{
		"to: 4.4.0, finalize: true":              {"--to release=4.4.0 --finalize", "to 4.4.0 finalized"},
		"to: {image: new}, back: true":           {"--to image=new --back", "to image=new and back"},
		"to: {home: new, db_password: hunter2x}": {"--to db_password=hunter2x --to home=new", "to db_password=*** home=new"},
	} {
		p, err := Parse("g.yaml", []byte("drivers: [docker]\nscenarios: [{scenario: upgrade, release: 3.9.2, "+fields+"}]"), today)
		if err != nil {
			t.Fatal(err)
		}
		e := &p.Entries[0]
		if got := strings.Join(e.On("docker").Flags(), " "); got != "--driver docker --profile kafka --release 3.9.2 "+want[0] || serverWords(e.Spec) != "kafka 3.9.2 "+want[1] {
			t.Errorf("%s: %s, called %s", fields, got, serverWords(e.Spec))
		}
	}
}

func TestAnEntrysKafkaReplacesTheGates(t *testing.T) {
	for _, c := range [][3]string{
		{"", "release: 4.4.0", "--profile kafka --release 4.4.0"},
		{"release: 4.3.1", "profile: kafka", "--profile kafka --release 4.3.1"},
		{"release: 4.3.1", "release: 4.4.0", "--profile kafka --release 4.4.0"},
		{"release: 4.3.1", "set: {home: own}", "--profile kafka --set home=own"},
		{"release: 4.3.1", "image: own", "--profile kafka --image own"},
		{"release: 4.3.1", "profile: chronik", "--profile chronik"},
		{"profile: k.yaml\nimage: own\nset: {home: own, heap: 1g}", "release: 4.4.0", "--profile k.yaml --release 4.4.0 --set heap=1g"},
	} {
		p, err := Parse("g.yaml", []byte(c[0]+"\ndrivers: [docker]\nscenarios: [{scenario: kill, "+c[1]+"}]"), today)
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(p.Entries[0].Flags(), " "); got != c[2] {
			t.Errorf("%q with %q: %s, want %s", c[0], c[1], got, c[2])
		}
	}
}
