package docker

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"soak/history"
)

// This file reads the logs of a long run, of which the engine keeps only the end.
//
// It polls. A stream that follows a log cannot be trusted once the engine begins a new file: on
// 20.10 it repeats lines or falls silent, and one that lags by a file skips it without a word.

// tails are the numbers of last lines in which a reader looks for its place, one after the other.
// The engine needs seconds to decode all files.
var tails = []string{"32", "512", "8192", "all"}

var (
	errNotReached = errors.New("the end of the log does not reach back to the last line read")
	errLinesLost  = errors.New("the Docker daemon deleted lines before they were read")
)

// logConfig says how much of a node's log the engine keeps. In a long run that is 12 to 16 MiB,
// or five minutes of the reference broker: so far may the reader fall behind.
func (c *cluster) logConfig() container.LogConfig {
	config := wholeLogs()
	if c.cfg.ShortLogs {
		config.Config["max-size"] = "4m"
		config.Config["max-file"] = "4"
	}
	return config
}

// rotatedLog is a reader's place in the log of one container.
type rotatedLog struct {
	engine    *engine
	container string
	// last is the newest message that was taken, with its time; nil before the first. A time alone
	// marks no place: the clock may be set back, and two streams may overtake each other.
	last []byte
}

// read gives each new line to take, once. An unfinished line waits for its end, unless the
// container has stopped. After errLinesLost, the next call begins with the oldest remaining line.
func (l *rotatedLog) read(ctx context.Context, stopped bool, take func(line []byte)) error {
	if l.last == nil {
		return l.readTail(ctx, "all", stopped, take)
	}
	for _, tail := range tails {
		if err := l.readTail(ctx, tail, stopped, take); !errors.Is(err, errNotReached) {
			return err
		}
	}
	l.last = nil
	return errLinesLost
}

// readTail is one request of read. It returns errNotReached before it has given any line.
func (l *rotatedLog) readTail(ctx context.Context, tail string, stopped bool, take func(line []byte)) error {
	r, err := l.engine.ContainerLogs(ctx, l.container, client.ContainerLogsOptions{
		ShowStdout: true,
		ShowStderr: true,
		Timestamps: true,
		Tail:       tail,
	})
	if err != nil {
		return explain(ctx, err)
	}
	defer r.Close()
	f := frames{bufio.NewReader(r)}
	if err := l.skipTaken(f); err != nil {
		return err
	}
	return l.takeRest(f, stopped, take)
}

// skipTaken reads up to the last message that was taken.
func (l *rotatedLog) skipTaken(f frames) (err error) {
	var message []byte
	for err == nil && !bytes.Equal(message, l.last) {
		_, message, err = f.next(message)
	}
	if errors.Is(err, io.EOF) {
		return errNotReached
	}
	return err
}

// takeRest gives the remaining lines of a response to take.
func (l *rotatedLog) takeRest(f frames, stopped bool, take func(line []byte)) error {
	var lines logLines
	var newest []byte
	for {
		stream, message, err := f.next(nil)
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return err
		}
		newest = message
		line, _, whole, err := lines.add(stream, message)
		if err != nil {
			return err
		}
		if whole && !bytes.Equal(message, l.last) { // a coarse clock gives equal lines one time
			take(line)
			l.last = message
		}
	}
	if stopped {
		for _, line := range lines.rest() { // cut by a kill
			take(line)
			l.last = newest
		}
	}
	return nil
}

// readRotated is a follower's poll of one container. Lost lines end the run, or the round: one of
// them may have shown a violation.
func (c *cluster) readRotated(n *node, id string, stopped bool) error {
	log := c.rotatedLogOf(n, id)
	err := log.read(c.ended, stopped, n.takeLine)
	if !errors.Is(err, errLinesLost) {
		return err
	}
	c.cfg.Logf("the log of %s has a gap: %v; the node logs too fast, or Soak was suspended", n.name(), err)
	c.Observe(&history.LogLine{Of: n.id, What: history.EndlessLog, Line: err.Error()})
	return log.read(c.ended, stopped, n.takeLine)
}

// rotatedLogOf returns the place in the log of a node's container. They are read in their order.
func (c *cluster) rotatedLogOf(n *node, id string) *rotatedLog {
	if n.rotated.container != id {
		n.rotated = rotatedLog{engine: c.engine, container: id}
	}
	return &n.rotated
}

func (n *node) takeLine(line []byte) { n.collector.Line(line, false) }
