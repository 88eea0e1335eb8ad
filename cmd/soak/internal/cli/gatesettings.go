package cli

import (
	"cmp"
	"encoding/json"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/campaign/gate"
	"soak/campaign/pods"
	"soak/internal/input/consent"
	"soak/run/launch"
	"soak/servers/profiles"
)

// settingsGate are the flags of the built-in gate, which answers whether a user's settings are
// safe.
type settingsGate struct{ launch.Request }

func (s *settingsGate) add(c *cobra.Command) {
	fs := c.Flags()
	configFlag(fs, &s.Config, "test whether these broker settings are safe; soak chooses the scenarios")
	fs.StringVar(&s.Profile, "profile", "", "the server to test with the suite, or with --config (default: kafka)")
	suggest(c, "profile", profiles.Names())
	releaseFlag(fs, &s.Release)
	fs.Lookup("release").Usage = "the release of Apache Kafka to start, as for soak run"
	fs.StringToStringVar(&s.Set, "set", nil, "set a variable of the profile, such as home=/opt/kafka; may be repeated")
	fs.StringVar(&s.Image, "image", "", "container image of the nodes (default: the profile's)")
}

// load reads the gate file, or makes the built-in gate.
func (s *settingsGate) load(e *env, fs *pflag.FlagSet, on *onFlags) (*gate.Plan, error) {
	builtIn := fs.Changed("config") || fs.Changed("profile") || fs.Changed("release") || fs.Changed("set") || fs.Changed("image")
	switch {
	case fs.NArg() == 1 && builtIn:
		return nil, usage("--config, --release, --profile, --set and --image are for the built-in gate, and a gate file is given", "write them into the file, or leave the file out; if it has settings too, give one --config for each file")
	case fs.NArg() == 1:
		if err := consent.ForFile(e.stop.ctx, "gate file", fs.Arg(0)); err != nil {
			return nil, err
		}
		return gate.Load(fs.Arg(0), time.Now())
	case s.Config == "":
		return nil, usage("soak gate needs a gate file, or your settings, or a server", "soak gate --profile ./mine.yaml; soak gate release.yaml; or soak gate --config server.properties")
	}
	for _, path := range profiles.ConfigPaths(s.Config) {
		if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() && !info.IsDir() {
			return nil, usage("--config "+path+" is no regular file, and each run of the gate reads it again", "save the settings to a file first")
		}
	}
	s.Profile = cmp.Or(s.Profile, "kafka")
	setup, err := s.place(e, on)
	if err != nil {
		return nil, err
	}
	scenarios, err := setup.CalledFor()
	if err != nil {
		return nil, err
	}
	e.say("these settings call for: %s", strings.Join(scenarios, ", "))
	for _, left := range setup.LeftOut() {
		e.say("left out: %s", left)
	}
	text, _ := json.Marshal(struct { // strings cannot fail
		Drivers   []string          `json:"drivers"`
		Profile   string            `json:"profile"`
		Release   string            `json:"release,omitempty"`
		Image     string            `json:"image,omitempty"`
		Set       map[string]string `json:"set,omitempty"`
		Config    string            `json:"config"`
		Retry     int               `json:"retry_inconclusive"`
		Scenarios []string          `json:"scenarios"`
	}{[]string{setup.Driver}, s.Profile, s.Release, s.Image, s.Set, s.Config, 1, scenarios})
	plan, err := gate.Parse("settings", text, time.Now())
	if err == nil {
		plan.LeftOut = setup.LeftOut()
	}
	return plan, err
}

// place sets up the first scenario. The settings call for the rest.
func (s *settingsGate) place(e *env, on *onFlags) (*launch.Setup, error) {
	source := launch.Named(recordsAlone)
	if on.pods() {
		packed, err := pods.Pack(e.stop.ctx, s.Request, source, e.podOptions(on), e.sayOfSetup)
		if err != nil {
			return nil, err
		}
		if s.Release == "" { // an entry without one would be for this machine
			s.Image = packed.Setup.Within.Image
		}
		return packed.Setup, nil
	}
	setup, err := s.Load(source)
	if err != nil {
		return nil, err
	}
	setup.Getenv, setup.Logf = e.getenv, e.sayOfSetup
	return setup, setup.Place(e.stop.ctx)
}
