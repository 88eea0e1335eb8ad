package runner

import (
	"fmt"

	"soak/chaos"
	"soak/internal/node/usage"
)

// leastRoom is how little may be free on the disk with the nodes' data (bytes). Below that, the run ends: a node that
// cannot write would be blamed for what the machine lacks. The disks that faults fill are inside the nodes.
const leastRoom = 32 << 20

// checkRoom ends the run if the disk with the nodes' data is nearly full.
func (s *shell) checkRoom() {
	on, ok := s.cluster.(chaos.OnDisk)
	if !ok || s.ending {
		return
	}
	dir := on.DataDir()
	free, err := usage.Room(dir)
	if err != nil || free >= leastRoom { // a folder that is not there yet is no full disk
		return
	}
	s.errs = append(s.errs, fmt.Errorf("the disk with the nodes' data, %s, is full: %d MB are free, and a run needs %d", dir, free>>20, leastRoom>>20))
	s.endNow("the disk was full", endGrace)
}
