// Package serverlog groups the errors and warnings in the logs of a run's nodes, for the report,
// the summary and comparisons. It reads only the run folder, in bounded memory, and judges nothing.
//
// These two lines are one group, "[ReplicaFetcher] Truncating * to *":
//
//	[2026-03-14 15:09:26,057] WARN [ReplicaFetcher replicaId=1] Truncating orders-0 to 17
//	[2026-03-14 15:10:02,411] WARN [ReplicaFetcher replicaId=3] Truncating payments-4 to 980
package serverlog

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"soak/history"
	"soak/internal/node/logline"
)

// Level is how severe a line is.
type Level string

// The levels that are grouped. Fatal lines, panics and uncaught exceptions are errors.
const (
	Error   Level = "error"
	Warning Level = "warning"
)

// Kind is what the lines of a group have in common, in any run.
type Kind struct {
	Level   Level  `json:"level"`
	Pattern string `json:"pattern"` // the message, with * for what varies

	// Of a stack trace. Classes lack their package, and frames their line: releases move them.
	Exception string `json:"exception,omitempty"`
	Frame     string `json:"frame,omitempty"` // the top one outside the runtime
	Cause     string `json:"cause,omitempty"` // the class of the innermost exception
}

// Thrown is the stack trace in a few words, "" if there is none.
func (k Kind) Thrown() string {
	text := k.Exception
	if k.Frame != "" {
		text += " at " + k.Frame
	}
	if k.Cause != "" {
		text += ", caused by " + k.Cause
	}
	return strings.TrimSpace(text)
}

// Words are the pattern and the stack trace in one line.
func (k Kind) Words() string {
	if thrown := k.Thrown(); thrown != "" {
		return k.Pattern + " (" + thrown + ")"
	}
	return k.Pattern
}

// Group is the lines of one kind in a run.
type Group struct {
	Kind
	Count int64
	Nodes []int32 // ascending

	// Of the first line.
	First   int64  // Unix ns; 0 if the log has no times
	File    string // within the run folder, with slashes
	Example string // with the beginning of its stack trace
}

// Order puts errors first, and then the rarer group: what a fault causes fills the log, and what
// went wrong is often logged once.
func Order(a, b Group) int {
	return cmp.Or(cmp.Compare(a.Level, b.Level), cmp.Compare(a.Count, b.Count), cmp.Compare(a.Words(), b.Words()))
}

// Log is what the nodes of a run logged.
type Log struct {
	Files  int      // logs that the folder has
	Groups []Group  // in Order
	Notes  []string // why groups may be missing
}

// maxGroups bounds the groups of each level, so that warnings cannot crowd errors out. A run on
// Kafka has about 50.
const maxGroups = 500

// Nodes are those that have a log in a run folder, compressed or not. Controllers are among them.
func Nodes(dir string) (nodes []int32) {
	files, _ := os.ReadDir(filepath.Join(dir, "logs")) // an attached cluster has none
	for _, f := range files {
		var n int32
		if _, err := fmt.Sscanf(f.Name(), "n%d.log", &n); err == nil {
			nodes = append(nodes, n)
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// Read groups the logs of a run folder. It does not fail: what cannot be read is noted.
func Read(dir string, run *history.Run) *Log {
	log := &Log{}
	g := &grouping{groups: map[Kind]*Group{}, sizes: map[Level]int{}, topics: map[string]bool{}}
	for _, t := range run.RecordTopics {
		g.topics[t.Name] = true
	}
	var levels logline.LevelPatterns
	if run.Server != nil {
		var err error
		if levels, err = logline.CompileLevels(run.Server.Levels); err != nil {
			log.Notes = append(log.Notes, fmt.Sprintf("the profile's log levels were not used: %v", err))
		}
	}
	for _, n := range Nodes(dir) {
		log.Files++
		name := fmt.Sprintf("logs/n%d.log", n)
		file := name
		if _, err := os.Stat(filepath.Join(dir, name)); err != nil {
			file += history.Compressed
		}
		r := reader{levels: levels, take: func(e *entry) { g.add(e, n, file) }}
		if len(run.Phases) > 0 {
			r.clock.Began = run.Phases[0].Start
		}
		_, err := history.ReadLines(dir, name, func(line []byte) error { r.line(line); return nil })
		r.flush()
		if err != nil {
			log.Notes = append(log.Notes, fmt.Sprintf("the rest of %s could not be read: %v", file, err))
		}
	}
	for group := range maps.Values(g.groups) {
		log.Groups = append(log.Groups, *group)
	}
	slices.SortFunc(log.Groups, Order)
	if g.left > 0 {
		log.Notes = append(log.Notes, fmt.Sprintf("%d lines are in no group: each level has room for %d groups", g.left, maxGroups))
	}
	return log
}

// grouping collects the entries of all nodes.
type grouping struct {
	topics map[string]bool
	groups map[Kind]*Group
	sizes  map[Level]int
	left   int64 // entries for whose kind there was no room
}

func (g *grouping) add(e *entry, node int32, file string) {
	kind := e.Kind
	kind.Pattern = pattern(e.message, g.topics)
	group := g.groups[kind]
	if group == nil {
		if g.sizes[kind.Level] == maxGroups {
			g.left++
			return
		}
		g.sizes[kind.Level]++
		group = &Group{Kind: kind}
		g.groups[kind] = group
	}
	if group.Count == 0 || e.at != 0 && (group.First == 0 || e.at < group.First) {
		group.First, group.File, group.Example = e.at, file, strings.Join(e.lines, "\n")
	}
	group.Count++
	if !slices.Contains(group.Nodes, node) {
		group.Nodes = append(group.Nodes, node)
	}
}
