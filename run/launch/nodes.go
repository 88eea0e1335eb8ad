package launch

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"soak/chaos"
	"soak/chaos/profiles"
)

// resolve applies the flags to the scenario, with no more nodes than the profile's server has.
func (s *Setup) resolve() (err error) {
	most := s.mostNodes()
	switch {
	case most == 0:
	case s.Shape.Nodes > most:
		return problem(fmt.Sprintf("--nodes %d: the profile says nodes: %d", s.Shape.Nodes, most), "leave out --nodes")
	case s.Shape.Nodes == 0 && s.Scenario.Nodes > most:
		s.Shape.Nodes = most
	}
	if s.Scenario, err = s.Scenario.Resolve(s.Shape); err == nil && s.Scenario.Small() && s.Profile == "" {
		return problem(fmt.Sprintf("nodes: %d: the reference broker is tested with 3 to 9 nodes", s.Scenario.Nodes),
			"a server with a profile may have fewer, such as --profile "+profiles.BlackBox)
	}
	return err
}

// mostNodes is 0 for any number. Place reports a profile that cannot be read.
func (s *Setup) mostNodes() int {
	if s.Profile == "" {
		return 0
	}
	p, _ := profiles.Read(s.Profile, s.Set)
	return p.Nodes
}

// lowerCopies lowers the counts of replicas in the profile's own settings to the number of nodes.
// Kafka could not create the topics of its coordinators otherwise.
func lowerCopies(p *chaos.Profile, nodes int) {
	if p == nil || p.Files[p.Settings.File] == "" {
		return
	}
	lines := strings.Split(p.Files[p.Settings.File], "\n")
	for i, line := range lines {
		key, value, _ := strings.Cut(line, "=")
		if n, err := strconv.Atoi(strings.TrimSpace(value)); err == nil && n > nodes && slices.Contains(p.Settings.Copies, strings.TrimSpace(key)) {
			lines[i] = key + "=" + strconv.Itoa(nodes)
		}
	}
	p.Files = maps.Clone(p.Files)
	p.Files[p.Settings.File] = strings.Join(lines, "\n")
	lowerCopies(p.Next, nodes)
}
