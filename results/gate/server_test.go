package gate

import (
	"strings"
	"testing"
)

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
		if got := strings.Join(p.Entries[0].Server.Flags(), " "); got != c[2] {
			t.Errorf("%q with %q: %s, want %s", c[0], c[1], got, c[2])
		}
	}
}
