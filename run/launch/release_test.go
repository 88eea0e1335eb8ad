package launch

import (
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"soak/chaos/docker"
	"soak/chaos/profiles"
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
	for name, text := range map[string]string{"java": "", "copy.yaml": profile, "mvn": "#!/bin/sh\nmkdir libs; touch libs/kafka_1.jar libs/kafka-clients-1.jar"} {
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
		{Request{Release: "4.3.1", To: values{"release": "4.4.0"}}, "/4.3.1-", "/4.4.0-", `"profile":"kafka","to":{"release":"4.4.0"},"release":"4.3.1"`},
		{Request{Release: "4.3.1", Profile: "copy.yaml", To: values{"heap": "1g"}}, "/4.3.1-", "/4.3.1-", `"to":{"heap":"1g"}`},
		{Request{Release: "4.3.1", To: values{"home": "own.tgz"}}, "/4.3.1-", "/tgz-", `"to":{"home":"DIR/own.tgz"}`},
		{Request{Profile: "kafka", Set: values{"home": "own.tgz"}, To: values{"home": "own/libs"}}, "/tgz-", "/own/libs", `"set":{"home":"DIR/own.tgz"}`},
		{Request{Profile: "kafka", Set: values{"home": "own", "classpath": "own/libs"}, To: values{"release": "4.4.0"}}, "/own", "/4.4.0-", `"to":{"release":"4.4.0"}`},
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

func TestAnImageThatIsThereComesBeforeProcesses(t *testing.T) {
	fakeKafka(t)
	has := func(_ context.Context, image string) error {
		if image != "apache/kafka:4.4.0" {
			return docker.ErrNotThere
		}
		return nil
	}
	for r, want := range map[*Request]string{
		{Release: "4.4.0"}: "docker",
		{Release: "4.3.1"}: "process",
		{Release: "4.4.0", To: map[string]string{"release": "4.3.1"}}: "process",
		{Release: "4.4.0", To: map[string]string{"home": "own"}}:      "process",
	} {
		s := &Setup{Request: r.implied()}
		p, _ := profiles.Read(s.Profile, nil)
		if err := s.chooseForRelease(t.Context(), p, has); err != nil || s.Driver != want {
			t.Errorf("%+v: %s, %v", r, s.Driver, err)
		}
	}
}
