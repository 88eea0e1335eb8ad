package sidecar

import (
	"fmt"
	"io"
	"strings"
)

// ClearCommand is the command line that removes the table of a sidecar which was killed. It does no
// harm where there is none.
func ClearCommand(table string) []string { return []string{"sidecar", clearWord, table} }

const clearWord = "clear"

func clearTable(name string, stderr io.Writer) int {
	if !strings.HasPrefix(name, "soak") {
		fmt.Fprintf(stderr, "error: sidecar: the table is named %q: want soak…\n", name)
		return 2
	}
	if err := rulesOf(name).remove(); err != nil {
		fmt.Fprintf(stderr, "error: sidecar: %v\n", err)
		return 1
	}
	return 0
}
