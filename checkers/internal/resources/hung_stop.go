package resources

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/history"
)

// How long a node may take to stop while nothing is in its way. Kafka needs a few seconds, and the
// reference broker less than one.
const (
	stopLimit          = 30 * time.Second
	referenceStopLimit = 10 * time.Second
)

// waitsIn finds the function in which the shutdown hangs. It tells one hang from another.
var waitsIn = regexp.MustCompile(`its shutdown waits in (?:\S*\.)?(\w+)\$?\.(\w+)`)

// waitedFor reads how long the runner waited. Its line begins with "after 2m5s;".
func waitedFor(line *history.LogLine) time.Duration {
	after, _, _ := strings.Cut(strings.TrimPrefix(line.Line, "after "), ";")
	waited, _ := time.ParseDuration(after) // 0 if the line is damaged
	return waited
}

// notStopped reports a node that Soak had to kill after SIGTERM. It needs all faults of the run.
func (c *noCrash) notStopped(e *history.Event) {
	line := e.Body.(*history.LogLine)
	// An attached cluster may have far more data to save, and a companion is not under test.
	if !c.Traits().OwnCluster || !slices.Contains(c.NodesAndControllers(), line.Of) {
		return
	}
	waited, limit := waitedFor(line), c.stopLimit()
	facts := judge.Facts{}.By(line.Of).Overdue(min(limit, waited), int64(waited))
	if function := waitsIn.FindStringSubmatch(line.Line); function != nil {
		facts.Symptom = function[1] + " " + function[2]
	}
	sentence := fmt.Sprintf("n%d has not stopped on SIGTERM %s", line.Of, line.Line)
	stop := judge.Window{From: e.Time - int64(waited), To: e.Time}
	anomaly := judge.Anomaly{
		Violation: judge.ShownBy(judge.KindStopHung, []int32{line.Of}, facts, sentence, e),
		During:    stop,
	}
	if why := c.stopHindered(line.Of, stop, limit); why != "" {
		anomaly = anomaly.Plead(judge.Grounds{
			Excuse: judge.ExcuseHinderedStop,
			Place:  judge.NodeName(line.Of),
			Window: stop,
			Why:    why,
		})
	}
	c.Suspect(anomaly)
}

// stopLimit allows for long sessions: a broker waits until the others have sent a heartbeat, or
// are fenced.
func (c *noCrash) stopLimit() time.Duration {
	if c.Traits().NodeEvents {
		return referenceStopLimit
	}
	return max(stopLimit, 3*time.Duration(c.Run.SessionTimeout))
}

// stopHindered says why a node never had the time to stop in a healthy cluster; "" if it had.
func (c *noCrash) stopHindered(node int32, stop judge.Window, limit time.Duration) string {
	hadTime := func(hindrances []judge.Window) bool {
		free := judge.Without([]judge.Window{stop}, hindrances)
		return slices.ContainsFunc(free, func(w judge.Window) bool { return w.Length() >= int64(limit) })
	}
	// Orderly stops are in the way only by the nodes that they take down.
	faults := c.Calm(judge.ForBounds).Ignoring(func(f *history.Fault) bool {
		return chaos.Needs(f.Kind, chaos.StopSignal) || judge.MovesReplicas(f)
	}).Disturbances()
	missing := c.peersMissing(node)
	switch {
	case !hadTime(nil):
		return fmt.Sprintf("Soak killed it before the limit of %s", limit)
	case !hadTime(missing):
		return "nodes were down that it may wait for, such as a majority of the controllers"
	case !hadTime(slices.Concat(missing, faults)):
		return "other faults were in force"
	}
	return ""
}

// peersMissing are the times in which Kafka had no majority of its controllers. Of other servers,
// any node may be needed.
func (c *noCrash) peersMissing(node int32) (missing []judge.Window) {
	needed := c.Voters()
	spare := (len(needed) - 1) / 2
	if !c.Traits().KnownServer {
		needed, spare = c.NodesAndControllers(), 0
	}
	down := c.Timeline().Down(judge.Except(needed, []int32{node})...)
	return judge.Crowded(down, spare+1)
}
