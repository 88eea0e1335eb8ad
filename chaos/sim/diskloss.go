package sim

import (
	"fmt"

	"soak/servers"
)

// loseDisks kills nodes and takes all that raft does not need. A node that is down loses it too.
func (s *sim) loseDisks(f *fault) {
	for _, n := range s.targets(f) {
		switch {
		case n.alive():
			s.kill(n)
		case n.stopping:
			s.endStop(n, "killed", -1)
		}
		f.hold(n)
		if files, bytes := n.fs.Erase("/data", servers.Config{}.Kept(n.id)); bytes > 0 {
			s.prove(f, fmt.Sprintf("n%d: lost its disk: %d bytes in %d files are gone", n.id, bytes, files), bytes)
		}
	}
}
