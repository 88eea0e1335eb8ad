package launch

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"strings"

	"soak/internal/input/localfile"
	"soak/internal/input/yamlfile"
	"soak/internal/kafka/kafkarelease"
	"soak/servers"
	"soak/servers/profiles"
)

// This file finds the jars for Kafka's child processes.

// Variables of the profile kafka.
const (
	setHome      = "home"
	setClasspath = "classpath"
	setJava      = "java"
)

// isKafka reports whether a profile is the built-in one of Kafka, or made from it.
func isKafka(p servers.Profile) bool {
	_, hasHome := p.Set[setHome]
	return hasHome && strings.EqualFold(p.Software, "Kafka")
}

// Example shows what the profile would start as child processes. For that it fetches the release,
// or unpacks the archive.
func (r Request) Example(ctx context.Context, nodes int, logf func(string, ...any)) (list []profiles.Node, unset []string, err error) {
	r, err = r.ReadProfile()
	if err = cmp.Or(err, r.Check()); err != nil {
		return nil, nil, err
	}
	if _, err := r.File.Accept(r.Set); err != nil { // so nothing is fetched in vain
		return nil, nil, err
	}
	s := &Setup{Request: r, Logf: logf}
	set, err := s.findJars(ctx, r.File.Profile, r.Release, r.Set)
	if err != nil {
		return nil, nil, err
	}
	return r.File.Example(set, nodes)
}

// withJars is findJars for nodes that will start, so Java must be able to run the release.
func (s *Setup) withJars(ctx context.Context, release string, given map[string]string) (map[string]string, error) {
	p, err := s.File.Accept(given)
	if err != nil {
		return nil, err
	}
	if isKafka(p) && release != "" {
		if err := tryJava(ctx, p, given, release); err != nil {
			return nil, err
		}
	}
	return s.findJars(ctx, p, release, given)
}

// findJars returns the user's values, with home as a folder that the profile can start. It fetches
// the release if there is one, and unpacks an archive.
func (s *Setup) findJars(ctx context.Context, p servers.Profile, release string, given map[string]string) (set map[string]string, err error) {
	if !isKafka(p) {
		return given, nil
	}
	set = map[string]string{}
	maps.Copy(set, given)
	switch home := set[setHome]; {
	case release != "":
		set[setHome], err = kafkarelease.Fetch(ctx, release, s.Logf)
	case localfile.IsRegular(home):
		set[setHome], err = kafkarelease.Unpack(ctx, home, s.Logf)
	case cmp.Or(set[setClasspath], p.Set[setClasspath]) == kafkarelease.Libs && kafkarelease.IsLibs(home) && !kafkarelease.IsLibs(filepath.Join(home, kafkarelease.Libs)):
		set[setClasspath], err = filepath.Abs(home)
	}
	return set, err
}

// explainHome says what home takes, if Kafka's profile was refused and home has no jars. It takes
// the flags that name a release and a value.
func explainHome(p servers.Profile, err error, releaseFlag, valuesFlag string) error {
	refusal, is := errors.AsType[*yamlfile.Error](err)
	if !is || !isKafka(p) || p.Set[setClasspath] != kafkarelease.Libs {
		return err
	}
	if _, missing := os.Stat(filepath.Join(p.Set[setHome], kafkarelease.Libs)); strings.Contains(refusal.Hint, valuesFlag) && (p.Set[setHome] == "" || missing != nil) {
		refusal.Hint = releaseFlag + " " + kafkarelease.Example + " fetches Kafka; " + valuesFlag + " home=PATH takes a release's .tgz, its unpacked folder, or its libs"
	}
	return err
}

// recorded is a user's value as a run's description has it. An archive is named itself, because
// its folder in the cache means nothing on another machine.
func recorded(p servers.Profile, name, given string) string {
	if name == setHome && isKafka(p) && localfile.IsRegular(given) {
		if path, err := filepath.Abs(given); err == nil {
			return path
		}
	}
	return cmp.Or(p.Set[name], given)
}
