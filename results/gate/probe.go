package gate

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"soak/internal/clientharm"
	"soak/internal/knownfile"
	"soak/internal/yamlfile"
)

// probeLimits narrow an entry of known_failures that is for `soak probe`.
type probeLimits struct {
	versions []int16         // nil: any
	harm     clientharm.Harm // the worst that is accepted; "": any
}

// ProbeResult is a wrong result of the probe.
type ProbeResult struct {
	Name     string
	Versions []int16
	Harm     clientharm.Harm
}

var probeHarms = []clientharm.Harm{clientharm.Data, clientharm.Crash, clientharm.Hang, clientharm.Failure, clientharm.Unknown, clientharm.None}

// readProbe reports whether the entry is for the probe.
func (k *Known) readProbe(o *yamlfile.Object) bool {
	var name, harm string
	limits := &probeLimits{}
	o.Text("probe", &name, "")
	o.Text("harm", &harm, "")
	limits.harm = clientharm.Harm(harm)
	yamlfile.Values(o, "versions", &limits.versions, parseVersion)
	if name == "" {
		if o.Has("harm") || o.Has("versions") {
			o.Fail("", "probe: fetch-beyond-end", "harm and versions need probe")
		}
		return false
	}
	for _, field := range []string{"failure", "signature", "scenario", "max_lost", "max_violations"} {
		if o.Has(field) {
			o.Fail(field, "copy the entry from soak probe --known", "%s does not go with probe", field)
		}
	}
	if harm != "" && !slices.Contains(probeHarms, limits.harm) {
		o.Fail("harm", fmt.Sprint("known: ", probeHarms), "unknown harm %q", harm)
	}
	k.Failure, k.probe = name, limits
	return true
}

func parseVersion(text string) (int16, error) {
	v, err := strconv.ParseUint(text, 10, 15)
	if err != nil {
		return 0, &yamlfile.Error{Msg: fmt.Sprintf("%q is no version of a request", text), Hint: "versions: [0, 1]"}
	}
	return int16(v), nil
}

// setProbeApart keeps the probe's entries from the gate's runs, which cannot meet them.
func (p *Plan) setProbeApart() {
	p.KnownOfProbe = slices.DeleteFunc(slices.Clone(p.Known), func(k Known) bool { return k.probe == nil })
	p.Known = slices.DeleteFunc(p.Known, func(k Known) bool { return k.probe != nil })
}

// Accepts reports whether the entry is for this result of the probe.
func (k *Known) Accepts(r ProbeResult) bool {
	if k.probe == nil || k.Failure != r.Name {
		return false
	}
	unlisted := func(v int16) bool { return k.probe.versions != nil && !slices.Contains(k.probe.versions, v) }
	worse := k.probe.harm != "" && r.Harm.Rank() < k.probe.harm.Rank()
	return !worse && !slices.ContainsFunc(r.Versions, unlisted)
}

// Entry is the line of a gate file that accepts the result, and no more.
func (r ProbeResult) Entry(now time.Time) string {
	versions := ""
	if len(r.Versions) > 0 {
		versions = ", versions: " + strings.ReplaceAll(fmt.Sprint(r.Versions), " ", ", ")
	}
	expires := now.AddDate(0, 0, knownfile.Days).Format(time.DateOnly)
	return fmt.Sprintf("  - {probe: %s%s, harm: %s, owner: YOU, expires: %s}\n", r.Name, versions, r.Harm, expires)
}
