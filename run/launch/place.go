package launch

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"soak/broker/bugs"
	"soak/drivers/docker"
	"soak/drivers/nodeprogram"
	"soak/internal/input/localfile"
	"soak/internal/input/yamlfile"
	"soak/internal/kafka/kafkarelease"
	"soak/results"
	"soak/run"
	"soak/servers"
	"soak/servers/profiles"
)

// placeProfile chooses the driver, and fills the profile for it. What the user says decides: an
// image, a driver, or a value that names something on this machine. Else it is containers if the
// engine has the image, and processes if this machine has what the server needs.
func (s *Setup) placeProfile(ctx context.Context, has func(ctx context.Context, image string) error) (servers.Profile, error) {
	if s.Within.Image != "" {
		return s.placeWithin()
	}
	if s.Profile == profiles.BlackBox && s.Image == "" {
		return s.placeBlackBox(ctx)
	}
	p, err := s.File.Accept(s.Set)
	if err != nil {
		return p, err
	}
	if next, named := s.nextRelease(p); named {
		if err := cmp.Or(requireKafka(p, "--to release", "--to"), checkVersion("--to release", next, "--to", s.To)); err != nil {
			return p, err
		}
	}
	image := cmp.Or(s.Image, p.Image)
	if s.Release != "" {
		image = kafkarelease.Image(s.Release)
	}
	here := slices.DeleteFunc(slices.Sorted(maps.Keys(s.Set)), func(name string) bool { return p.ImageSet[name] == "" })
	switch {
	case s.Driver == "process":
		s.Driver, s.Why = "process", "as asked"
	case s.Driver == "docker" || s.Image != "":
		s.Driver, s.Why = "docker", image+", as asked"
	case len(here) > 0:
		s.Driver, s.Why = "process", "--set "+here[0]+" is on this machine"
	case s.To[toImage] != "":
		s.Driver, s.Why = "docker", image+", as --to names an image"
	}
	if s.Release != "" {
		if err := s.placeRelease(ctx, p, has); err != nil {
			return p, err
		}
	}
	if s.Driver == "process" {
		return s.forProcesses(ctx)
	}
	if s.Driver == "docker" && isKafka(p) && localfile.IsRegular(s.Set[setHome]) {
		return p, problem("--set home="+s.Set[setHome]+" is a file on this machine, and the nodes are containers", "--driver process unpacks it; for containers, use --release or --image instead")
	}
	return s.placeImage(ctx, p, image, has)
}

// forProcesses fills the profile with the values that child processes need.
func (s *Setup) forProcesses(ctx context.Context) (servers.Profile, error) {
	set, err := s.withJars(ctx, s.Release, s.Set)
	if err != nil {
		return servers.Profile{}, err
	}
	p, err := s.File.ForProcesses(set, "--set")
	return p, explainHome(p, err, "--release", "--set")
}

// placeImage takes containers if the engine has all images. If the driver is still open, it falls
// back on processes.
func (s *Setup) placeImage(ctx context.Context, p servers.Profile, image string, has imageCheck) (servers.Profile, error) {
	if s.Driver == "docker" {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, engineTime) // nothing else will do, so a slow engine is waited for
		defer cancel()
	}
	missing := errNoImage
	if image != "" {
		missing = has(ctx, image)
	}
	lacking := image
	for _, c := range p.Companions {
		if missing == nil && c.Image != "" {
			lacking, missing = c.Image, has(ctx, c.Image)
		}
	}
	if missing == nil {
		s.Image = image
		s.Driver, s.Why = "docker", cmp.Or(s.Why, "the daemon has "+image)
		return s.File.ForImage(s.Set, "--set")
	}
	if s.Driver == "docker" {
		return p, &results.Problem{Msg: "no image for the nodes", Err: missing, Hint: imageHint(missing, lacking)}
	}
	p, err := s.forProcesses(ctx)
	if err != nil {
		hint := imageHint(missing, lacking)
		if wrong := (*yamlfile.Error)(nil); errors.As(err, &wrong) {
			hint += "; or " + wrong.Hint
		}
		return p, &results.Problem{Msg: "nothing to start the nodes from", Err: errors.Join(missing, err), Hint: hint}
	}
	s.Driver, s.Why = "process", missing.Error()
	return p, nil
}

// placeBlackBox moves the bugs into a variable of the profile, so that the run does not know them.
func (s *Setup) placeBlackBox(ctx context.Context) (servers.Profile, error) {
	set := map[string]string{}
	maps.Copy(set, s.Set)
	if len(s.Bugs) > 0 {
		set["bug"] = strings.Join(s.Bugs, ",")
	}
	if names := set["bug"]; names != "" && names != "none" {
		if _, err := bugs.Parse(strings.Split(names, ",")); err != nil {
			return servers.Profile{}, problem(err.Error(), "soak bugs lists them")
		}
	}
	s.Set, s.Bugs, s.Why = set, nil, "as asked"
	if s.Driver == "docker" {
		return s.placeInOwnImage(ctx)
	}
	if s.Driver != run.Simulated && s.Driver != "process" {
		s.Driver, s.Why = "process", errNoImage.Error()
	}
	p, err := s.File.ForProcesses(s.Set, "--set")
	if err == nil && set["bug"] != "" {
		p.Set["bug"] = set["bug"] // no path, even if a folder has that name
	}
	if err == nil && set["soak"] == "" && s.Program != "" {
		p.Set["soak"] = s.Program
	}
	return p, err
}

// placeInOwnImage leaves Image empty, so the driver makes the image of this build of Soak.
func (s *Setup) placeInOwnImage(ctx context.Context) (servers.Profile, error) {
	if s.Set["soak"] != "" || len(s.To) > 0 {
		return servers.Profile{}, problem("the image that soak makes has only this build of the reference broker", "name another with --image, or use --driver process")
	}
	p, err := s.File.ForImage(s.Set, "--set")
	if err != nil {
		return p, err
	}
	p.Set["soak"] = nodeprogram.Path
	_, _, err = ChooseDriver(ctx, s.Driver, "", s.Getenv, docker.Available)
	return p, err
}

var errNoImage = errors.New("the profile names no image")

// imageHint says how an image can be had that is missing.
func imageHint(missing error, image string) string {
	switch {
	case missing == errNoImage:
		return "name one with --image"
	case errors.Is(missing, docker.ErrNotThere):
		return "docker pull " + image
	}
	return "start the Docker daemon"
}
