package cli

import (
	"fmt"

	machine "soak/internal/node/usage"
)

// openFiles is the limit of open files of this process, which its nodes inherit; 0 if it cannot be known.
func openFiles() uint64 { return uint64(machine.FileLimit()) }

// filesOfNode is what a node opens beside a file for each partition: connections, its own logs, and what grows in a run.
const filesOfNode = 200

// checkFiles refuses a run whose nodes would need more open files than the machine allows. They would fail in many
// ways, and the cluster would be blamed.
func checkFiles(partitions int, limit uint64) error {
	need := uint64(partitions + filesOfNode)
	if limit == 0 || need <= limit {
		return nil
	}
	return usage(fmt.Sprintf("the nodes need about %d open files each, for %d partitions, and this machine allows %d", need, partitions, limit),
		fmt.Sprintf("allow more with ulimit -n %d, or ask for fewer partitions", 2*need))
}
