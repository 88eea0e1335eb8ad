package userfile

import (
	"fmt"
	"os"
	"path/filepath"
)

// StateDir is $XDG_STATE_HOME/soak, or ~/.local/state/soak.
func StateDir() (string, error) {
	if d := os.Getenv("XDG_STATE_HOME"); filepath.IsAbs(d) {
		return filepath.Join(d, "soak"), nil
	}
	home, err := os.UserHomeDir()
	if err != nil {
		return "", fmt.Errorf("finding the state directory: %w", err)
	}
	return filepath.Join(home, ".local", "state", "soak"), nil
}
