package reproduce

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"soak/history"
	"soak/internal/input/consent"
	"soak/internal/input/secret"
	"soak/internal/text/hinted"
	"soak/results"
	"soak/results/again"
)

const ownProfile = "name: mine\nset: {binary: x, token: x}\ncommand: ['{{.Set.binary}}']\nlog: [{is: started, match: up}]\n"

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

// stored makes a violated run, in a new working folder with the file broker.
func stored(t *testing.T, r history.Run, profile string) *results.Folder {
	t.Helper()
	t.Chdir(t.TempDir())
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	write(t, "broker", "")
	r.Format, r.Nodes = history.PlainFormat, 3
	folder, err := results.Create("results", "x", &r)
	if err != nil {
		t.Fatal(err)
	}
	verdict, err := json.Marshal(lossReport())
	if err != nil {
		t.Fatal(err)
	}
	write(t, filepath.Join(folder.Path(), results.VerdictFile), string(verdict))
	if profile != "" {
		write(t, filepath.Join(folder.Path(), again.Profile), profile)
	}
	return folder
}

func TestFlagsReplaceWhatARunSays(t *testing.T) {
	type set = map[string]string
	on := func(s history.Server) history.Run { return history.Run{Driver: "process", Server: &s} }
	kafka := on(history.Server{Profile: "kafka", Software: "Kafka", Version: "4.3.0", Set: set{"home": "/ci/kafka"}})
	mine := on(history.Server{Profile: "mine.yaml", Set: set{"binary": "/ci/broker"}, Relative: set{"/ci/broker": "./broker"}})
	app := history.Run{Driver: "process", App: &history.App{}, Command: strings.Fields("soak app -q --input in --out /ci --read=cat --json -- ./app ***")}
	for name, x := range map[string]struct {
		run     history.Run
		profile string
		changes Changes
		want    string // the flags, or the error's hint
		asks    bool
	}{
		"an attached cluster": {run: history.Run{Attached: &history.Attached{}}, want: "watch the cluster again while you repeat what disturbed it"},

		"a missing path": {run: kafka, want: "--release 4.3.0, or --set home=PATH"},
		"another driver": {run: kafka, changes: Changes{Driver: "docker"}, want: "name the build too, by --release, --image or --set"},
		"a release":      {run: kafka, changes: Changes{Release: "4.3.1"}, want: "--profile kafka --release 4.3.1"},
		"an image":       {run: kafka, changes: Changes{Image: "k:1"}, want: "--profile kafka --image k:1"},
		"a home":         {run: on(history.Server{Profile: "kafka", Release: "4.3.0"}), changes: Changes{Set: set{"home": "."}}, want: "--profile kafka --set home=."},
		"another java":   {run: on(history.Server{Profile: "kafka", Set: set{"java": "sh"}}), want: "--driver process --profile kafka --set java=sh", asks: true},
		"an older image": {run: history.Run{Driver: "docker", Command: []string{"soak", "run", "--image", "k:2"}}, want: "--image k:2", asks: true},
		"two in one":     {run: on(history.Server{Profile: "black-box", Set: set{"bug": "none,soak=sh"}}), want: `--driver process --profile black-box --set "bug=none,soak=sh"`, asks: true},
		"this checkout":  {run: mine, profile: ownProfile, want: "--driver process --profile RUN/profile.yaml --set binary=./broker", asks: true},
		"no profile":     {run: mine, want: "--profile FILE"},
		"a secret":       {run: mine, profile: secret.HideInYAML(ownProfile), want: "--set token=VALUE, or --profile FILE"},
		"a secret, given": {run: mine, profile: secret.HideInYAML(ownProfile), changes: Changes{Set: set{"token": "t"}},
			want: "--driver process --profile RUN/profile.yaml --set binary=./broker --set token=t", asks: true},
		"a secret in another flag": {run: history.Run{Driver: "process", App: &history.App{}, Command: strings.Fields("soak app --key pwd=*** -- ./app")},
			want: "run soak app again, with the secret instead of ***"},
		"an application's secret": {run: app, want: "give it last, behind --"},
		"an application":          {run: app, changes: Changes{Command: []string{"./fixed"}}, want: "--driver process --input in --read cat -- ./fixed", asks: true},
	} {
		t.Run(name, func(t *testing.T) {
			folder := stored(t, x.run, x.profile)
			c, err := Open(folder, nil, x.changes)
			got, asks := hinted.Hint(err), false
			if err == nil {
				got, asks = strings.ReplaceAll(strings.Join(c.spec.Words()[1:], " "), folder.Path(), "RUN"), c.Foreign() != nil
			}
			if got != x.want || asks != x.asks {
				t.Errorf("%s, asks: %v (%v); want %s", got, asks, err, x.want)
			}
		})
	}
}

func TestConsentCoversOnlyTheCommandsThatItWasFor(t *testing.T) {
	folder := stored(t, history.Run{Driver: "process", Server: &history.Server{Profile: "mine.yaml"}}, ownProfile)
	open := func(asks bool) *Case {
		t.Helper()
		c, err := Open(folder, nil, Changes{})
		if err != nil || (c.Foreign() != nil) != asks {
			t.Fatalf("%v; it should ask: %v", err, asks)
		}
		return c
	}
	c := open(true)
	if _, err := c.Reproduce(t.Context(), Options{}); err == nil {
		t.Error("tries need no consent")
	}
	if err := consent.Remember(consent.RunKey(folder.Path(), c.run)); err != nil {
		t.Fatal(err)
	}
	open(false)
	write(t, c.file(again.Profile), ownProfile+"prepare: [[touch, x]]\n")
	if err := open(true).Consent(); err != nil {
		t.Fatal(err)
	}
	open(false)
}
