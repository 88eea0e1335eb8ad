package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"soak/internal/testkit/longtest"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

const declarations = `package main
type FetchResponse struct { ErrorCode int16; Offset int64; Names []string }
const errNone, errFenced int16 = 0, 74
var a, b, r, list = 1, 1, FetchResponse{}, []string{"x"}
var err error
func injected() bool { return false }
`

// mutated takes a body for main. Its package's path makes FetchResponse count as a response.
func mutated(t *testing.T, body string) *source {
	t.Helper()
	s := &source{name: "main.go", text: []byte(declarations + "func main() {\n" + body + "\n}"), fset: token.NewFileSet()}
	s.info = &types.Info{Types: map[ast.Expr]types.TypeAndValue{}, Uses: map[*ast.Ident]types.Object{}}
	var err error
	s.tree, err = parser.ParseFile(s.fset, s.name, s.text, 0)
	must(t, err)
	_, err = new(types.Config).Check("test/kmsg", s.fset, []*ast.File{s.tree}, s.info)
	must(t, err)
	s.mutate()
	return s
}

func TestTheMutantsOfABody(t *testing.T) {
	for body, want := range map[string]string{
		"if a < b { }":                                "false; a <= b",
		"if err != nil && a == b { }":                 "err != nil && (true || (a == b)); a != b",
		"x := a + 2*3; _ = [1 + 1]int{x}":             "a + 2*3 - 1; drop",
		"for a = 0; ; a++ { panic(1) }":               "",
		"r.ErrorCode = errFenced":                     "drop; 42",
		"switch r.ErrorCode { case errFenced: }":      "",
		"x := FetchResponse{Offset: 1}; panic(x)":     "falsified",
		"r.Names = append(r.Names, `x`)":              "drop",
		"if a < b && injected() { a++ } else { b++ }": "drop",
		"if !injected() { a++; return }; b++":         "drop",
		"switch { case a < b && injected(): a++ }":    "",
	} {
		var got []string
		for _, m := range mutated(t, body).mutants {
			if m.Operator == "statement" {
				m.Is = "drop"
			}
			got = append(got, m.Is)
		}
		if strings.Join(got, "; ") != want {
			t.Errorf("%s has the mutants %q, want %q", body, got, want)
		}
	}
}

func TestADrawFollowsTheChangesAlone(t *testing.T) {
	const body = "a++; a++; b++; b--; a--"
	draw := func(body, text string) (ids []string) {
		chosen, err := choose(mutated(t, body).mutants, options{n: 5, draw: text}, nil)
		must(t, err)
		for _, m := range chosen {
			ids = append(ids, m.ID)
		}
		return ids
	}
	first := draw(body, "x")
	if len(slices.Compact(slices.Clone(first))) != 5 || !slices.Equal(first, draw("\n\n"+body, "x")) || slices.Equal(first, draw(body, "y")) {
		t.Errorf("the draw %v does not depend on its text and the changes alone", first)
	}
	defer func(old []string) { studied = old }(studied)
	studied = first[:1]
	if rest := draw(body, "x"); !slices.Equal(rest, first[1:]) {
		t.Errorf("without the studied one the draw is %v, want %v", rest, first[1:])
	}
}

func TestOneBuildHasEachMutant(t *testing.T) {
	longtest.Medium(t)
	s := mutated(t, `x := FetchResponse{ErrorCode: errFenced, Offset: 5, Names: list}
		if a < b ||
			a+b == 3 { x.Offset++ }
		defer println(x.ErrorCode, x.Offset, len(x.Names))`)
	const unchanged = "74 5 1"
	want := []string{"42 5 1", "74 6 1", "74 5 0", unchanged, unchanged, unchanged, unchanged, "74 6 1", "74 6 1", unchanged, unchanged}
	var edits []edit
	for _, m := range s.mutants {
		edits = append(edits, m.edits...)
	}
	dir := t.TempDir()
	must(t, os.MkdirAll(filepath.Join(dir, "internal/mutation"), 0o700))
	for name, text := range map[string][]byte{"go.mod": []byte("module soak\ngo 1.27\n"), "main.go": s.edited(edits), "internal/mutation/m.go": theSwitch} {
		must(t, os.WriteFile(filepath.Join(dir, name), text, 0o600))
	}
	_, err := output(t.Context(), "go", "build", "-C", dir, "-o", "soak")
	must(t, err)
	run := func(id, command string) string {
		cmd := exec.CommandContext(t.Context(), filepath.Join(dir, "soak"), command)
		cmd.Env = []string{"SOAK_MUTANT=" + id}
		out, err := cmd.CombinedOutput()
		must(t, err)
		return strings.TrimSpace(string(out))
	}
	var got []string
	reports := run(watch, "broker")
	for _, m := range s.mutants {
		out := run(m.ID, "broker")
		got = append(got, out)
		if out != unchanged && !strings.Contains(reports, m.ID+" changes: true") {
			t.Errorf("%s would be skipped, although it changes the output", m.Is)
		}
		if out := run(m.ID, "run"); out != unchanged {
			t.Errorf("%s acts outside a node: %s", m.Is, out)
		}
	}
	if !slices.Equal(got, want) || !strings.HasSuffix(reports, unchanged) || !strings.Contains(reports, "changes: false") {
		t.Errorf("the mutants print %q, want %q; the watch prints %s", got, want, reports)
	}
}

func TestTheSwitchHasItsPlaces(t *testing.T) {
	longtest.Medium(t)
	today, err := load(t.Context(), "../..")
	must(t, err)
	_, err = today.hooks()
	must(t, err)
	today.files = slices.DeleteFunc(today.files, func(s *source) bool { return s.name == "chaos/sim/node.go" })
	if _, err := today.hooks(); err == nil {
		t.Error("a place that is gone gives no error")
	}
}

func TestOnlyAViolationWithoutACrashIsFound(t *testing.T) {
	const lost = `{"checker":"acked-records","violations":[{"kind":"lost"}]}`
	for report, want := range map[string]outcome{
		`"outcome":"holds"`:                              held,
		`"outcome":"inconclusive"`:                       inconclusive,
		`"outcome":"violated","verdicts":[` + lost + `]`: found,
		`"outcome":"violated","verdicts":[` + lost + `,{"checker":"no-crash","violations":[{"kind":"fatal"}]}]`: crash,
		`"outcome":"violated","verdicts":[{"checker":"sequences","violations":[{"kind":"crash"}]}]`:             crash,
	} {
		got := trial{outcome: inconclusive}
		if got.readVerdict([]byte("{}\n{\"report\":{" + report + "}}\n")); got.outcome != want {
			t.Errorf("%s is %s, want %s", report, got.outcome, want)
		}
	}
}

func TestAnotherScheduleIsNoSign(t *testing.T) {
	was := [][]string{{"1/1", "aa"}, {"2/1", "bb", "Fetch=6"}}
	for _, c := range []struct {
		name, operator string
		is             [][]string
		differs, sign  bool
	}{
		{"the same", "field", was, false, false},
		{"later", "field", [][]string{{"3/1", "cc", "Fetch=6"}}, true, false},
		{"a new code", "statement", [][]string{{"3/1", "cc", "Fetch=7"}}, true, true},
		{"only a value", "statement", [][]string{{"1/1", "cc"}, was[1]}, true, true},
		{"a value, and then the times", "statement", [][]string{{"1/1", "cc"}, {"3/1", "bb"}}, true, false},
		{"a false field, and then the times", "field", [][]string{{"1/1", "cc"}, {"3/1", "bb"}}, true, true},
	} {
		if differs, sign := compare(was, c.is, map[string]bool{"Fetch=6": true}, c.operator); differs != c.differs || (sign != "") != c.sign {
			t.Errorf("%s: differs is %v, and the sign is %q", c.name, differs, sign)
		}
	}
}

func TestOnlyAMutantWithoutAHarmfulFindingIsHarmless(t *testing.T) {
	const lawful, known = "Metadata:OfflineReplicas:harmless", "Fetch:Records"
	for _, c := range []struct {
		findings []string
		want     outcome
	}{
		{[]string{known}, noEffect},
		{[]string{known, lawful}, harmless},
		{[]string{"Produce:BaseOffset", lawful}, missed},
	} {
		r := result{Outcome: noEffect}
		if r.takeSearch(trial{outcome: held, findings: c.findings}, []string{known}); r.Outcome != c.want {
			t.Errorf("with %q it is %s, want %s", c.findings, r.Outcome, c.want)
		}
	}
}

func TestAnInternalFailureHidesNoneThatClientsSee(t *testing.T) {
	spins, forgets := failure{"bounded-work", "spinning"}, failure{"bounded-work", "request-forgotten"}
	for want, failures := range map[outcome][]failure{held: nil, auditOnly: {spins}, found: {spins, forgets, spins}} {
		if got, _ := outcomeOf(failures); got != want {
			t.Errorf("%v gives %s, want %s", failures, got, want)
		}
	}
}
