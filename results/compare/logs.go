package compare

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"

	"soak/results"
	"soak/results/internal/serverlog"
	"soak/results/words"
)

// Logs compares the errors and warnings in the nodes' logs. It is information only: which of them
// a run meets depends on its timing, so they change no outcome.
type Logs struct {
	Compared bool      `json:"compared"` // both sides have logs
	New      []NewLine `json:"new"`      // errors first, then by count
	Notes    []string  `json:"notes,omitempty"`
}

// NewLine is a group of errors or warnings that a new run logged, and no old one.
type NewLine struct {
	serverlog.Kind
	Count   int64  `json:"count"` // in all new runs
	Runs    int    `json:"runs"`  // new runs that have it
	Example string `json:"example"`
	File    string `json:"file"` // that has the example
}

func logs(old, now []*Run) Logs {
	l := Logs{New: []NewLine{}}
	hasLogs := func(r *Run) bool { return r.Log != nil && r.Log.Files > 0 }
	if l.Compared = slices.ContainsFunc(old, hasLogs) && slices.ContainsFunc(now, hasLogs); !l.Compared {
		return l
	}
	known := map[serverlog.Kind]bool{}
	for _, r := range old {
		for _, g := range l.groupsOf(r) {
			known[g.Kind] = true
		}
	}
	index := map[serverlog.Kind]int{}
	for _, r := range now {
		for _, g := range l.groupsOf(r) {
			if known[g.Kind] {
				continue
			}
			if _, listed := index[g.Kind]; !listed {
				index[g.Kind] = len(l.New)
				l.New = append(l.New, NewLine{Kind: g.Kind, Example: g.Example, File: r.Folder + "/" + g.File})
			}
			l.New[index[g.Kind]].Count += g.Count
			l.New[index[g.Kind]].Runs++
		}
	}
	slices.SortFunc(l.New, func(a, b NewLine) int {
		return cmp.Or(cmp.Compare(a.Level, b.Level), cmp.Compare(b.Count, a.Count), cmp.Compare(a.Words(), b.Words()))
	})
	return l
}

// groupsOf gives a run's groups, and notes why some may be missing.
func (l *Logs) groupsOf(r *Run) []serverlog.Group {
	if r.Log == nil || r.Log.Files == 0 {
		l.Notes = append(l.Notes, "run "+r.Run.ID+" has no logs")
		return nil
	}
	for _, note := range r.Log.Notes {
		l.Notes = append(l.Notes, "run "+r.Run.ID+": "+note)
	}
	return r.Log.Groups
}

// Heading introduces the new groups, or says that there are none.
func (l *Logs) Heading() string {
	if len(l.New) == 0 {
		return "no new errors or warnings in the nodes' logs"
	}
	return "new in the nodes' logs, not judged: " + words.Plural(int64(len(l.New)), "group") + " of errors and warnings"
}

// LogRows is a table of the first new groups with its headings, and a remark on what it lacks.
func (r *Result) LogRows(most int) (rows [][]string, remarks []string) {
	all := r.Logs.New
	for _, n := range all[:min(len(all), most)] {
		rows = append(rows, []string{string(n.Level), words.Count(n.Count), fmt.Sprintf("%d of %d", n.Runs, len(r.New)), n.Words()})
	}
	if rows != nil {
		rows = slices.Insert(rows, 0, []string{"level", "lines", "runs", "message"})
	}
	if len(all) > most {
		remarks = append(remarks, fmt.Sprintf("and %d more; --json lists all", len(all)-most))
	}
	return rows, append(remarks, r.Logs.Notes...)
}

// markdownLogs bounds the new groups in Markdown.
const markdownLogs = 50

func (r *Result) logsMarkdown(b *bytes.Buffer) {
	if !r.Logs.Compared {
		return
	}
	heading := r.Logs.Heading()
	fmt.Fprintf(b, "\n**%s%s.**\n\n", strings.ToUpper(heading[:1]), heading[1:])
	rows, remarks := r.LogRows(markdownLogs)
	for i, row := range rows {
		fmt.Fprintf(b, "| %s | %s |\n", strings.Join(row[:3], " | "), results.MarkdownText(row[3]))
		if i == 0 {
			b.WriteString("|---|---|---|---|\n")
		}
	}
	for _, remark := range remarks {
		fmt.Fprintf(b, "\n%s\n", results.MarkdownText(remark))
	}
}
