package docker

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"github.com/moby/moby/client"
)

const (
	// reopenAfter is how long a follower waits before it opens a log again whose stream has ended.
	// A rotated log is polled that often.
	reopenAfter = 50 * time.Millisecond

	// retryAfter is how long it waits when the engine has failed: it may be restarting, or gone for good.
	retryAfter = time.Second
)

// follow reads a node's log from its first start to Close, over restarts and broken streams. What comes is also put
// into the run folder at once, so that a killed runner leaves it there; Close replaces that by the engine's own, or of short logs adds what is newer.
func (c *cluster) follow(n *node) {
	var last time.Time // of the newest line that was taken
	defer func() { n.newest = last }()
	file, err := os.OpenFile(n.log, os.O_CREATE|os.O_WRONLY|os.O_TRUNC, 0o644)
	if err != nil {
		c.cfg.Logf("following the log of n%d without keeping it: %v", n.id, err)
	} else {
		defer file.Close()
		if c.cfg.ShortLogs {
			n.collector.KeepRest(file)
			defer n.collector.KeepRest(nil)
		}
	}
	at := 0 // which of the node's containers
	for broken := false; c.ended.Err() == nil; {
		_, up := n.running()
		logs := n.logs()
		var err error
		if c.cfg.ShortLogs {
			err = c.readRotated(n, logs[at], !up || at+1 < len(logs))
		} else {
			last, err = c.readLog(c.ended, logs[at], last, last, true, func(line []byte, again bool) {
				n.collector.Line(line, again)
				if file != nil && !again {
					_, _ = file.Write(append(c.cfg.Hidden(line), '\n')) // a full disk shows at Close, which writes it all
				}
			})
		}
		if err == nil && at+1 < len(logs) { // its last life had ended before
			at++
			continue
		}
		wait := reopenAfter
		if err != nil && c.ended.Err() == nil {
			if !broken {
				c.cfg.Logf("the log of n%d broke off, and is opened again: %v", n.id, err)
			}
			up, wait = true, retryAfter // it may be the stream that ended, not the node
		}
		broken = err != nil
		if !up {
			// All of an ended life has been read: the next start goes on.
			select {
			case <-n.wake:
			case <-c.ended.Done():
			}
			continue
		}
		select {
		case <-time.After(wait):
		case <-n.wake:
		case <-c.ended.Done():
		}
	}
}

// logs are the ids of the containers that have the node's log, the oldest first.
func (n *node) logs() (ids []string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, c := range n.containers {
		ids = append(ids, c.ID)
	}
	return ids
}

// readLogs reads what the engine has of a node's log, and gives each line to take as readLog does.
func (c *cluster) readLogs(ctx context.Context, n *node, take func(line []byte, again bool)) error {
	for _, id := range n.logs() {
		if _, err := c.readLog(ctx, id, time.Time{}, n.newest, false, take); err != nil {
			return err
		}
	}
	return nil
}

// readLog reads a container's log from since on, with follow until the container stops, and gives
// each line to take; again says that it may have been taken before, being no newer than taken. It
// returns the time of the newest line.
func (c *cluster) readLog(ctx context.Context, id string, since, taken time.Time, follow bool, take func(line []byte, again bool)) (time.Time, error) {
	o := client.ContainerLogsOptions{ShowStdout: true, ShowStderr: true, Timestamps: true, Follow: follow}
	if !since.IsZero() {
		o.Since = since.Format(time.RFC3339Nano)
	}
	r, err := c.engine.ContainerLogs(ctx, id, o)
	if err != nil {
		return since, explain(ctx, err)
	}
	defer r.Close()
	newest := since
	f := frames{bufio.NewReaderSize(r, 64<<10)}
	var lines logLines
	var buf []byte
	for {
		stream, content, err := f.next(buf)
		if err != nil {
			for _, line := range lines.rest() { // cut by a kill
				take(line, !o.Follow) // a follower has come to the same end
			}
			if errors.Is(err, io.EOF) {
				err = nil
			}
			return newest, err
		}
		buf = content
		line, at, whole, err := lines.add(stream, content)
		if err != nil {
			return newest, err
		}
		if whole {
			take(line, !at.After(taken))
			if at.After(newest) {
				newest = at
			}
		}
	}
}

// restOfLog reads what came after the follower's last line, and keeps it as the follower does.
func (c *cluster) restOfLog(ctx context.Context, n *node) error {
	file, err := os.OpenFile(n.log, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	if err != nil {
		return fmt.Errorf("writing it: %w", err)
	}
	n.collector.KeepRest(file)
	ids := n.logs()
	followed := max(0, slices.Index(ids, n.rotated.container))
	for _, id := range ids[followed:] {
		err = errors.Join(err, c.rotatedLogOf(n, id).read(ctx, true, n.takeLine))
	}
	n.collector.KeepRest(nil)
	return errors.Join(err, file.Close())
}

// wholeLog writes the engine's whole log of a node into the run folder, and has whatever was missed looked at: also lines that are no events,
// as of a panic in its last moment, where they are newer than what the follower, which has ended, has taken.
func (c *cluster) wholeLog(ctx context.Context, n *node) error {
	aside := n.log + ".new"
	file, err := os.Create(aside)
	if err != nil {
		return fmt.Errorf("writing it: %w", err)
	}
	defer os.Remove(aside) // gone after the rename
	w := bufio.NewWriterSize(file, 1<<20)
	call, cancel := bounded(ctx)
	defer cancel()
	err = c.readLogs(call, n, func(line []byte, again bool) {
		n.collector.Line(line, again)
		_, _ = w.Write(c.cfg.Hidden(line)) // Flush reports the error
		w.WriteByte('\n')
	})
	if err = errors.Join(err, w.Flush(), file.Close()); err != nil {
		return err
	}
	if err := os.Rename(aside, n.log); err != nil {
		return fmt.Errorf("writing it: %w", err)
	}
	return nil
}

// tail gives the end of a container's log.
func (c *cluster) tail(ctx context.Context, id string) ([]byte, error) {
	return c.lastLines(ctx, id, "50")
}

// crashLog reads further back than tail if that ends in a stack trace, which may be very long.
func (c *cluster) crashLog(ctx context.Context, n *node, tail []byte) []byte {
	if !bytes.Contains(tail, []byte("\n\t")) {
		return tail
	}
	log, err := c.lastLines(ctx, n.container().ID, "100000")
	if err != nil {
		return tail
	}
	return log
}

func (c *cluster) lastLines(ctx context.Context, id, count string) ([]byte, error) {
	call, cancel := bounded(ctx)
	defer cancel()
	r, err := c.engine.ContainerLogs(call, id, client.ContainerLogsOptions{ShowStdout: true, ShowStderr: true, Tail: count})
	if err != nil {
		return nil, fmt.Errorf("reading the end of its log: %w", explain(call, err))
	}
	defer r.Close()
	var all bytes.Buffer
	f := frames{bufio.NewReader(r)}
	for {
		_, content, err := f.next(nil)
		if errors.Is(err, io.EOF) {
			return all.Bytes(), nil
		}
		if err != nil {
			return nil, fmt.Errorf("reading the end of its log: %w", err)
		}
		all.Write(content)
	}
}
