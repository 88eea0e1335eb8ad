package cluster

import (
	"fmt"
	"os"
)

// Each holds the cluster's folder, in the process that has this role.
const (
	keeperVariable = "SOAK_KUBERNETES_KEEPER"
	nodeVariable   = "SOAK_KUBERNETES_NODE"
)

// served keeps Start from starting a copy of a program that would start another copy.
var served bool

// Serve must come first in main or TestMain of a program that calls Start. In the copies of the
// program that are a cluster's keeper or node, it never returns.
func Serve() {
	served = true
	var err error
	switch node, keeper := os.Getenv(nodeVariable), os.Getenv(keeperVariable); {
	case node != "":
		err = runNode(folder(node))
	case keeper != "":
		err = keep(folder(keeper))
	default:
		return
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
}
