package jobs

import (
	"fmt"
	"os"
	"strings"
)

// OutOfMemory is what to tell the user of such a pod.
const OutOfMemory = "it ran out of memory, and --pod-memory gives more"

// memoryKills is how many processes of this container the kernel has killed for lack of memory.
func memoryKills() (n int) {
	for _, file := range []string{"/sys/fs/cgroup/memory.events", "/sys/fs/cgroup/memory/memory.oom_control"} {
		text, _ := os.ReadFile(file) // a node has one of the two
		if _, rest, found := strings.Cut(string(text), "\noom_kill "); found {
			_, _ = fmt.Sscan(rest, &n)
		}
	}
	return n
}

// Starved reports whether a process of the pod was killed for lack of memory. With cgroup v1 the
// others go on, and its death would look like a broker's crash.
func (p *Pod) Starved() bool { return p.Memory > 0 && memoryKills() > p.kills }
