package groups

import "soak/internal/workload"

// Names implements workload.Naming.
func (s *Settings) Names(prefix string) (n workload.Names) {
	for _, f := range s.chosen() {
		n.Groups = append(n.Groups, prefix+string(f))
	}
	return n
}
