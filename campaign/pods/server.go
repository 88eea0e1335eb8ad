package pods

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"soak/campaign/internal/jobs"
	"soak/chaos/scenario"
	"soak/internal/input/runspec"
	"soak/internal/input/secret"
	"soak/internal/kafka/kafkarelease"
	"soak/internal/node/machine"
	"soak/run/launch"
	"soak/servers"
	"soak/servers/profiles"
)

// Files in a pod's working directory.
const (
	profileFile  = "./profile.yaml"
	settingsFile = "./server.properties"
	scenarioFile = "./scenario.yaml"
)

// Server is a profile's server as pods get it. It has no secret, and no path of this machine.
type Server struct {
	spec serverSpec
	host jobs.Host
}

type serverSpec struct {
	Run   runspec.Spec      // without a scenario and a seed
	Files map[string]string // that Run names
}

// Pack checks a request for pods, as far as that can be done without its image.
func Pack(ctx context.Context, r launch.Request, source launch.Source, on Options, logf func(string, ...any)) (*Packed, error) {
	r.Profile = cmp.Or(r.Profile, kafkarelease.Profile)
	r, err := r.ReadProfile()
	if err != nil {
		return nil, err
	}
	p := r.File.Profile
	image, err := imageFor(r, p)
	if err != nil {
		return nil, err
	}
	if r.Driver != simulated {
		r.Driver = "" // here, processes do go with an image
	}
	if err := r.Check(); err != nil {
		return nil, err
	}
	r.Within.Image, r.Image, r.Driver = image, "", cmp.Or(r.Driver, "process")
	s := &Server{spec: serverSpec{Run: r.Spec, Files: map[string]string{}}}
	r.Set = withStandIns(r.Set, p, on)
	setup, err := r.Load(source)
	if err != nil {
		return nil, err
	}
	packed := &Packed{Server: s, Setup: setup, Loaded: setup.Scenario}
	setup.Logf = logf
	settings, err := setup.PlaceRemote(ctx)
	if err != nil {
		return nil, err
	}
	if p.Source != "" {
		s.spec.Run.Profile, s.spec.Files[profileFile] = profileFile, p.Source
	}
	if s.spec.Run.Within = setup.Within; r.Config != "" {
		s.spec.Run.Config, s.spec.Files[settingsFile] = settingsFile, string(settings)
	}
	plan := setup.Scenario
	s.host = jobs.Host{Image: cmp.Or(image, on.Image), Nodes: plan.Nodes + plan.Controllers, Length: plan.ExpectedInAll()}
	return packed, s.refuseSecrets(setup.Options(0).Server, string(packed.Loaded.YAML()))
}

// Packed is a request that pods can run.
type Packed struct {
	*Server
	Setup  *launch.Setup      // placed as in a pod
	Loaded *scenario.Scenario // before it was adapted, which each run does again
}

// imageFor is "" for the black-box broker, which is part of Soak.
func imageFor(r launch.Request, p servers.Profile) (string, error) {
	const locally = "run it on this machine"
	image := cmp.Or(r.Image, p.Image)
	switch {
	case r.Driver == "docker":
		return "", jobs.Refuse("a pod has no Docker engine", "leave out --driver: the nodes are processes inside the server's image")
	case len(r.To) > 0:
		return "", jobs.Refuse("a pod has the image of one release, and an upgrade needs two", locally)
	case r.Release != "" && kafkarelease.Check(r.Release) == nil && kafkarelease.Before(r.Release, 3, 7):
		return "", jobs.Refuse("Apache has no image of Kafka "+r.Release, "name yours with --image, instead of --release")
	case r.Release != "":
		image = kafkarelease.Image(r.Release)
	case image == "" && r.Profile != profiles.BlackBox:
		return "", jobs.Refuse("the profile "+p.Name+" names no image for the pods", "name one with --image")
	}
	if image != "" && !jobs.IsImage(image) {
		return "", jobs.Refuse(fmt.Sprintf("%q is no name of an image", image), "write it as in registry.example.com/server:1")
	}
	for _, c := range p.Companions {
		if c.Image != "" && c.Image != image {
			return "", jobs.Refuse("the companion "+c.Name+" has an image of its own, and a pod runs one", locally)
		}
	}
	// Only with --image can a path be meant as one in the image.
	for _, name := range slices.Sorted(maps.Keys(r.Set)) {
		if _, err := os.Stat(r.Set[name]); r.Image == "" && (err == nil || p.ImageSet[name] != "" && r.Release == "") {
			return "", jobs.Refuse("--set "+name+" names something on this machine", "name an image that has it, with --image")
		}
	}
	return image, nil
}

// withStandIns has a value for each variable that only a Secret can fill.
func withStandIns(set map[string]string, p servers.Profile, on Options) map[string]string {
	all := map[string]string{}
	for name, value := range p.Set {
		if value == "" && p.ImageSet[name] == "" && len(on.Secrets) > 0 {
			all[name] = "from-a-secret"
		}
	}
	maps.Copy(all, set)
	return all
}

// refuseSecrets keeps them out of the Job, which all users of a namespace can read.
func (s *Server) refuseSecrets(p *servers.Profile, plan string) error {
	const hint = "put the value into a Secret, under the name of a variable, and name that Secret with --pod-secret"
	run := s.spec.Run
	hidden, used := run.Hidden().Set, secret.Find(profiles.Inputs(p, nil))
	for _, name := range slices.Sorted(maps.Keys(run.Set)) {
		if value := run.Set[name]; hidden[name] != value || used.HideKnown(value) != value {
			return jobs.Refuse("--set "+name+" is a secret, and a Job's text is open to read", hint)
		}
	}
	for what, text := range map[string]string{"profile": s.spec.Files[profileFile], "scenario": plan} {
		if secret.HideInYAML(text) != text {
			return jobs.Refuse("the "+what+" holds a secret, and a Job's text is open to read", hint)
		}
	}
	if strings.Contains(s.spec.Files[settingsFile], secret.Placeholder) {
		return jobs.Refuse("the settings hold a secret, and a Job's text is open to read", "write ${env:NAME} for it, set NAME to any value here, and give a Secret with the key NAME to --pod-secret")
	}
	return nil
}

// unpack writes the files into a pod's working directory, and prepares its variables.
func (s *serverSpec) unpack(p *jobs.Pod) (run runspec.Spec, err error) {
	for _, name := range []string{profileFile, settingsFile, scenarioFile} {
		if text, has := s.Files[name]; has {
			if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
				return run, err
			}
		}
	}
	profile, err := profiles.Read(s.Run.Profile)
	if err != nil {
		return run, err
	}
	run = s.Run
	run.Set = map[string]string{}
	maps.Copy(run.Set, s.Run.Set)
	// Without a limit, each runtime would size its threads for the whole node.
	cores := max(2, p.Workers)
	variables := map[string]string{
		machine.OwnContainer: "1",
		"GOMAXPROCS":         cmp.Or(os.Getenv("GOMAXPROCS"), fmt.Sprint(cores)),
		"JAVA_TOOL_OPTIONS":  strings.TrimSpace(fmt.Sprint("-XX:ActiveProcessorCount=", cores, " ", os.Getenv("JAVA_TOOL_OPTIONS"))),
	}
	for _, pair := range os.Environ() {
		if rest, is := strings.CutPrefix(pair, jobs.SecretPrefix); is {
			name, value, _ := strings.Cut(rest, "=")
			if _, variable := profile.Set[name]; variable {
				run.Set[name], run.Within.Secrets = value, append(run.Within.Secrets, name)
			} else {
				variables[name] = value
			}
		}
	}
	for name, value := range variables {
		if err := os.Setenv(name, value); err != nil {
			return run, err
		}
	}
	return run, nil
}
