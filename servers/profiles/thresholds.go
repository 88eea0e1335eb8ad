package profiles

import (
	"slices"

	"soak/internal/input/yamlfile"
	"soak/servers"
)

// thresholds reads the settings that a seed may draw, and those of a search.
func thresholds(o *yamlfile.Object, s *servers.Settings) {
	choices(o, "threshold", s, &s.Thresholds)
	choices(o, "extreme", s, &s.Extremes)
	choices(o, "limit", s, &s.Limits)
	o.Texts("searched", &s.Searched)
}

// choices reads one list of them. A setting may be in several lists.
func choices(o *yamlfile.Object, noun string, s *servers.Settings, list *[]servers.Choice) {
	yamlfile.List(o, noun+"s", noun, list, func(o *yamlfile.Object, c *servers.Choice) {
		o.Text("key", &c.Key, "")
		yamlfile.Values(o, "values", &c.Values, word)
		switch {
		case c.Key == "" || len(c.Values) == 0:
			o.Fail("", `{key: log.roll.ms, values: [2000, 10000, ""]}`, "key and values are needed")
		case slices.ContainsFunc(*list, func(earlier servers.Choice) bool { return earlier.Key == c.Key }):
			o.Fail("key", "", "key: there are two %ss %q", noun, c.Key)
		case slices.Contains(append(judged(*s), s.ReplicaLag), c.Key):
			o.Fail("key", "set it in the profile's file", "key: %s cannot be drawn: runs are planned and judged by it", c.Key)
		}
	})
}

// WithThresholds is the profile with these values in its file of settings, also after an upgrade.
// They must be among the profile's thresholds.
func WithThresholds(p servers.Profile, values map[string]string) servers.Profile {
	if len(values) == 0 {
		return p
	}
	if err := overlay(&p, values); err != nil {
		panic("profiles: thresholds without a file: " + err.Error()) // read refuses that
	}
	if p.Next != nil {
		p.Next = new(WithThresholds(*p.Next, values))
	}
	return p
}
