package launch

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"soak/chaos/scenario"
	"soak/internal/input/runspec"
	"soak/servers/profiles"
)

// placed is a setup of Kafka on processes, with a scenario's settings and a user's file.
func placed(t *testing.T, r Request, settings, config string) (*Setup, error) {
	t.Helper()
	home := t.TempDir()
	if err := os.Mkdir(filepath.Join(home, "libs"), 0o700); err != nil {
		t.Fatal(err)
	}
	if r.Profile == "kafka" {
		r.Set = map[string]string{"home": home}
	}
	if config != "" {
		r.Config = filepath.Join(home, "server.properties")
		if err := os.WriteFile(r.Config, []byte(config), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	r.Driver = "process"
	s, err := r.Load(func(scenario.Defaults) (*scenario.Scenario, error) {
		return scenario.Parse("tuned.yaml", []byte("topics: [{name: orders}]\nsettings: "+settings))
	})
	if err != nil {
		return nil, err
	}
	return s, s.Place(t.Context())
}

func TestSettingsOfProfileScenarioAndUserCountInThisOrder(t *testing.T) {
	const session, least, beat = "group.consumer.session.timeout.ms", "group.consumer.min.session.timeout.ms", "group.consumer.heartbeat.interval.ms"
	for name, c := range map[string]struct {
		settings, config string
		given, tuned     map[string]string // "": the nodes' file does not name it
		note             string
	}{
		"the scenario over the profile": {
			settings: `{offsets.topic.num.partitions: 5, a.b: "{{.ID}}\nc=d"}`,
			given:    map[string]string{"offsets.topic.num.partitions": "5", "a.b": "{{.ID}}\nc=d", "c": "", session: "3000"},
			tuned:    map[string]string{"offsets.topic.num.partitions": "5", "a.b": "{{.ID}}\nc=d"},
			note:     "offsets.topic.num.partitions=5",
		},
		"the user over the scenario": {
			settings: "{num.io.threads: 2, group.coordinator.threads: 1}", config: "num.io.threads=9",
			given: map[string]string{"num.io.threads": "9", "group.coordinator.threads": "1"},
			tuned: map[string]string{"group.coordinator.threads": "1"},
			note:  "server.properties: num.io.threads=2",
		},
		// Kafka refuses a heartbeat of 5 s beside the profile's session of 3 s.
		"a user's heartbeat": {
			settings: "{}", config: beat + "=5000",
			given: map[string]string{beat: "5000", session: "", least: "", "group.consumer.min.heartbeat.interval.ms": "", "group.min.session.timeout.ms": "1000"},
		},
		"a user's minimum and the scenario's session": {
			settings: "{" + session + ": 4000}", config: least + "=30000",
			given: map[string]string{least: "30000", session: "", beat: ""},
			note:  "server.properties: " + session,
		},
		"a setting that is not linked": {
			settings: "{}", config: "group.consumer.assignors=range",
			given: map[string]string{session: "3000", beat: "500"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			s, err := placed(t, Request{Spec: runspec.Spec{Profile: "kafka"}}, c.settings, c.config)
			if err != nil {
				t.Fatal(err)
			}
			o := s.Options(1)
			given := profiles.Given(*o.Server, o.Server.Session)
			for key, want := range c.given {
				if given[key] != want {
					t.Errorf("%s=%q, want %q", key, given[key], want)
				}
			}
			if !maps.Equal(o.Called.Tuned, c.tuned) || !strings.Contains(strings.Join(o.Notes, "\n"), c.note) {
				t.Errorf("recorded %q, notes %q", o.Called.Tuned, o.Notes)
			}
			if again, err := scenario.Parse("schedule.yaml", o.Plan.YAML()); err != nil || !maps.Equal(again.Settings, s.Scenario.Settings) {
				t.Errorf("the stored scenario: %+v, %v", again, err)
			}
		})
	}
}

func TestSettingsThatAScenarioCannotHave(t *testing.T) {
	for settings, want := range map[string]string{
		"{log.dirs: /etc}":                       "(folders)",
		"{my.password: hunter2}":                 "has a secret",
		"{unclean.leader.election.enable: true}": "cannot set unclean.leader.election.enable",
		"{broker.session.timeout.ms: 1}":         "cannot set broker.session.timeout.ms",
	} {
		if _, err := placed(t, Request{Spec: runspec.Spec{Profile: "kafka"}}, settings, ""); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: %v, want %q", settings, err, want)
		}
	}
}

func TestSettingsThatNoFileTakesAreNoted(t *testing.T) {
	bare := filepath.Join(t.TempDir(), "bare.yaml")
	if err := os.WriteFile(bare, []byte("{name: bare, command: [bare], log: [{is: started, match: ready}]}"), 0o600); err != nil {
		t.Fatal(err)
	}
	for profile, server := range map[string]string{"": "the reference broker", bare: "the profile bare"} {
		s, err := placed(t, Request{Spec: runspec.Spec{Profile: profile}}, "{a.b: 1}", "")
		if want := "left out, as " + server + " takes no file of settings: a.b=1"; err != nil || !strings.Contains(strings.Join(s.Notes, "\n"), want) {
			t.Errorf("%v, notes %q, want %q", err, s.Notes, want)
		}
	}
}

func TestZooKeeperModeOnKafka4IsRefused(t *testing.T) {
	home := func(version string) string {
		dir := t.TempDir()
		if err := os.Mkdir(filepath.Join(dir, "libs"), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, "libs", "kafka-clients-"+version+".jar"), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		return dir
	}
	for _, c := range []struct {
		to, config string
		refused    bool
	}{
		{"4.4.0", "zookeeper.connect=zk:2181", true},
		{"3.9.2", "zookeeper.connect=zk:2181", false},
		{"4.4.0", "process.roles=broker,controller", false},
	} {
		r := Request{Spec: runspec.Spec{Profile: "kafka", Driver: "process", Config: filepath.Join(t.TempDir(), "server.properties")}}
		r.Set, r.To = map[string]string{"home": home("3.9.1")}, map[string]string{"home": home(c.to)}
		if err := os.WriteFile(r.Config, []byte(c.config), 0o600); err != nil {
			t.Fatal(err)
		}
		s, err := r.Load(Named("upgrade"))
		if err == nil {
			err = s.Place(t.Context())
		}
		if (err != nil) != c.refused || c.refused && !strings.Contains(err.Error(), "is for ZooKeeper mode") {
			t.Errorf("to %s with %s: %v", c.to, c.config, err)
		}
		r.Set, r.To = r.To, nil
		if s, err = r.Load(Named("takeover")); err == nil {
			err = s.Place(t.Context())
		}
		if (err != nil) != c.refused {
			t.Errorf("on %s with %s: %v", c.to, c.config, err)
		}
	}
}

func TestTheSettingsOfControllersAloneCallForNoGate(t *testing.T) {
	s, err := placed(t, Request{Spec: runspec.Spec{Profile: "kafka"}}, "{}", "process.roles=controller\nmin.insync.replicas=2")
	if err != nil {
		t.Fatal(err)
	}
	if names, err := s.CalledFor(); err == nil || !strings.Contains(err.Error(), "only the settings of controllers") {
		t.Errorf("they call for %q: %v", names, err)
	}
}
