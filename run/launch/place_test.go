package launch

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"soak/drivers/docker"
	"soak/internal/input/runspec"
	"soak/internal/text/hinted"
	"soak/servers/profiles"
)

// What an upgrade starts is an image or something on this machine, as the nodes are.
func TestWhatAnUpgradeStarts(t *testing.T) {
	for name, c := range map[string]struct {
		to            map[string]string
		image         string
		problem, hint string
	}{
		"another image":        {to: map[string]string{"image": "kafka:2"}, image: "kafka:2"},
		"another setting":      {to: map[string]string{"heap": "1g"}, image: "kafka:1"},
		"an empty value":       {to: map[string]string{"heap": ""}, problem: "needs a value for heap", hint: "--to heap=VALUE"},
		"an image not there":   {to: map[string]string{"image": "kafka:3"}, problem: "does not have the image kafka:3", hint: "docker pull kafka:3"},
		"a folder on the host": {to: map[string]string{"home": "/opt/new"}, problem: "--to home=/opt/new is on this machine, and the nodes are containers of kafka:1", hint: "--to image=IMAGE"},
	} {
		t.Run(name, func(t *testing.T) {
			setup := &Setup{Request: Request{Spec: runspec.Spec{Profile: "kafka", Driver: "auto", Image: "kafka:1", To: c.to}, File: profiles.BuiltIn("kafka")}}
			has := func(_ context.Context, image string) error {
				if image == "kafka:3" {
					return fmt.Errorf("%w %s", docker.ErrNotThere, image)
				}
				return nil
			}
			p, err := setup.placeProfile(t.Context(), has)
			if err == nil {
				err = setup.upgrade(t.Context(), &p, has)
			}
			if c.problem == "" {
				if err != nil || p.Next == nil || p.Next.Image != c.image || p.Next.Set["home"] != "/opt/kafka" {
					t.Errorf("%+v, %v", p.Next, err)
				}
				return
			}
			if msg, hint := explain(err); !strings.Contains(msg, c.problem) || !strings.Contains(hint, c.hint) {
				t.Errorf("%q, hint %q", msg, hint)
			}
		})
	}
}

func TestWhereTheNodesOfAProfileRun(t *testing.T) {
	home := filepath.Join(t.TempDir(), "kafka")
	if err := os.MkdirAll(filepath.Join(home, "libs"), 0o700); err != nil {
		t.Fatal(err)
	}
	silent := errors.New("the engine does not answer")
	for name, c := range map[string]struct {
		driver, image string
		set           map[string]string
		engine        error // nil: it has the image, and no other
		want, why     string
		home          string // that the server is started from
		problem, hint string
	}{
		"the image is there":         {want: "docker", why: "the daemon has apache/kafka:4.3.1", home: "/opt/kafka"},
		"only a setting":             {set: map[string]string{"heap": "1g"}, want: "docker", why: "the daemon has", home: "/opt/kafka"},
		"a release":                  {set: map[string]string{"home": home}, want: "process", why: "--set home", home: home},
		"a release and an image":     {image: "apache/kafka:4.3.1", set: map[string]string{"home": "/srv"}, want: "docker", why: "as asked", home: "/srv"},
		"processes":                  {driver: "process", set: map[string]string{"home": home}, want: "process", why: "as asked", home: home},
		"processes without anything": {driver: "process", problem: "needs a value for home", hint: "--set home="},
		"another image":              {image: "mine:1", problem: "does not have the image mine:1", hint: "docker pull mine:1"},
		"containers, no engine":      {driver: "docker", engine: silent, problem: "does not answer", hint: "start the Docker daemon"},
		"nothing is there":           {engine: docker.ErrNotThere, problem: "nothing to start the nodes from", hint: "docker pull apache/kafka:4.3.1; or --release 4.4.0 fetches Kafka; --set home="},
		"an unknown setting":         {set: map[string]string{"hoem": home}, problem: "nothing to set", hint: "home"},
	} {
		t.Run(name, func(t *testing.T) {
			if c.driver == "" {
				c.driver = "auto"
			}
			setup := &Setup{Request: Request{Spec: runspec.Spec{Profile: "kafka", Driver: c.driver, Image: c.image, Set: c.set}, File: profiles.BuiltIn("kafka")}}
			p, err := setup.placeProfile(t.Context(), func(_ context.Context, image string) error {
				if c.engine == nil && image != "apache/kafka:4.3.1" {
					return fmt.Errorf("%w %s", docker.ErrNotThere, image)
				}
				return c.engine
			})
			if c.problem == "" {
				if err != nil || setup.Driver != c.want || !strings.Contains(setup.Why, c.why) || p.Set["home"] != c.home {
					t.Errorf("%s because %q from %s, %v", setup.Driver, setup.Why, p.Set["home"], err)
				}
				return
			}
			if err == nil {
				t.Fatalf("%s because %q", setup.Driver, setup.Why)
			}
			if msg, hint := explain(err); !strings.Contains(msg, c.problem) || !strings.Contains(hint, c.hint) {
				t.Errorf("%q, hint %q", msg, hint)
			}
		})
	}
}

// explain returns an error's text, and its hint if it is the user's to fix.
func explain(err error) (msg, hint string) { return err.Error(), hinted.Hint(err) }

func TestTheImageOfSoakHasNoOtherBuildOfTheBroker(t *testing.T) {
	for _, r := range []Request{{Spec: runspec.Spec{Set: map[string]string{"soak": "./covered"}}}, {Spec: runspec.Spec{To: map[string]string{"soak": "./next"}}}} {
		r.Profile, r.Driver = "black-box", "docker"
		_, err := (&Setup{Request: r}).placeProfile(t.Context(), nil)
		if err == nil || !strings.Contains(hinted.Hint(err), "--image") {
			t.Errorf("%+v: %v", r, err)
		}
	}
}
