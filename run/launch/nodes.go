package launch

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"soak/servers"
	"soak/servers/profiles"
)

// resolve applies the flags to the scenario, with no more nodes than the profile's server has.
func (s *Setup) resolve() (err error) {
	most := 0 // any number
	if s.File != nil {
		most = s.File.Nodes
	}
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

// lowerCopies lowers the counts of replicas in the profile's own settings to the number of nodes,
// or to what the scenario asks. Kafka could not create the topics of its coordinators otherwise.
func (s *Setup) lowerCopies(p *servers.Profile) {
	asked := s.Scenario.CoordinatorReplication
	lowerSettings(p, p.Settings.Copies, min(s.Scenario.Nodes, cmp.Or(asked, s.Scenario.Nodes)))
	if asked > 0 && len(s.Scenario.Topics) > 0 {
		// Workloads take the first topic's replicas. Before 3.7, Kafka refuses all writes to fewer
		// replicas than its minimum.
		lowerSettings(p, []string{p.Settings.MinISR}, int(s.Scenario.Topics[0].Replication))
	}
}

func lowerSettings(p *servers.Profile, keys []string, most int) {
	if p == nil || p.Files[p.Settings.File] == "" {
		return
	}
	lines := strings.Split(p.Files[p.Settings.File], "\n")
	for i, line := range lines {
		key, value, _ := strings.Cut(line, "=")
		if n, err := strconv.Atoi(strings.TrimSpace(value)); err == nil && n > most && slices.Contains(keys, strings.TrimSpace(key)) {
			lines[i] = key + "=" + strconv.Itoa(most)
		}
	}
	p.Files = maps.Clone(p.Files)
	p.Files[p.Settings.File] = strings.Join(lines, "\n")
	lowerSettings(p.Next, keys, most)
}
