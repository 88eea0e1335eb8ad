package cli

import (
	"errors"

	"github.com/spf13/pflag"

	"soak/internal/input/runspec"
	"soak/internal/kafka/kafkarelease"
)

// releaseFlag adds --release.
func releaseFlag(fs *pflag.FlagSet, release *string) {
	fs.StringVar(release, "release", "", "start this release of Apache Kafka, such as "+kafkarelease.Example+"; soak fetches its jars with Maven, or pulls its image. Implies --profile kafka")
	flag := fs.Lookup("release")
	flag.Value = releaseValue{flag.Value}
}

// releaseValue refuses an empty value, with which a script would test the reference broker.
type releaseValue struct{ pflag.Value }

func (v releaseValue) Set(text string) error {
	if text == "" {
		return errors.New("want a release of Kafka, such as " + kafkarelease.Example)
	}
	return v.Value.Set(text)
}

// impliedProfile is the profile that --profile and --release ask for.
func impliedProfile(profile, release string) string {
	if profile == "" && release != "" {
		return kafkarelease.Profile
	}
	return profile
}

// toFlag adds --to.
func toFlag(fs *pflag.FlagSet, to *map[string]string, help string) {
	otherReleaseFlag(fs, "to", to, help)
}

// otherReleaseFlag adds a flag that names the other release of an upgrade.
func otherReleaseFlag(fs *pflag.FlagSet, name string, values *map[string]string, help string) {
	fs.StringToStringVar(values, name, nil, help)
	flag := fs.Lookup(name)
	flag.Value = toValue{flag.Value}
}

// toValue reads 4.4.0 as release=4.4.0.
type toValue struct{ pflag.Value }

func (v toValue) Set(text string) error { return v.Value.Set(runspec.ToPair(text)) }
