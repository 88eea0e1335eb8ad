package checkers

import (
	"cmp"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"soak/checkers/internal/judge"
	"soak/history"
	"soak/internal/testkit/doctable"
	"soak/internal/text/manual"
)

const (
	manualPage    = "docs/checkers.md"
	referencePage = "internal/text/manual/checkers.md" // what `soak checkers NAME` prints
)

// Needs says whether a checker applies always, never or on a condition, which the page words.
func TestManualSaysWhereEachCheckerApplies(t *testing.T) {
	columns := []string{"fresh cluster", "attached cluster", "reference broker"}
	// For each column, the runs with the least and with the most evidence.
	targets := [][2]*history.Run{
		{{Server: &history.Server{}}, {Server: &history.Server{Logged: []string{"check", "cannot_propose"}, MetadataLog: true, Failover: 1, InSync: 1}}},
		{{Attached: &history.Attached{}}, {Attached: &history.Attached{Metadata: true, BrokenBy: "commands"}, SessionTimeout: 1}},
		{{}, {}},
	}
	notes := doctable.ReadNotes(t, manualPage, "checkers")
	table := doctable.New(append([]string{"checker", "guarantee"}, columns...)...)
	for _, e := range inOrderOfSections(t) {
		name := doctable.Code(e.ID)
		if e.Live {
			name += " *live*"
		}
		cells := []string{name, e.Short}
		for i, runs := range targets {
			cell := "no"
			if e.Family == "shares" && !runs[0].Outside() { // the reference broker has no share groups
				cells = append(cells, cell)
				continue
			}
			unbounded := e.ID == "progress" && runs[0].Outside() // it runs, but has no time limit to hold by
			if e.Needs.In(runs[0]) && !unbounded {
				cell = "yes"
			} else if (e.ID == "tiered-logs" || e.ID == "operations") && i > 0 { // the reference broker refuses its workload
				cell = "no"
			} else if e.Needs == judge.OfSettings && runs[0].Server != nil {
				cell = "with `--config`"
			} else if e.Needs == judge.OfAvoidedBugs && runs[0].Server != nil {
				cell = "with `avoid_known_bugs`"
			} else if e.Needs == judge.OfSearch && runs[0].Attached == nil {
				cell = "with `search`"
			} else if e.Needs.In(runs[1]) || e.Needs.Records != nil && (runs[1].Attached == nil || e.Needs.Attached != nil) {
				if cell = notes[name][columns[i]]; !strings.HasPrefix(cell, "with ") {
					t.Errorf("%s: after make docs, complete \"with\" in the row of %s, column %s", manualPage, e.ID, columns[i])
					cell = "with"
				}
			}
			cells = append(cells, cell)
		}
		table.Row(cells...)
	}
	doctable.Check(t, manualPage, "checkers", table.String())
}

// inOrderOfSections lists the checkers as their reference does: those that judge Kafka first.
func inOrderOfSections(t *testing.T) []*judge.Entry {
	page, err := os.ReadFile("../" + referencePage)
	if err != nil {
		t.Fatal(err)
	}
	section := func(e *judge.Entry) int { return strings.Index(string(page), "\n### "+e.ID+"\n") }
	return slices.SortedFunc(slices.Values(shipped), func(a, b *judge.Entry) int { return section(a) - section(b) })
}

// ofReferenceBroker are the checkers whose kinds hardly concern another server. Those
// are in kinds.json.
var ofReferenceBroker = []string{
	"high-watermark", "single-leader-proposing", "zero-proposal-errors", "metadata-agreement", "claims",
	"balance", "latency-quiet", "replication", "raft-safety", "coordinator-state", "bounded-work",
}

// A checker's section begins with its guarantee and its kinds of violation.
func TestManualStatesEachGuaranteeAndKind(t *testing.T) {
	meanings := kindMeanings(t)
	var omitted []manual.Kind
	for _, e := range shipped {
		if e.What == "" || e.Family == "" || e.Short == "" || len(e.Short) > 42 {
			t.Fatalf("%s needs What, Family, and a Short of at most 42 characters", e.ID)
		}
		text := strings.ToUpper(e.What[:1]) + e.What[1:] + ".\n"
		onPage := !slices.Contains(ofReferenceBroker, e.ID)
		kinds := doctable.New("kind", "what happened")
		for _, kind := range slices.Sorted(maps.Keys(e.Kinds)) {
			if meanings[kind] == "" {
				t.Errorf("%s: declare %q as a constant Kind… or kind…, with what happened in a comment behind it", e.ID, kind)
			}
			if onPage {
				kinds.Row(doctable.Code(kind), meanings[kind])
			} else {
				omitted = append(omitted, manual.Kind{Checker: e.ID, ID: kind, What: meanings[kind]})
			}
		}
		if onPage && len(e.Kinds) > 0 {
			text += "\n" + kinds.String()
		}
		doctable.Check(t, referencePage, e.ID, text)
	}
	doctable.CheckJSON(t, "internal/text/manual/generated/kinds.json", omitted)
}

// kindMeanings reads the comment of each constant that declares a kind of violation. It stands
// behind the constant, or above it as "KindName: what happened."
func kindMeanings(t *testing.T) map[string]string {
	files, err := filepath.Glob("internal/*/*.go")
	if err != nil {
		t.Fatal(err)
	}
	meanings := map[string]string{}
	for _, name := range files {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, decl := range file.Decls {
			if block, is := decl.(*ast.GenDecl); is && block.Tok == token.CONST {
				addMeanings(meanings, block)
			}
		}
	}
	return meanings
}

func addMeanings(meanings map[string]string, block *ast.GenDecl) {
	for _, spec := range block.Specs {
		constant := spec.(*ast.ValueSpec)
		name := constant.Names[0].Name
		if len(constant.Values) != 1 || !strings.HasPrefix(strings.ToLower(name), "kind") {
			continue
		}
		if kind, is := constant.Values[0].(*ast.BasicLit); is {
			text := constant.Comment.Text()
			if above, named := strings.CutPrefix(cmp.Or(constant.Doc, block.Doc).Text(), name+": "); named {
				text = above
			}
			meanings[strings.Trim(kind.Value, `"`)] = strings.TrimSuffix(strings.Join(strings.Fields(text), " "), ".")
		}
	}
}
