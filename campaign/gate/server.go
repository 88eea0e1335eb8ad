package gate

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"soak/internal/input/runspec"
	"soak/internal/input/yamlfile"
	"soak/internal/kafka/kafkarelease"
	"soak/internal/text/hinted"
)

// readServer reads what the nodes run instead of the reference broker.
func readServer(o *yamlfile.Object, s *runspec.Spec) {
	o.Text("profile", &s.Profile, "")
	o.Text("release", &s.Release, "")
	if err := kafkarelease.Check(s.Release); o.Has("release") && err != nil {
		o.Fail("release", hinted.Hint(err), "release: %v", err)
	}
	o.Text("image", &s.Image, "")
	o.Texts("set", &s.Set)
	if o.Single("config") {
		o.Text("config", &s.Config, "")
		return
	}
	var files []string
	o.Lines("config", &files)
	s.Config = strings.Join(files, ",")
}

// readUpgrade takes `to: 4.4.0`, or variables as `set` has them.
func readUpgrade(o *yamlfile.Object, s *runspec.Spec) {
	if o.Single("to") {
		var text string
		o.Text("to", &text, "")
		name, value, isPair := strings.Cut(runspec.ToPair(text), "=")
		if s.To = map[string]string{name: value}; !isPair {
			o.Fail("to", "to: "+kafkarelease.Example+", to: {home: DIR} or to: {image: IMAGE}", "to: %q is no release", text)
		}
	} else if o.IsList("to") {
		o.Fail("to", "write one entry for each release; soak upgrade --plan compares several", "to: an entry upgrades to one release")
		o.Names([]string{"to"})
	} else {
		o.Texts("to", &s.To)
	}
	o.Flag("back", &s.Back)
	o.Flag("finalize", &s.Finalize)
	if s.Back && len(s.To) == 0 {
		o.Fail("back", "name the release to come back from: to: "+kafkarelease.Example, "back belongs to the field to")
	}
}

// inheritServer takes what s does not say of its server from what holds for all entries. Another
// profile has nothing in common with that.
func inheritServer(s *runspec.Spec, common runspec.Spec) {
	if common.Profile == "" && cmp.Or(s.Release, common.Release) != "" {
		common.Profile = kafkarelease.Profile
	}
	if s.Profile != "" && s.Profile != common.Profile {
		return
	}
	s.Profile = common.Profile
	// A release, an image and a home each say which Kafka to start, so the entry's choice counts.
	common.Set = maps.Clone(common.Set)
	if s.Release != "" {
		common.Image = ""
		delete(common.Set, "home")
		delete(common.Set, "classpath")
	} else if s.Image == "" && s.Set["home"] == "" {
		s.Release = common.Release
	}
	if s.Image == "" {
		s.Image = common.Image
	}
	if s.Config == "" {
		s.Config = common.Config
	}
	set := common.Set
	if set == nil {
		set = map[string]string{}
	}
	maps.Copy(set, s.Set)
	s.Set = set
}

// serverWords tell a server from others in the same gate. They have no secrets.
func serverWords(s runspec.Spec) string {
	s = s.Hidden()
	words := slices.Concat([]string{s.Profile, s.Release, s.Image}, pairs(s.Set), []string{s.Config})
	if len(s.To) > 0 {
		words = append(words, "to", strings.TrimPrefix(strings.Join(pairs(s.To), " "), "release="))
	}
	if s.Back {
		words = append(words, "and back")
	}
	if s.Finalize {
		words = append(words, "finalized")
	}
	return strings.Join(slices.DeleteFunc(words, func(w string) bool { return w == "" }), " ")
}

func pairs(values map[string]string) (words []string) {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		words = append(words, name+"="+values[name])
	}
	return words
}
