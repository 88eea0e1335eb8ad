package profiles

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"soak/internal/input/yamlfile"
	"soak/servers"
	"soak/workloads/connect/properties"
)

// Tune lays a scenario's settings over those of the profile. Call it before [Laid.On], so that the
// user's count more. Each error is a *yamlfile.Error, and quotes no value.
func Tune(p *servers.Profile, settings map[string]string) error {
	spec := Laid{spec: p.Settings}
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		if why := spec.refuses(key, settings[key]); why != "" && !p.Settings.Draws(key) {
			return &yamlfile.Error{Msg: fmt.Sprintf("a scenario cannot set %s: the run has its own or none (%s)", key, why), Hint: "leave it out of the scenario's settings"}
		}
		// The run plans and judges by these, and has them from the scenario's own fields.
		if slices.Contains(judged(p.Settings), key) {
			return &yamlfile.Error{
				Msg:  fmt.Sprintf("a scenario cannot set %s among its settings", key),
				Hint: "use session_timeout, or a topic's min_insync_replicas, replication and configs",
			}
		}
	}
	return overlay(p, settings)
}

// Replaces reports whether the user's settings take the place of one of a scenario or profile.
func (l *Laid) Replaces(key string) bool {
	for own := range l.values {
		if own == key || l.spec.Links(own, key) {
			return true
		}
	}
	return l.plan.ByRole(key)
}

// overlay adds settings to the end of the profile's file, where they count most. It removes the
// lines that are linked to one of them.
func overlay(p *servers.Profile, settings map[string]string) error {
	text, known := p.Files[p.Settings.File]
	if !known {
		return &yamlfile.Error{Msg: fmt.Sprintf("the profile %s has no file %s for settings", p.Name, p.Settings.File)}
	}
	keys := slices.Sorted(maps.Keys(settings))
	lines := slices.DeleteFunc(strings.Split(strings.TrimSuffix(text, "\n"), "\n"), func(line string) bool {
		old, _, _ := strings.Cut(line, "=")
		return slices.ContainsFunc(keys, func(key string) bool { return p.Settings.Links(strings.TrimSpace(old), key) })
	})
	for _, key := range keys {
		name, value, _ := strings.Cut(strings.TrimSuffix(properties.Line(key, settings[key]), "\n"), "=")
		if strings.Contains(name, "{") {
			name = literal(name)
		}
		lines = append(lines, name+"="+literal(value))
	}
	p.Files = maps.Clone(p.Files)
	p.Files[p.Settings.File] = strings.Join(lines, "\n") + "\n"
	return nil
}

// literal keeps a user's text from being read as a template.
func literal(text string) string { return "{{" + strconv.Quote(text) + "}}" }
