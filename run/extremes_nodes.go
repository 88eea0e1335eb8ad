package run

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"

	"soak/history"
	"soak/internal/input/localfile"
	"soak/protocol/extremes"
	"soak/servers"
	"soak/servers/profiles"
)

// What one node of a trial may use of the machine. A value may make it grow without end.
const (
	trialMemory = 4 << 30
	trialDisk   = 2 << 30
	trialLog    = 32 << 20 // of all nodes; Soak must read it all before the next attempt
)

// trialNodes implements extremes.Nodes.
type trialNodes struct {
	*searchedNodes
	run       *Run
	logs      string // the name of their folder within the run's logs
	fatalLine atomic.Pointer[string]
	excess    atomic.Pointer[error]
}

// startTrialNodes starts fresh nodes with more settings. Their next release is the same server with
// its ordinary settings.
func (r *Run) startTrialNodes(
	ctx context.Context, number int, settings map[string]string, logf func(string, ...any),
) (extremes.Nodes, error) {
	ordinary := *r.o.Server
	ordinary.StopWithin = 0 // the trial has its own limit
	ordinary.Image = r.o.Image
	ordinary.Settings.Linked = nil // one value must not take the profile's others away
	o := r.o
	o.Server = new(profiles.WithThresholds(ordinary, settings))
	o.Server.Next = &ordinary
	n := &trialNodes{run: r, logs: fmt.Sprint("start-", number)}
	nodes, err := r.startNodes(ctx, o, n.logs, logf, func(sink servers.Sink) servers.Sink { return trialSink{sink, n} })
	if err != nil {
		if len(settings) > 0 { // otherwise the logs say why the run has failed
			err = errors.Join(err, n.removeLogs())
		}
		return nil, err
	}
	n.searchedNodes = nodes
	nodes.describe(r.Desc.Server)
	r.began.Store(true)
	return n, nil
}

func (n *trialNodes) RestoreSettings() { n.TakeNext() }

func (n *trialNodes) FatalLine() string {
	if line := n.fatalLine.Load(); line != nil {
		return *line
	}
	return ""
}

func (n *trialNodes) Excess() error {
	if err := n.excess.Load(); err != nil {
		return *err
	}
	return nil
}

func (n *trialNodes) Close(keepLogs bool) (logs string, err error) {
	if err := n.remove(); err != nil || keepLogs {
		return filepath.Join("logs", n.logs), err
	}
	return "", n.removeLogs()
}

func (n *trialNodes) removeLogs() error {
	return os.RemoveAll(filepath.Join(n.run.Folder.Logs(), n.logs))
}

// trialSink watches the nodes' logs, and what they use.
type trialSink struct {
	servers.Sink
	nodes *trialNodes
}

func (s trialSink) Event(e history.Event) {
	if line, isLine := e.Body.(*history.LogLine); isLine && line.What == "fatal" {
		s.nodes.fatalLine.CompareAndSwap(nil, &line.Line)
	}
	s.Sink.Event(e)
}

func (s trialSink) Stats(m history.NodeMetric) {
	var err error
	switch {
	case m.Memory > trialMemory:
		err = fmt.Errorf("a node has more than %d MiB of memory", trialMemory>>20)
	case m.StoredBytes > trialDisk:
		err = fmt.Errorf("a node has more than %d MiB on its disk", trialDisk>>20)
	case localfile.BytesUnder(filepath.Join(s.nodes.run.dir(), s.nodes.logs)) > trialLog:
		err = fmt.Errorf("the nodes have logged more than %d MiB", trialLog>>20)
	default:
		return
	}
	s.nodes.excess.CompareAndSwap(nil, &err)
}
