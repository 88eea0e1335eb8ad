package coverage

import (
	"cmp"
	"context"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"soak/internal/text/hinted"
)

// Count says how much of something was executed.
type Count struct {
	Executed int `json:"executed"`
	All      int `json:"all"`
}

// Missed is what was never executed.
func (c Count) Missed() int { return c.All - c.Executed }

// Percent rounds down, so that 100 means all.
func (c Count) Percent() int { return 100 * c.Executed / max(c.All, 1) }

func (c Count) plus(other Count) Count { return Count{c.Executed + other.Executed, c.All + other.All} }

// CodePart is a source file, or a folder with its files.
type CodePart struct {
	Name     string `json:"name"`
	Lines    Count  `json:"lines"`
	Branches Count  `json:"branches,omitzero"`
}

// Summary is what all clusters of a store have executed.
type Summary struct {
	Tool Tool `json:"tool"`
	// Unit is what each Lines counts: "line", or for Go "statement".
	Unit     string `json:"unit"`
	Lines    Count  `json:"lines"`
	Branches Count  `json:"branches,omitzero"` // Go counts none
	// Outputs are the tool's standard files, in the store.
	Outputs []string `json:"outputs"`
	// Packages and Files have those with the most missed lines first.
	Packages []CodePart `json:"packages"`
	Files    []CodePart `json:"files"`
}

// Summarize writes the tool's standard files. It leaves out the clusters that still run.
func (s *Store) Summarize(ctx context.Context) (*Summary, error) { return s.summarize(ctx, false) }

func (s *Store) summarize(ctx context.Context, onlyEnded bool) (summary *Summary, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	_ = s.merge(ctx) // then the files stay, and are read one by one
	switch s.build.Tool {
	case JaCoCo:
		summary, err = s.summarizeJava(ctx, onlyEnded)
	case Go:
		summary, err = s.summarizeGo(ctx)
	case LLVM:
		summary, err = s.summarizeLLVM(ctx)
	}
	if err != nil {
		return nil, err
	}
	summary.Tool = s.build.Tool
	summary.addUp()
	if summary.Lines.Executed == 0 {
		return nil, errNoCounters
	}
	return summary, nil
}

// LinesOfEndedRuns also leaves out the earlier clusters of a run that another process still makes.
// Only a JVM's counters say whose they are.
func (s *Store) LinesOfEndedRuns(ctx context.Context) (int, error) {
	summary, err := s.summarize(ctx, true)
	if err != nil {
		return 0, err
	}
	return summary.Lines.Executed, nil
}

func isOfRunUnderWay(file string) bool {
	first, _, _ := strings.Cut(filepath.Base(file), "-")
	pid, err := strconv.Atoi(first)
	if err != nil || pid == os.Getpid() {
		return false
	}
	process, err := os.FindProcess(pid)
	return err == nil && process.Signal(syscall.Signal(0)) == nil
}

var errNoCounters = &hinted.Problem{
	Msg:  "no node has written its counters",
	Hint: "a server in Go, Rust or C writes them when it exits by itself, so it must do that within 3 s of SIGTERM",
}

// addUp derives all else from the files.
func (s *Summary) addUp() {
	packages := map[string]CodePart{}
	for _, file := range s.Files {
		name := path.Dir(file.Name)
		sum := packages[name]
		packages[name] = CodePart{name, sum.Lines.plus(file.Lines), sum.Branches.plus(file.Branches)}
		s.Lines = s.Lines.plus(file.Lines)
		s.Branches = s.Branches.plus(file.Branches)
	}
	mostMissedFirst := func(a, b CodePart) int {
		return cmp.Or(cmp.Compare(b.Lines.Missed(), a.Lines.Missed()), cmp.Compare(a.Name, b.Name))
	}
	s.Packages = slices.SortedFunc(maps.Values(packages), mostMissedFirst)
	slices.SortFunc(s.Files, mostMissedFirst)
}
