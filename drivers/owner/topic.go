package owner

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// A run on somebody else's cluster makes a topic there. If the run is killed, its lock may be cleaned up long before
// somebody cleans that cluster. So a note stays until the topic is gone.

// NoteTopic notes that a run is about to make a topic in somebody else's cluster.
func NoteTopic(id string) error {
	path, err := notePath(id)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return fmt.Errorf("making the folder of notes: %w", err)
	}
	host, err := os.Hostname()
	if err != nil {
		return fmt.Errorf("finding this machine's name: %w", err)
	}
	if err := os.WriteFile(path, []byte(host), 0o600); err != nil {
		return fmt.Errorf("noting the topic of run %s: %w", id, err)
	}
	return nil
}

// LeftTopic reports whether a run of this machine has made a topic, did not remove it, and is no longer alive. The
// state directory may lie on a disk that machines share, so notes of others prove nothing.
func LeftTopic(id string) bool {
	path, err := notePath(id)
	if err != nil {
		return false
	}
	by, err := os.ReadFile(path)
	if err != nil {
		return false
	}
	host, err := os.Hostname()
	return err == nil && string(by) == host && !Alive(id)
}

// ForgetTopic removes the note of a topic that is gone.
func ForgetTopic(id string) error {
	path, err := notePath(id)
	if err != nil {
		return err
	}
	for _, note := range []string{path + prefixSuffix, path} {
		if err := os.Remove(note); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("forgetting the topic of run %s: %w", id, err)
		}
	}
	return nil
}

func notePath(id string) (string, error) { return statePath("topics", id, "") }
