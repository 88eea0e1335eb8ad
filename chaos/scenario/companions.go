package scenario

import (
	"fmt"
	"slices"
	"strings"
)

const (
	// targetCompanion is the role of targets that run beside a profile's nodes.
	targetCompanion = "companion"
	// eachCompanion is the name in the target "companions".
	eachCompanion = "*"
)

func companionTarget(name string) string { return targetCompanion + "(" + name + ")" }

// namedCompanion reads a target that is a companion.
func namedCompanion(text string) (name string, is bool) {
	if text == targetCompanion+"s" {
		return eachCompanion, true
	}
	name, is = strings.CutPrefix(plainTarget(text), targetCompanion+"(")
	name, closed := strings.CutSuffix(name, ")")
	return name, is && closed && plainName(name)
}

// Accompanied is the scenario for a server with these companions: a fault on "companions" becomes
// one on each. It returns an *Error if a fault needs a companion that is not among them.
func (s *Scenario) Accompanied(names []string) (*Scenario, error) {
	var faults []Fault
	for _, f := range s.Faults {
		switch name, is := namedCompanion(f.Target); {
		case is && len(names) == 0:
			return nil, &Error{
				Msg:  fmt.Sprintf("the scenario %s breaks companions, and this cluster has none", s.Name),
				Hint: "give a --profile with companions or a gateway: see docs/profiles.md",
			}
		case !is || slices.Contains(names, name):
			faults = append(faults, f)
		case name == eachCompanion:
			for _, name := range names {
				f.Target = companionTarget(name)
				faults = append(faults, f)
			}
		default:
			return nil, &Error{Msg: fmt.Sprintf("the profile has no companion %q", name), Hint: "it has " + strings.Join(names, ", ")}
		}
	}
	return s.WithFaults(faults), nil
}
