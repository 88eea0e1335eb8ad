package reproduce

import (
	"cmp"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"soak/broker/bugs"
	"soak/history"
	"soak/internal/input/localfile"
	"soak/internal/input/runfiles"
	"soak/internal/input/runspec"
	"soak/internal/input/secret"
	"soak/internal/kafka/kafkarelease"
	"soak/internal/text/shell"
	"soak/results/again"
	"soak/run"
	"soak/servers/profiles"
)

// chooseServer lays the user's changes over the run's server.
func (c *Case) chooseServer(ch Changes) (err error) {
	r := &c.spec
	*r = runspec.Spec{
		Profile: ch.Profile, Config: ch.Config, Image: ch.Image, Release: ch.Release, Driver: ch.Driver,
		Set: map[string]string{}, To: map[string]string{}, Bugs: ch.Bugs,
	}
	maps.Copy(r.Set, ch.Set)
	maps.Copy(r.To, ch.To)
	c.altered = ch.Profile != "" || ch.Config != "" || ch.Bugs != nil
	if ch.Config != "" {
		c.settings = contentOf(ch.Config)
	}
	switch was := c.run.Server; {
	case was != nil:
		return c.inherit(was, ch)
	case ch.Profile != "" || ch.Release != "": // instead of the reference broker
		r.Profile = cmp.Or(ch.Profile, kafkarelease.Profile)
		c.profile, err = profiles.Read(r.Profile)
	case ch.Image == "":
		if ch.Bugs == nil {
			r.Bugs = c.run.Bugs
		}
		if c.replay { // the reference broker of this build
			return nil
		}
		return c.inheritPlace("")
	}
	return err
}

// inheritPlace takes the run's driver and image. Without an image of its own, any driver will do
// for containers.
func (c *Case) inheritPlace(usual string) error {
	r, image := &c.spec, imageOf(c.run)
	anywhere := c.replay || r.Release != "" || r.Profile == "" && image == ""
	if r.Driver != "" && (r.Driver == "docker") != (c.driver() == "docker") && !anywhere {
		return problem("name the build too, by --release, --image or --set", "the run was on %s, and --driver %s would start another build", c.driver(), r.Driver)
	}
	hadOwnImage := r.Profile == profiles.BlackBox && c.run.Driver == "docker" && image == "" // Soak makes it again
	if c.driver() != "docker" || hadOwnImage {
		r.Driver = cmp.Or(r.Driver, c.run.Driver)
	} else if (r.Driver == "" || r.Driver == "docker") && r.Release == "" && image != "" {
		if r.Image = image; image != usual {
			c.foreign = append(c.foreign, "image: "+image)
		}
	}
	return nil
}

// driver is the one that starts the run's build of the server on this machine.
func (c *Case) driver() string {
	if again.InPod(c.run) {
		return "docker"
	}
	return c.run.Driver
}

// imageOf also knows older runs, which have it only in their command.
func imageOf(r *history.Run) string {
	asked, _ := runspec.Parse(r.Command) // a Go test's command names none
	return cmp.Or(r.Image, asked.Image)
}

func (c *Case) inherit(was *history.Server, ch Changes) error {
	r := &c.spec
	p, err := c.inheritProfile(was)
	c.profile = p
	if err != nil || ch.Complete {
		return err
	}
	// A flag that says where the server is makes all that the run said about that void.
	moved := ch.Release != "" || ch.Image != "" || p.Software != cmp.Or(was.Software, p.Software)
	for name, value := range ch.Set {
		moved = moved || ch.Driver != "" && localfile.Exists(value) || p.ImageSet[name] != "" && (p.Set[name] == "" || c.driver() == "docker" && localfile.Exists(value))
		c.altered = c.altered || !localfile.Exists(value) && value != was.Set[name] && was.Set[name] != secret.Mask
	}
	if !moved {
		r.Release = was.Release
		if err := c.inheritPlace(p.Image); err != nil {
			return err
		}
	}
	if r.Driver == run.Simulated && r.Profile != profiles.BlackBox {
		r.Driver = ch.Driver
	}
	set := maps.Clone(was.Set)
	maps.DeleteFunc(set, func(name, _ string) bool {
		_, known := p.Set[name]
		located := !c.replay && (p.ImageSet[name] != "" || name == "data") // a replay names no other build
		return !known || located && (moved || ch.Driver != "" && ch.Driver != c.driver()) || name == "bug" && ch.Bugs != nil
	})
	if err := c.inheritValues("--set", r.Set, set); err != nil {
		return err
	}
	if len(ch.To) == 0 {
		if err := c.inheritValues("--to", r.To, was.To); err != nil {
			return err
		}
	}
	return c.inheritSettings(was)
}

// hasOutsideProfile reports whether the tries need a file that the run only names.
func (c *Case) hasOutsideProfile() bool {
	was := c.run.Server
	if was == nil || c.changes.Profile != "" || localfile.Exists(c.file(again.Profile)) {
		return false
	}
	_, builtIn := profiles.Source(was.Profile)
	return !builtIn && localfile.IsRegular(was.Profile)
}

// showAll lists all that the run says of its commands: without the profile, any of it may count.
func (c *Case) showAll() {
	was := c.run.Server
	stored := runspec.Spec{Profile: was.Profile, Image: imageOf(c.run), Set: was.Set, To: was.To, App: appOf(c.run)}
	c.foreign = []string{"a profile on this machine: " + shell.Command(stored.Words()...)}
	for _, path := range slices.Sorted(maps.Keys(was.Relative)) {
		c.foreign = append(c.foreign, shell.Quote(was.Relative[path])+" for "+shell.Quote(path))
	}
	if text, err := runfiles.Read(c.file(again.Settings)); err == nil {
		c.foreign = append(c.foreign, "settings:\n"+string(text))
	}
	if text, err := runfiles.Read(c.file(again.Against)); err == nil {
		c.foreign = append(c.foreign, "profile of the second server:\n"+string(text))
	}
}

// inheritProfile prefers the run's copy of a file, which cannot have changed since. A replay of the
// user's own run takes the user's file as it is now.
func (c *Case) inheritProfile(was *history.Server) (*profiles.File, error) {
	r := &c.spec
	if _, builtIn := profiles.Source(was.Profile); builtIn || r.Profile != "" {
		r.Profile = cmp.Or(r.Profile, was.Profile)
		return profiles.Read(r.Profile)
	}
	ownFile := c.madeHere() && localfile.IsRegular(was.Profile)
	if r.Profile = c.file(again.Profile); !localfile.Exists(r.Profile) || c.replay && ownFile && !runfiles.Imported(c.folder.Path()) {
		r.Profile = was.Profile
	}
	if !localfile.IsRegular(r.Profile) {
		return nil, problem("--profile FILE", "the run does not hold its profile, and %s is not on this machine", was.Profile)
	}
	p, err := profiles.Read(r.Profile)
	if err != nil {
		return p, err
	}
	c.foreign = append(c.foreign, "profile:\n"+p.Source)
	hidden, hint := strings.Count(p.Source, secret.Placeholder), "--profile FILE"
	for _, name := range slices.Sorted(maps.Keys(p.Set)) {
		if n := strings.Count(p.Set[name], secret.Placeholder); r.Set[name] != "" || was.Set[name] != "" {
			hidden -= n
		} else if n > 0 {
			hint = "--set " + name + "=VALUE, or --profile FILE"
		}
	}
	if hidden == 0 {
		return p, nil
	}
	if ownFile {
		if own, err := profiles.Read(was.Profile); err == nil && isCopyOf(p.Source, own.Source) {
			r.Profile = was.Profile
			return own, nil
		}
	}
	return p, problem(hint, "the profile %s has secrets, which a run does not keep", was.Profile)
}

// isCopyOf reports whether a stored profile is a file's text without its secrets. An earlier
// release may have masked fewer of them.
func isCopyOf(stored, text string) bool {
	return secret.HideInYAML(stored) == secret.HideInYAML(text)
}

// inheritValues adds the run's values to those of a flag. A path below the run's working folder is
// looked for below this one first: that is the build under test.
func (c *Case) inheritValues(flag string, values, stored map[string]string) error {
	for _, name := range slices.Sorted(maps.Keys(stored)) {
		value := stored[name]
		_, given := values[name]
		switch here := c.run.Server.Relative[value]; {
		case given:
			continue
		case value == secret.Mask:
			return problem(flag+" "+name+"=VALUE", "the run had a secret as %s, and did not keep it", name)
		case here != "" && localfile.Exists(here):
			value = here
		case filepath.IsAbs(value) && c.driver() != "docker" && !localfile.Exists(strings.Split(value, ":")[0]):
			hint := flag + " " + name + "=PATH"
			if version := c.run.Server.Version; c.run.Server.Software == "Kafka" && kafkarelease.Check(version) == nil {
				hint = "--release " + version + ", or " + hint
			}
			return problem(hint, "the run had %s=%s, which is not on this machine", name, cmp.Or(here, value))
		}
		if values[name] = value; !c.harmless(name, value) {
			c.foreign = append(c.foreign, flag+" "+name+"="+value)
		}
	}
	return nil
}

// harmless values only choose among what Soak brings or fetches itself.
func (c *Case) harmless(name, value string) bool {
	if name == "bug" && c.spec.Profile == profiles.BlackBox {
		_, err := bugs.Parse(strings.Split(value, ","))
		return err == nil || value == "none"
	}
	return name == "release" && kafkarelease.Check(value) == nil
}

func (c *Case) inheritSettings(was *history.Server) error {
	r := &c.spec
	if r.Config != "" || was.Config == "" || c.profile.Settings.File == "" {
		return nil
	}
	r.Config, r.Shape.SessionTimeout = c.file(again.Settings), time.Duration(c.run.SessionTimeout)
	text, err := runfiles.Read(r.Config)
	if err != nil {
		return problem("--config FILE", "the run had the settings of %s, and does not hold them", was.Config)
	}
	if strings.ContainsAny(string(text), `$\`) { // a reference reads this machine's files or variables
		c.foreign = append(c.foreign, "settings:\n"+string(text))
	}
	return nil
}
