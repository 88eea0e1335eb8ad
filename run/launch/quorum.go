package launch

import (
	"fmt"

	"soak/run"
	"soak/servers"
)

// useDynamicQuorum reports whether the nodes get a dynamic quorum, as the user's have, or else as
// the scenario asks. It refuses a release that has none: that does not start with the user's files.
func (s *Setup) useDynamicQuorum(p *servers.Profile) (bool, error) {
	if s.settings == nil {
		_, isOffered := p.Extras[servers.ExtraDynamicQuorum]
		return isOffered && s.Scenario.DynamicQuorum, nil
	}
	if !s.settings.DynamicQuorum(*p) {
		return false, nil
	}
	releases := []string{s.releaseOf(*p, s.Image)}
	if p.Next != nil {
		releases = append(releases, s.releaseOf(*p.Next, p.Next.Image))
	}
	for _, release := range releases {
		if run.RefuseOlder(*p, release, servers.ExtraDynamicQuorum) != nil {
			return false, problem(
				fmt.Sprintf("%s has a dynamic quorum, and %s %s does not start with it", s.Config, p.Software, release),
				fmt.Sprintf("take %s or newer, or give the files with controller.quorum.voters", p.Extras[servers.ExtraDynamicQuorum].Since))
		}
	}
	s.called.Shape = append(s.called.Shape, "the quorum of controllers is dynamic (kraft.version 1)")
	return true, nil
}
