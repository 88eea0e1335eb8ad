package process

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
)

// Nodes write their output into files, never into pipes: a node must not hang or die of a runner that does not read. With short logs these files lie in
// the work folder, what has been read of them is given back to the file system, and the run folder has what is no event.
// The same goes for nodes with secrets, of whose logs the run folder has a copy without them.

// copiesLogs reports whether the nodes write elsewhere than into the run folder.
func (c *cluster) copiesLogs() bool { return c.cfg.ShortLogs || c.cfg.Hide != nil }

// rawLogs is the folder of the files that nodes write into.
func (c *cluster) rawLogs(kept string) string {
	if c.copiesLogs() {
		return filepath.Join(c.work, "logs")
	}
	return kept
}

// followLog begins to read a node's log, which is not there yet.
func (c *cluster) followLog(n *node) error {
	var to io.Writer = n.collector
	if c.copiesLogs() {
		if dir := filepath.Dir(n.log); !slices.Contains(c.folders, dir) {
			if err := c.makeFolder(dir); err != nil {
				return err
			}
		}
		file, err := os.Create(filepath.Join(c.cfg.Dir, "logs", filepath.Base(n.log)))
		if err != nil {
			return fmt.Errorf("making the log of %s: %w", n.name(), err)
		}
		if c.cfg.ShortLogs {
			n.rest = file
			n.collector.KeepRest(file)
		} else {
			n.rest = &hiddenLog{file: file, hidden: c.cfg.Hidden}
			to = io.MultiWriter(n.rest, n.collector)
		}
	}
	n.follower = follow(n.log, to, c.copiesLogs())
	return nil
}

// longestLine bounds what a hiddenLog holds back of a line without an end.
const longestLine = 1 << 20

// hiddenLog copies a log line by line, as a read may end within a secret. Only Close tells of an
// error, so that a full disk does not keep the log from being read.
type hiddenLog struct {
	file    io.WriteCloser
	hidden  func(line []byte) []byte
	partial []byte
	err     error
}

func (l *hiddenLog) Write(p []byte) (int, error) {
	for part := range bytes.Lines(p) {
		l.partial = append(l.partial, part...)
		if bytes.HasSuffix(part, []byte("\n")) || len(l.partial) > longestLine {
			l.flush()
		}
	}
	return len(p), nil
}

func (l *hiddenLog) flush() {
	if l.err == nil {
		_, l.err = l.file.Write(l.hidden(l.partial))
	}
	l.partial = l.partial[:0]
}

func (l *hiddenLog) Close() error {
	l.flush()
	return errors.Join(l.err, l.file.Close())
}
