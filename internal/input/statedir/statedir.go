// Package statedir finds the folder in which Soak keeps a user's state between runs. It is apart
// from drivers/owner so that the layers below that can use it. It creates nothing.
package statedir

import (
	"fmt"
	"os"
	"path/filepath"
)

// Path is $XDG_STATE_HOME/soak, or ~/.local/state/soak.
func Path() (string, error) {
	if d := os.Getenv("XDG_STATE_HOME"); filepath.IsAbs(d) {
		return filepath.Join(d, "soak"), nil
	}
	home, err := os.UserHomeDir()
	if err != nil {
		return "", fmt.Errorf("finding the state directory: %w", err)
	}
	return filepath.Join(home, ".local", "state", "soak"), nil
}
