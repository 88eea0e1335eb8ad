package launch

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/drivers/docker"
	"soak/internal/input/runspec"
	"soak/internal/text/hinted"
	"soak/servers/profiles"
)

// fakeKafka gives the test an empty cache, a Java and a Maven. Its working folder has a release,
// own, also as own.tgz, and a copy of the profile.
func fakeKafka(t *testing.T) (dir string) {
	dir = t.TempDir()
	t.Chdir(dir)
	t.Setenv("HOME", dir)
	t.Setenv("XDG_CACHE_HOME", "")
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	profile, _ := profiles.Source("kafka")
	for name, text := range map[string]string{"java": "#!/bin/sh", "copy.yaml": profile, "mvn": "#!/bin/sh\nmkdir libs; touch libs/kafka_1.jar libs/kafka-clients-1.jar"} {
		if err := os.WriteFile(name, []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	if out, err := exec.Command("sh", "-ec", "mkdir own; (cd own; mvn); tar czf own.tgz own").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return dir
}

func TestARunRecordsReleasesAndNotTheCache(t *testing.T) {
	dir := fakeKafka(t)
	type values = map[string]string
	for _, c := range []struct {
		Request
		from, to, recorded string
	}{
		{Request{Spec: runspec.Spec{Release: "4.3.1", To: values{"release": "4.4.0"}}}, "/4.3.1-", "/4.4.0-", `"profile":"kafka","to":{"release":"4.4.0"},"release":"4.3.1"`},
		{Request{Spec: runspec.Spec{Release: "4.3.1", Profile: "copy.yaml", To: values{"heap": "1g"}}}, "/4.3.1-", "/4.3.1-", `"to":{"heap":"1g"}`},
		{Request{Spec: runspec.Spec{Release: "4.3.1", To: values{"home": "own.tgz"}}}, "/4.3.1-", "/tgz-", `"to":{"home":"DIR/own.tgz"}`},
		{Request{Spec: runspec.Spec{Profile: "kafka", Set: values{"home": "own.tgz"}, To: values{"home": "own/libs"}}}, "/tgz-", "/own/libs", `"set":{"home":"DIR/own.tgz"}`},
		{Request{Spec: runspec.Spec{Profile: "kafka", Set: values{"home": "own", "classpath": "own/libs"}, To: values{"release": "4.4.0"}}}, "/own", "/4.4.0-", `"to":{"release":"4.4.0"}`},
	} {
		c.Driver = "process"
		s, err := c.Load(Named("upgrade"))
		if err == nil {
			err = s.Place(t.Context())
		}
		if err != nil {
			t.Fatalf("%+v: %v", c.Request, err)
		}
		from, to := s.server.Set, s.server.Next.Set
		if !strings.Contains(from["home"], c.from) || !strings.Contains(to["home"], c.to) || to["classpath"] != "libs" && to["classpath"] != to["home"] {
			t.Errorf("%+v goes from %v to %v", c.Request, from, to)
		}
		text, _ := json.Marshal(s.called)
		if got := strings.ReplaceAll(string(text), dir, "DIR"); !strings.Contains(got, c.recorded) || strings.Contains(got, filepath.Join("soak", "kafka")) {
			t.Errorf("%s, want %s", got, c.recorded)
		}
	}
}

func TestTheDriverOfAReleaseIsOneThatWorks(t *testing.T) {
	const (
		java11 = `echo 'openjdk version "11.0.2"'`
		broken = "echo no runtime; exit 1"
	)
	type values = map[string]string
	all := docker.Capabilities()
	uncut := docker.Capabilities().Without(chaos.Isolation|chaos.PeerLinks, "not here") // processes on macOS
	for name, c := range map[string]struct {
		release, scenario, java string
		to                      values
		processes, containers   chaos.Capabilities
		noDaemon, offline       bool
		want                    string // the driver, the pulls and the reason; or the hint
	}{
		"the image is there":      {release: "4.4.0", want: "docker []"},
		"no image":                {release: "4.3.1", want: "process []"},
		"one of two images":       {release: "4.4.0", to: values{"release": "4.3.1"}, want: "process []"},
		"an upgrade to a folder":  {release: "4.4.0", to: values{"home": "own"}, want: "process []"},
		"macOS":                   {release: "4.3.1", processes: uncut, want: "docker [4.3.1] apache/kafka:4.3.1; child processes would leave out link-delay, partition"},
		"macOS, an upgrade":       {release: "4.2.0", to: values{"release": "4.3.1"}, processes: uncut, want: "docker [4.2.0 4.3.1]"},
		"macOS, no network fault": {release: "4.3.1", scenario: "restart-all", processes: uncut, want: "process []"},
		"macOS, offline":          {release: "4.3.1", processes: uncut, offline: true, want: "process [4.3.1] no registry"},
		"macOS, no daemon":        {release: "4.3.1", processes: uncut, noDaemon: true, want: "process []"},
		"macOS, before images":    {release: "3.6.2", processes: uncut, want: "process []"},
		"neither can cut":         {release: "4.3.1", processes: uncut, containers: uncut, want: "process []"},
		"no nftables":             {release: "4.4.0", containers: uncut, want: "process [] containers would leave out link-delay, partition"},
		"no nftables, no Java":    {release: "4.4.0", containers: uncut, java: broken, want: "docker []"},
		"a broken Java":           {release: "4.3.1", java: broken, want: "docker [] apache/kafka:4.3.1; child processes need Java, and the program java does not work: no runtime"},
		"a broken Java alone":     {release: "4.3.1", java: broken, noDaemon: true, want: "install Java 17"},
		"Java 11 for Kafka 4":     {release: "4.3.1", java: java11, want: "docker []"},
		"Java 11 for Kafka 3":     {release: "3.9.2", java: java11, want: "process []"},
		"Java 11 for an upgrade":  {release: "3.9.2", to: values{"release": "4.3.1"}, java: java11, want: "docker []"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			dir, _ := os.Getwd()
			t.Setenv("PATH", dir)
			if err := errors.Join(os.WriteFile("java", []byte("#!/bin/sh\n"+c.java), 0o755), os.WriteFile("mvn", nil, 0o755)); err != nil {
				t.Fatal(err)
			}
			orAll := func(can chaos.Capabilities) chaos.Capabilities {
				if can == nil {
					return all
				}
				return can
			}
			var pulled []string
			here := platform{
				processes:  orAll(c.processes),
				containers: func([]string) chaos.Capabilities { return orAll(c.containers) },
				has: func(_ context.Context, image string) error {
					if c.noDaemon {
						return docker.ErrUnavailable
					}
					if image != "apache/kafka:4.4.0" {
						return docker.ErrNotThere
					}
					return nil
				},
				pull: func(version string) error {
					if pulled = append(pulled, version); c.offline {
						return errors.New("no registry")
					}
					return nil
				},
			}
			plan, err := scenario.Load(cmp.Or(c.scenario, "full"))
			if err != nil {
				t.Fatal(err)
			}
			s := &Setup{Request: Request{Spec: runspec.Spec{Release: c.release, To: c.to}}.implied(), Scenario: plan}
			p := profiles.BuiltIn(s.Profile).Profile
			err = s.chooseForRelease(t.Context(), p, here)
			got := fmt.Sprintf("%s %v %s", s.Driver, pulled, s.Why)
			if err != nil {
				got = hinted.Hint(err)
			}
			if !strings.HasPrefix(got, c.want) {
				t.Errorf("%s; %v", got, err)
			}
		})
	}
}
