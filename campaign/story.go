package campaign

import (
	"bytes"
	"cmp"
	"fmt"
	"go/format"
	"strings"
	"time"

	"soak/chaos/scenario"
	"soak/internal/input/runspec"
	"soak/internal/input/userfile"
	"soak/internal/version"
)

// Files that a shrunk run leaves in its folder.
const (
	ShrunkFile = "shrunk.yaml"
	StoryFile  = "shrunk.txt"
	TestFile   = "repro_test.go.txt"
)

// Story describes a schedule in a sentence. Times count from the end of start.
func Story(s *scenario.Scenario) string {
	parts := s.FaultLines()
	if s.Liveness.On() {
		parts = append(parts, fmt.Sprintf("then %s must serve alone (the others: %s)", scenario.NodesTarget(s.Liveness.Core), s.Liveness.Others))
	}
	return cmp.Or(strings.Join(parts, "; "), "no fault at all")
}

// Text is the shrunk run in words: the cluster, its faults, and the violation.
func (s *Shrunk) Text() string {
	var b strings.Builder
	fmt.Fprintf(&b, "On %d nodes, with an election interval of %s, seed %d", s.Plan.Nodes, s.Plan.ElectionInterval, s.Seed)
	if len(s.Bugs) > 0 {
		fmt.Fprintf(&b, " and the injected bug %s", strings.Join(s.Bugs, ", "))
	}
	for _, t := range s.Plan.Topics {
		if goes := t.RetentionWords(); goes != "" {
			fmt.Fprintf(&b, ", where of %s %s", t.Name, goes)
		}
	}
	fmt.Fprintf(&b, ":\n  %s.\nThen %s: %s", Story(s.Plan), s.Failure.Class, s.Failure.Sentence)
	if s.Failure.At > 0 {
		fmt.Fprintf(&b, ", %s after the start", time.Duration(s.Failure.At).Round(time.Millisecond))
	}
	b.WriteString(".\n")
	if s.Failure.Sequel != "" {
		b.WriteString(s.Failure.Sequel + ".\n")
	}
	w := s.Plan.Workloads
	var without []string
	for _, x := range []struct {
		name string
		none bool
	}{{"records", w.Produce.Rate == 0}, {"metadata operations", w.Metadata.Rate == 0}, {"auto-created topics", w.Autocreate.PerMinute == 0}} {
		if x.none {
			without = append(without, x.name)
		}
	}
	if len(without) > 0 {
		fmt.Fprintf(&b, "It needs no %s.\n", strings.Join(without, ", no "))
	}
	switch {
	case s.Minimal && len(s.Plan.Faults) == 0:
	case s.Minimal && len(s.Plan.Faults) == 1:
		b.WriteString("Without the fault it does not happen.\n")
	case s.Minimal:
		b.WriteString("Without any one of the faults it does not happen.\n")
	default:
		b.WriteString("The time for shrinking was over before all had been tried: a smaller one may exist.\n")
	}
	return b.String()
}

// YAML is the scenario of the smallest run, for every driver; `soak replay` finds seed and bugs in
// its first lines.
func (s *Shrunk) YAML() []byte {
	var b bytes.Buffer
	for _, l := range strings.Split(strings.TrimSpace(s.Text()), "\n") {
		fmt.Fprintf(&b, "# %s\n", l)
	}
	fmt.Fprintf(&b, "%s%s\n", memoMark, memo(s))
	b.Write(s.Plan.YAML())
	return b.Bytes()
}

// memoMark begins the line of a shrunk scenario that says with what it is to be simulated.
const memoMark = "#soak-sim "

// memoFormat is the version of that line, and memoLayout what it has.
const (
	memoFormat = 1
	memoLayout = "format=%d seed=%d hash=%016x bugs=%s version=%s commit=%s checksum=%s"
)

func memo(s *Shrunk) string {
	v := version.Get()
	bugs := cmp.Or(strings.Join(s.Bugs, ","), "-")
	return fmt.Sprintf(memoLayout, memoFormat, s.Seed, s.Hash, bugs, v.Version, v.Commit, runspec.OwnChecksum())
}

// Memo is what a shrunk scenario says of how it is to be simulated.
type Memo struct {
	Seed            uint64
	Hash            uint64
	Bugs            []string
	Version, Commit string
	Checksum        string // of the program that simulated it; version.Unknown if that was not recorded
}

// ReadMemo reads it from the scenario's text; nil if there is none. A *scenario.Error says what is
// wrong with one.
func ReadMemo(src []byte) (*Memo, error) {
	text, err := userfile.Text(src)
	if err != nil {
		return nil, err
	}
	var line string
	for l := range strings.Lines(userfile.UnixLines(text)) {
		if rest, ok := strings.CutPrefix(l, memoMark); ok {
			line = strings.TrimSpace(rest)
		}
	}
	if line == "" {
		return nil, nil
	}
	m := &Memo{Checksum: version.Unknown}
	var format int
	var bugs string
	n, _ := fmt.Sscanf(line, memoLayout, &format, &m.Seed, &m.Hash, &bugs, &m.Version, &m.Commit, &m.Checksum) // older lines end sooner
	if format > memoFormat {
		return nil, &scenario.Error{Msg: fmt.Sprintf("the seed of the file has the format %d; this version knows %d", format, memoFormat), Hint: fmt.Sprintf("use the version of soak that wrote it: %s, commit %s", m.Version, m.Commit)}
	}
	if n < 4 {
		return nil, &scenario.Error{Msg: "the line " + memoMark + "of the file lacks the format, the seed or the hash", Hint: "the file was edited; take the line away and give --seed and --bug, or shrink the run again"}
	}
	if bugs != "-" {
		m.Bugs = strings.Split(bugs, ",")
	}
	return m, nil
}

// Test is a Go test of this project that fails as long as the run does.
func (s *Shrunk) Test() ([]byte, error) {
	word := strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= '0' && r <= '9' {
			return r
		}
		return '_'
	}, s.Failure.Checker+"_"+s.Failure.Kind)
	var b bytes.Buffer
	fmt.Fprintf(&b, `// Put this file beside the package campaign of soak, as campaign/repro_%[1]s_%[2]d_test.go, and run
//
//	go test ./campaign -run TestRepro_%[1]s_%[2]d
//
// It fails until the broker is fixed.
package campaign_test

import (
	"testing"

	"soak/campaign"
)

`, word, s.Seed)
	for _, l := range strings.Split(strings.TrimSpace(s.Text()), "\n") {
		fmt.Fprintf(&b, "// %s\n", l)
	}
	fmt.Fprintf(&b, `func TestRepro_%s_%d(t *testing.T) {
	a, err := campaign.Here{}.Do(campaign.Job{Seed: %d, Bugs: %#v, Scenario: %s})
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range a.Failures {
		t.Errorf("%%s: %%s", f.Signature(), f.Sentence)
	}
}
`, word, s.Seed, s.Seed, s.Bugs, "`\n"+string(s.Plan.YAML())+"`")
	src, err := format.Source(b.Bytes())
	if err != nil {
		return nil, fmt.Errorf("writing the shrunk run as a test: %w", err)
	}
	return src, nil
}
