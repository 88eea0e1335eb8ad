package disk

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
)

// noteLostLogs looks whether the partition logs of a node that has run before are gone, as after
// the change of a disk. Then its last boot counts as unclean: the node leaves its ISRs when it
// registers, and must copy the logs again before it can lead. That is durable before a new
// directory for logs hides the loss.
func (d *Dir) noteLostLogs() error {
	if _, err := d.fs.Stat(d.logsDir()); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	d.info.Unclean = d.info.Boot - 1
	if err := writeNode(d.fs, d.dir, d.info); err != nil {
		return fmt.Errorf("note in %s that the logs are gone: %w", filepath.Join(d.dir, nodeFile), err)
	}
	return nil
}
