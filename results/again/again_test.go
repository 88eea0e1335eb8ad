package again_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"soak/history"
	"soak/results/again"
)

var (
	whole = []history.Phase{{Name: "start", Start: 1, End: 2}, {Name: "drain", Start: 2, End: 3}}
	early = []history.Phase{{Name: "start", Start: 1, End: 2}, {Name: "heal", Start: 2, End: 3}}
)

func TestWords(t *testing.T) {
	folder := t.TempDir()
	schedule := filepath.Join(folder, again.Schedule)
	settings := filepath.Join(folder, again.Settings)
	if err := os.WriteFile(settings, []byte("a=1\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	ofKafka := func(r *history.Run) {
		r.Server = &history.Server{Profile: "kafka", Set: map[string]string{"home": "/k"}, Config: "ours.properties"}
	}
	const tail = " --driver process --seed 9 --bug forward-hides-error"
	for _, c := range []struct {
		name, command string
		change        func(*history.Run)
		schedule      bool
		elsewhere     bool
		violated      bool
		want          string
	}{
		{name: "asked for, no schedule", command: "soak run my.yaml -q", want: "run my.yaml" + tail},
		{name: "to its end", command: "soak run --intervals 12 --bug forward-hides-error", schedule: true, violated: true, want: "run SCHEDULE" + tail + " --fail-fast"},
		{name: "a client", command: "soak run --client franz-go", want: "run quick --client franz-go" + tail},
		{name: "a protocol", command: "soak run --client-protocol 3.9", want: "run quick --client-protocol 3.9" + tail},
		{name: "faults of requests on somebody else's cluster", command: "soak run late-requests --bootstrap k:9092 --client-protocol 3.9",
			change: func(r *history.Run) { r.Attached = &history.Attached{RequestFaults: true} }, want: "run late-requests --client-protocol 3.9 --bootstrap k:9092"},
		{name: "an image", command: "soak run --image=mine:1", schedule: true, want: "run SCHEDULE" + tail + " --image mine:1"},
		{name: "on another machine", command: "/usr/bin/soak run my.yaml --out x --repeat=3 --seed 9 --json", schedule: true, elsewhere: true, want: "run my.yaml" + tail},
		{name: "behind the flags", command: "soak run --nodes 5 -- my.yaml", want: "run my.yaml --nodes 5" + tail},
		{name: "ended early", schedule: true, violated: true, change: func(r *history.Run) { r.Phases = early },
			command: "soak --json run --election-interval 500ms --duration 90s story --session-timeout 1s --nodes 5 --intervals=20 --bug forward-hides-error --fail-fast --repeat 3 --out x",
			want:    "run story --intervals 20 --duration 1m30s --election-interval 500ms --session-timeout 1s --nodes 5" + tail + " --fail-fast"},
		{name: "never started", command: "soak run", schedule: true, change: func(r *history.Run) { r.Phases = nil }, want: "run quick" + tail},
		{name: "by a program", command: "other.test -test.v", schedule: true, want: "run SCHEDULE" + tail},
		{name: "by a program, elsewhere", command: "other.test -test.v", schedule: true, elsewhere: true, want: ""},
		{name: "by who knows what", want: "run quick" + tail},
		{name: "a round, elsewhere", schedule: true, elsewhere: true, change: func(r *history.Run) { r.Round = 2 }, want: ""},
		{name: "simulated", command: "soak run", schedule: true, change: func(r *history.Run) { r.Driver, r.SimHash = "sim", 5 }, want: "replay FOLDER"},
		{name: "simulated, ended early", command: "soak run --nodes 5", schedule: true, change: func(r *history.Run) { r.Driver, r.SimHash, r.Phases = "sim", 5, early },
			want: "run quick --nodes 5 --driver sim --seed 9 --bug forward-hides-error"},
		{name: "an upgrade", command: "soak run upgrade --profile kafka --set home=/old --to home=/new --back", schedule: true,
			change: func(r *history.Run) {
				r.Bugs, r.Server = nil, &history.Server{Profile: "kafka", Set: map[string]string{"home": "/old"}, To: map[string]string{"home": "/new"}}
			}, want: "run SCHEDULE --driver process --seed 9 --profile kafka --set home=/old --to home=/new"},
		{name: "an upgrade of containers and back, ended early", command: "soak run upgrade --back --profile kafka --image k:1 --to image=k:2", schedule: true,
			change: func(r *history.Run) {
				r.Phases, r.Driver, r.Bugs, r.Server = early, "docker", nil, &history.Server{Profile: "kafka", To: map[string]string{"image": "k:2"}}
			}, want: "run upgrade --driver docker --seed 9 --profile kafka --image k:1 --to image=k:2 --back"},
		{name: "somebody else's cluster", command: "soak run --bootstrap k:9092", change: func(r *history.Run) { r.Attached = &history.Attached{} }, want: ""},
		{name: "somebody else's cluster that soak broke", command: "soak run --attach shop --seed 4 --yes abc --json", change: func(r *history.Run) { r.Attached = &history.Attached{BrokenBy: "containers of shop"} },
			want: "run --attach shop --yes abc --seed 9"},
		{name: "with the user's settings", command: "soak run my.yaml --profile kafka --config ours.properties", change: ofKafka, want: "run my.yaml" + tail + " --profile kafka --set home=/k --config SETTINGS"},
		{name: "with them, on another machine", command: "soak run my.yaml --profile kafka --config ours.properties", change: ofKafka, elsewhere: true,
			want: "run my.yaml" + tail + " --profile kafka --set home=/k --config ours.properties"},
	} {
		t.Run(c.name, func(t *testing.T) {
			os.Remove(schedule)
			if c.schedule {
				if err := os.WriteFile(schedule, []byte("name: quick\n"), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			r := &history.Run{Scenario: "quick", Driver: "process", Seed: 9, Bugs: []string{"forward-hides-error"}, Phases: whole, Command: strings.Fields(c.command)}
			if c.change != nil {
				c.change(r)
			}
			in := folder
			if c.elsewhere {
				in = ""
			}
			want := strings.NewReplacer("SCHEDULE", schedule, "FOLDER", folder, "SETTINGS", settings).Replace(c.want)
			if got := strings.Join(again.Words(nil, r, in, c.violated), " "); got != want {
				t.Errorf("got  %s\nwant %s", got, want)
			}
		})
	}
}
