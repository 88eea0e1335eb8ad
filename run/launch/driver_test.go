package launch

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"soak/chaos"
	"soak/chaos/scenario"
)

func TestChooseDriver(t *testing.T) {
	gone := errors.New("the engine does not answer")
	ci := func(k string) string { return map[string]string{"CI": "true"}[k] }
	notCI := func(k string) string { return map[string]string{"CI": "false"}[k] }
	for _, c := range []struct {
		name, asked, image string
		env                func(string) string
		engine             error
		driver, why        string
		problem, hint      string
	}{
		{name: "auto with an engine", asked: "auto", driver: "docker", why: "a Docker daemon responds"},
		{name: "auto without", asked: "auto", engine: gone, driver: "process", why: "the engine does not answer"},
		{name: "auto with an engine in CI", asked: "auto", env: ci, driver: "docker", why: "a Docker daemon responds"},
		{name: "auto without in CI", asked: "auto", env: ci, engine: gone, problem: "CI is set", hint: "--driver process"},
		{name: "CI=false is no CI", asked: "auto", env: notCI, engine: gone, driver: "process", why: "does not answer"},
		{name: "docker without", asked: "docker", engine: gone, problem: "does not answer", hint: "--driver process"},
		{name: "docker", asked: "docker", driver: "docker", why: "as asked"},
		{name: "process in CI", asked: "process", env: ci, engine: gone, driver: "process", why: "as asked"},
		{name: "an image without an engine", asked: "auto", image: "x", engine: gone, problem: "--image needs", hint: "daemon"},
	} {
		t.Run(c.name, func(t *testing.T) {
			if c.env == nil {
				c.env = func(string) string { return "" }
			}
			driver, why, err := ChooseDriver(context.Background(), c.asked, c.image, c.env, func(context.Context) error { return c.engine })
			if c.problem == "" {
				if err != nil || driver != c.driver || !strings.Contains(why, c.why) {
					t.Errorf("got %q because %q, %v", driver, why, err)
				}
				return
			}
			if err == nil {
				t.Fatalf("got %q because %q, want an error", driver, why)
			}
			if msg, hint := explain(err); !strings.Contains(msg, c.problem) || !strings.Contains(hint, c.hint) {
				t.Errorf("got %q, hint %q", msg, hint)
			}
		})
	}
}

func TestProcessesAreTakenIfContainersLackAFault(t *testing.T) {
	if noNodeProgram() != nil {
		t.Skip(noNodeProgram())
	}
	noFilters := chaos.Capabilities{chaos.Partition: "the kernel needs nftables"}
	for name, c := range map[string]struct {
		asked, image, ci, lacking string
		want                      string // "": the run is refused
	}{
		"containers can":      {asked: "auto", want: "docker"},
		"only processes can":  {asked: "auto", lacking: "docker", want: "process"},
		"neither can":         {asked: "auto", lacking: "docker process"},
		"docker is asked for": {asked: "docker", lacking: "docker"},
		"an image is named":   {asked: "auto", image: "mine", lacking: "docker"},
		"in CI":               {asked: "auto", ci: "true", lacking: "docker"},
	} {
		s := &Setup{Getenv: func(string) string { return c.ci }}
		s.Driver, s.Image = c.asked, c.image
		err := s.chooseForReference(t.Context(), func(context.Context) error { return nil }, func(driver string) error {
			if strings.Contains(c.lacking, driver) {
				return capable(driver, noFilters, []string{chaos.Partition})
			}
			return nil
		})
		if (err != nil) != (c.want == "") || err == nil && s.Driver != c.want {
			t.Errorf("%s: got %s, %v", name, s.Driver, err)
		}
		if c.want == "process" && !strings.Contains(s.Why, "nftables") {
			t.Errorf("%s: the reason is %q", name, s.Why)
		}
	}
}

func TestCapable(t *testing.T) {
	can := chaos.Capabilities{chaos.Kill: "", chaos.Pause: "no freezer here"}
	if err := capable("docker", can, []string{chaos.Kill}); err != nil {
		t.Errorf("a driver that can kill was refused: %v", err)
	}
	for kind, want := range map[string]string{chaos.Pause: "no freezer here", chaos.Partition: "does not know this fault"} {
		err := capable("docker", can, []string{chaos.Kill, kind})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", kind, err, want)
		}
	}
}

func TestTheSimulatorCarriesNoWorkloadOfRealClients(t *testing.T) {
	plan, err := scenario.Parse("s.yaml", []byte("topics: [{name: orders, partitions: 3}]\nworkloads: {produce: {}, offsets: {}}"))
	if err != nil {
		t.Fatal(err)
	}
	if err := Carries("sim", plan); err == nil || !strings.Contains(err.Error(), "workload offsets") {
		t.Errorf("sim: %v", err)
	}
	if err := Carries("process", plan); err != nil {
		t.Errorf("process: %v", err)
	}
}

func TestTheReferenceBrokerHasNoShareGroups(t *testing.T) {
	for optional, refused := range map[string]bool{"false": true, "true": false} {
		plan, err := scenario.Parse("s.yaml", []byte("intervals: 9\ntopics: [{name: a}]\nworkloads: {produce: {}, share: {optional: "+optional+"}}"))
		if err != nil {
			t.Fatal(err)
		}
		s := &Setup{Scenario: plan}
		s.Driver, s.Getenv = "process", func(string) string { return "" }
		err = s.Place(t.Context())
		if refused != (err != nil) || !strings.Contains(fmt.Sprint(err, s.Notes), "the reference broker has no share groups") {
			t.Errorf("optional: %s gives %v, and the notes %q", optional, err, s.Notes)
		}
		if !refused && len(s.Scenario.Workloads.Active()) != 1 {
			t.Error("the optional workload is still there")
		}
	}
}
