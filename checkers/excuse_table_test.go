package checkers

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"soak/checkers/internal/judge"
)

var update = flag.Bool("update", false, "write the tables of excuses into docs/checkers.md")

func TestEachExcuseHasAPlaceAnEndAndKnownKinds(t *testing.T) {
	known := slices.Collect(maps.Keys(factsOfKinds()))
	seen := map[Excuse]bool{}
	for _, e := range judge.ExcuseTable() {
		all := slices.Concat(e.Tolerated, e.Inconclusive)
		if seen[e.Excuse] || e.Means == "" || e.Place == "" || e.Until == "" || len(all) == 0 {
			t.Errorf("%s is there twice, or lacks its meaning, place, end or kinds", e.Excuse)
		}
		seen[e.Excuse] = true
		for i, kind := range all {
			if !slices.Contains(known, kind) || slices.Contains(all[:i], kind) {
				t.Errorf("%s: the kind %s is unknown, or has two rulings", e.Excuse, kind)
			}
		}
	}
}

// A slow machine explains that something is late or has timed out. It explains no wrong answer.
func TestASlowMachineExcusesOnlyLateness(t *testing.T) {
	timed := []string{KindFailingInQuiet, KindNotPreferred}
	for kind, facts := range factsOfKinds() {
		if strings.Contains(facts, "bound") {
			timed = append(timed, kind)
		}
	}
	for _, e := range judge.ExcuseTable() {
		if !slices.Contains([]Excuse{judge.ExcuseStall, judge.ExcuseStarvation, judge.ExcuseQuota, judge.ExcuseWarmUp}, e.Excuse) {
			continue
		}
		for _, kind := range slices.Concat(e.Tolerated, e.Inconclusive) {
			if !slices.Contains(timed, kind) {
				t.Errorf("%s excuses %s, which has no bound in time", e.Excuse, kind)
			}
		}
		if e.Excuse == judge.ExcuseStarvation && e.Tolerated != nil {
			t.Errorf("a starved run proves nothing, but may hold with %q", e.Tolerated)
		}
	}
}

func TestTheManualHasTheTableOfExcuses(t *testing.T) {
	const path, begin, end = "../docs/checkers.md", "<!-- generated: excuses -->\n", "<!-- end -->\n"
	page, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	before, rest, _ := strings.Cut(string(page), begin)
	old, after, found := strings.Cut(rest, end)
	switch now := excusePage(); {
	case !found:
		t.Fatalf("%s lacks %q and %q", path, begin, end)
	case *update:
		if err := os.WriteFile(path, []byte(before+begin+now+end+after), 0o644); err != nil {
			t.Fatal(err)
		}
	case old != now:
		t.Errorf("%s is stale: run go test ./checkers -run TableOfExcuses -update", path)
	}
}

// excusePage has one row for each excuse, and one for all kinds with the same rulings.
func excusePage() string {
	var b strings.Builder
	b.WriteString("| excuse | evidence | place | ends when |\n|---|---|---|---|\n")
	var kinds []string
	for _, e := range judge.ExcuseTable() {
		fmt.Fprintf(&b, "| `%s` | %s | %s | %s |\n", e.Excuse, e.Means, e.Place, e.Until)
		kinds = slices.Concat(kinds, e.Tolerated, e.Inconclusive)
	}
	b.WriteString("\n| kinds of anomaly | tolerated with | INCONCLUSIVE with |\n|---|---|---|\n")
	var rows []string
	kindsOf := map[string][]string{}
	for i, kind := range kinds {
		if slices.Contains(kinds[:i], kind) {
			continue
		}
		by := map[Ruling][]string{}
		for _, e := range judge.ExcuseTable() {
			for ruling, of := range map[Ruling][]string{RulingTolerated: e.Tolerated, RulingInconclusive: e.Inconclusive} {
				if slices.Contains(of, kind) {
					by[ruling] = append(by[ruling], "`"+string(e.Excuse)+"`")
				}
			}
		}
		row := strings.Join(by[RulingTolerated], ", ") + " | " + strings.Join(by[RulingInconclusive], ", ")
		if kindsOf[row] == nil {
			rows = append(rows, row)
		}
		kindsOf[row] = append(kindsOf[row], "`"+kind+"`")
	}
	for _, row := range rows {
		fmt.Fprintf(&b, "| %s | %s |\n", strings.Join(kindsOf[row], ", "), row)
	}
	return b.String()
}
