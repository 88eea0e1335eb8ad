package gate

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"soak/internal/hinted"
	"soak/internal/kafkarelease"
	"soak/internal/yamlfile"
)

// Server is what the nodes run instead of the reference broker, as the flags of `soak run` say it.
// The zero value is the reference broker.
type Server struct {
	Profile string
	Release string // of Kafka
	Image   string
	Set     map[string]string
	Config  string // the user's own settings of it
}

func (s *Server) read(o *yamlfile.Object) {
	o.Text("profile", &s.Profile, "")
	o.Text("release", &s.Release, "")
	if err := kafkarelease.Check(s.Release); o.Has("release") && err != nil {
		o.Fail("release", hinted.Hint(err), "release: %v", err)
	}
	o.Text("image", &s.Image, "")
	o.Texts("set", &s.Set)
	o.Text("config", &s.Config, "")
}

// or takes what s does not say from what holds for all. Another profile has nothing in common with it.
func (s *Server) or(common Server) {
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

// Flags are those of `soak run`.
func (s *Server) Flags() []string {
	var words []string
	add := func(flag, value string) {
		if value != "" {
			words = append(words, flag, value)
		}
	}
	add("--profile", s.Profile)
	add("--release", s.Release)
	add("--image", s.Image)
	for _, name := range slices.Sorted(maps.Keys(s.Set)) {
		add("--set", name+"="+s.Set[name])
	}
	add("--config", s.Config)
	return words
}

// Words tell it from other servers in the same gate.
func (s *Server) Words() string {
	words := []string{s.Profile, s.Release, s.Image}
	for _, name := range slices.Sorted(maps.Keys(s.Set)) {
		words = append(words, name+"="+s.Set[name])
	}
	words = append(words, s.Config)
	return strings.Join(slices.DeleteFunc(words, func(w string) bool { return w == "" }), " ")
}
