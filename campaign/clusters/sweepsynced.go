package clusters

import (
	"slices"
	"strings"

	"soak/chaos"
	"soak/history"
	"soak/internal/node/nodedisk"
	"soak/servers"
)

// This file has what a sweep adds for a server that promises to sync, and what it cannot reach.

// noteDisk adds what the profile says of its disk, and what the survey's faults could not reach.
func (s *survey) noteDisk(server servers.Profile, untested []string) {
	var logs []string
	if server.Disk != nil {
		logs = server.Disk.Logs
	}
	if server.Syncs() {
		s.SyncedLogs = logs
	}
	writesRecords := slices.ContainsFunc(s.Calls, func(c history.DiskCallSeen) bool {
		return c.Call == string(nodedisk.Write) && fitsAny(logs, c.File)
	})
	s.Untested = untested
	s.Unreached = len(untested) > 0 && len(logs) > 0 && !writesRecords
}

func fitsAny(patterns []string, class string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool { return nodedisk.Matches(pattern, class) })
}

// variantsOf lists the first trials of a kind of fault at a call.
func (s *sweep) variantsOf(t trial) []trial {
	switch {
	case s.syncedLogs == nil:
	case t.Kind == chaos.PowerLoss:
		t.Lose = string(nodedisk.LoseAll)
	case t.Kind == chaos.SyncError && fitsAny(s.syncedLogs, t.File):
		// The next append rewrites the last sector. So one failed sync may drop nothing for good.
		variants := slices.Repeat([]trial{t}, 3)
		variants[1].Nth, variants[2].Nth = 2, 3
		return variants
	}
	return []trial{t}
}

func outcomesOf(f history.Fault) string {
	for _, e := range f.Evidence {
		if e.Outcomes != "" {
			return e.Outcomes
		}
	}
	return ""
}

// addOutcomes adds a trial for each other outcome that a power loss at a point could have had.
func (s *sweep) addOutcomes(t trial, outcomes string) {
	if t.Lose != string(nodedisk.LoseAll) {
		return
	}
	for outcome := range strings.FieldsSeq(outcomes) {
		other := t.anytime()
		other.Lose = outcome
		if !slices.Contains(s.trials, other) {
			s.trials = append(s.trials, other)
		}
	}
}

func union(a, b []string) []string {
	all := slices.Concat(a, b)
	slices.Sort(all)
	return slices.Compact(all)
}
