package launch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"soak/chaos"
	"soak/drivers/docker"
	"soak/drivers/process"
	"soak/internal/kafka/kafkarelease"
	"soak/internal/text/hinted"
	"soak/results"
	"soak/servers"
)

// This file checks the releases of Kafka that a request names, and chooses where they run.

// toRelease is the name that --to has for a release.
const toRelease = "release"

// imageCheck is docker.HasImage, or a test's stand-in.
type imageCheck = func(ctx context.Context, image string) error

// implied gives a release its profile.
func (r Request) implied() Request {
	if r.Release != "" {
		r.Profile = cmp.Or(r.Profile, kafkarelease.Profile)
	}
	return r
}

// nextRelease is the release that --to names. A profile's own variable of that name comes first.
func (r Request) nextRelease(p servers.Profile) (version string, named bool) {
	if _, own := p.Set[toRelease]; own {
		return "", false
	}
	version, named = r.To[toRelease]
	return version, named
}

// checkRelease refuses a --release that cannot be started, or that other flags contradict.
func (r Request) checkRelease() error {
	if r.Release == "" {
		return nil
	}
	if r.Image != "" && r.Image != kafkarelease.Image(r.Release) { // a placed request has that one
		return twoKafkas("--release", "--image")
	}
	return checkVersion("--release", r.Release, "--set", r.Set)
}

// requireKafka refuses a release for the profile of another server.
func requireKafka(p servers.Profile, flag, valuesFlag string) error {
	if isKafka(p) {
		return nil
	}
	return problem(fmt.Sprintf("%s fetches Apache Kafka, and the profile %s starts another server", flag, p.Name),
		"name its build with "+valuesFlag+" or an image; a profile of Kafka has software: Kafka, and the variable home")
}

// checkVersion takes the flag that names the version, and the flag that gives the other values.
func checkVersion(flag, version, valuesFlag string, values map[string]string) error {
	for _, name := range []string{setHome, setClasspath, toImage} {
		if _, given := values[name]; given {
			return twoKafkas(flag, valuesFlag+" "+name)
		}
	}
	if err := kafkarelease.Check(version); err != nil {
		return &hinted.Problem{Msg: flag, Err: err, Hint: hinted.Hint(err)}
	}
	if kafkarelease.Before(version, 3, 3) {
		return problem(fmt.Sprintf("%s: soak starts Kafka 3.3 or newer, and %s is older", flag, version), "start that cluster yourself, and test it with --bootstrap or --attach")
	}
	return nil
}

func twoKafkas(a, b string) error {
	return problem(a+" and "+b+" exclude each other: both say which Kafka to start", "leave out one of them")
}

// placeRelease completes the choice of a driver for --release, and pulls the image if it is needed.
func (s *Setup) placeRelease(ctx context.Context, p servers.Profile, has imageCheck) error {
	pull := func(version string) error { return s.pull(ctx, version, has) }
	if s.Driver != "process" && noNodeProgram() != nil { // so no image is pulled in vain
		if s.Driver == "docker" {
			return &results.Problem{Msg: "no image for the nodes", Err: noNodeProgram(), Hint: "use --driver process"}
		}
		has = func(context.Context, string) error { return noNodeProgram() }
	}
	if s.Driver != "process" && s.Driver != "docker" {
		here := platform{has: has, pull: pull, processes: process.CapabilitiesOf(p)}
		here.containers = func(kinds []string) chaos.Capabilities { return triedForProfile(ctx, "docker", kinds, s.Logf) }
		if err := s.chooseForRelease(ctx, p, here); err != nil {
			return err
		}
	}
	if s.Driver == "docker" {
		return pull(s.Release)
	}
	return nil
}

// platform is what this machine offers to a release, or a test's stand-in.
type platform struct {
	has        imageCheck
	pull       func(version string) error
	processes  chaos.Capabilities
	containers func(kinds []string) chaos.Capabilities // it may start a container to find out
}

// chooseForRelease takes the driver that works, and that leaves out fewer of the scenario's faults.
// Among equals it prefers images that the engine has, then processes, and pulls last: the jars are
// a fraction of an image.
func (s *Setup) chooseForRelease(ctx context.Context, p servers.Profile, here platform) error {
	for _, name := range slices.Sorted(maps.Keys(s.To)) {
		if p.ImageSet[name] != "" {
			s.Driver, s.Why = "process", "--to "+name+" is on this machine"
			return nil
		}
	}
	image, versions := kafkarelease.Image(s.Release), []string{s.Release}
	noImage := here.has(ctx, image)
	if next, named := s.nextRelease(p); named {
		if versions = append(versions, next); noImage == nil {
			noImage = here.has(ctx, kafkarelease.Image(next))
		}
	}
	bearable := docker.Capabilities().OnServer(p)
	kinds := slices.DeleteFunc(s.Scenario.FaultKinds(), func(kind string) bool { return !bearable.Has(kind) })
	byProcesses := leftOut(kinds, here.processes)

	if noImage == nil {
		s.Driver, s.Why = "docker", "the daemon has "+image
		byContainers := leftOut(kinds, here.containers(kinds))
		if len(byContainers) > len(byProcesses) && s.tryProcesses(ctx, p, versions) == nil {
			s.Driver, s.Why = "process", "containers would leave out "+strings.Join(byContainers, ", ")
		}
		return nil
	}
	tooOld := slices.ContainsFunc(versions, beforeImages)
	canPull := errors.Is(noImage, docker.ErrNotThere) && !tooOld
	switch lack := s.tryProcesses(ctx, p, versions); {
	case lack == nil:
		s.Driver, s.Why = "process", noImage.Error()
		if canPull && len(byProcesses) > 0 && len(leftOut(kinds, here.containers(kinds))) < len(byProcesses) {
			s.preferContainers(here, versions, byProcesses)
		}
	case canPull:
		s.Driver, s.Why = "docker", image+"; "+lack.Error()
	case tooOld:
		return lack
	default:
		return &hinted.Problem{Msg: "nothing to start Kafka " + s.Release + " with", Err: errors.Join(lack, noImage), Hint: hinted.Hint(lack) + "; or start the Docker daemon"}
	}
	return ctx.Err()
}

// preferContainers pulls the images. Without a registry, processes still test the other faults.
func (s *Setup) preferContainers(here platform, versions, byProcesses []string) {
	for _, version := range versions {
		if err := here.pull(version); err != nil {
			s.Why = err.Error()
			return
		}
	}
	s.Driver, s.Why = "docker", kafkarelease.Image(s.Release)+"; child processes would leave out "+strings.Join(byProcesses, ", ")
}

func leftOut(kinds []string, can chaos.Capabilities) []string {
	return slices.DeleteFunc(slices.Clone(kinds), can.Has)
}

// tryProcesses says why child processes cannot run all these releases.
func (s *Setup) tryProcesses(ctx context.Context, p servers.Profile, versions []string) error {
	for _, version := range versions {
		if err := cmp.Or(tryJava(ctx, p, s.Set, version), kafkarelease.TryJars(version)); err != nil {
			return err
		}
	}
	return nil
}

func tryJava(ctx context.Context, p servers.Profile, set map[string]string, release string) error {
	java := cmp.Or(set[setJava], p.Set[setJava])
	if java == "" { // a copy of the profile names the program itself
		return nil
	}
	if _, err := kafkarelease.TryJava(ctx, java, release); err != nil {
		return cmp.Or(ctx.Err(), fmt.Errorf("child processes need Java, and %w", err))
	}
	return nil
}

// beforeImages reports whether a release is older than Apache's first image.
func beforeImages(version string) bool { return kafkarelease.Before(version, 3, 7) }

// pull gets a release's official image, unless the engine has it.
func (s *Setup) pull(ctx context.Context, version string, has imageCheck) error {
	const processes = "--driver process, which needs Java and Maven"
	image := kafkarelease.Image(version)
	asking, cancel := context.WithTimeout(ctx, engineTime)
	defer cancel()
	switch missing := has(asking, image); {
	case missing == nil:
		return nil
	case !errors.Is(missing, docker.ErrNotThere):
		return &hinted.Problem{Msg: "no containers for Kafka " + version, Err: missing, Hint: "start the Docker daemon; or use " + processes}
	case beforeImages(version):
		return problem("Kafka "+version+" has no official image: they begin with 3.7.0", "use "+processes)
	}
	err := docker.Pull(ctx, image, s.Logf)
	if err == nil || ctx.Err() != nil {
		return ctx.Err()
	}
	hint := "docker pull " + image + " also uses your login; or use " + processes
	if strings.Contains(err.Error(), "manifest unknown") || strings.Contains(err.Error(), "not found") {
		hint = kafkarelease.Listed
	}
	return &hinted.Problem{Msg: "pulling " + image, Err: err, Hint: hint}
}
