package checkers

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "write the tables of excuses into docs/checkers.md")

func TestEachExcuseHasAPlaceAnEndAndKnownKinds(t *testing.T) {
	known := slices.Concat(slices.Collect(maps.Values(factsOfKinds))...)
	seen := map[Excuse]bool{}
	for _, e := range excuseTable() {
		all := slices.Concat(e.tolerated, e.inconclusive)
		if seen[e.Excuse] || e.means == "" || e.place == "" || e.until == "" || len(all) == 0 {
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
	for facts, kinds := range factsOfKinds {
		if strings.Contains(facts, "bound") {
			timed = append(timed, kinds...)
		}
	}
	for _, e := range excuseTable() {
		if !slices.Contains([]Excuse{excuseStall, excuseStarvation, excuseQuota, excuseWarmUp}, e.Excuse) {
			continue
		}
		for _, kind := range slices.Concat(e.tolerated, e.inconclusive) {
			if !slices.Contains(timed, kind) {
				t.Errorf("%s excuses %s, which has no bound in time", e.Excuse, kind)
			}
		}
		if e.Excuse == excuseStarvation && e.tolerated != nil {
			t.Errorf("a starved run proves nothing, but may hold with %q", e.tolerated)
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
	for _, e := range excuseTable() {
		fmt.Fprintf(&b, "| `%s` | %s | %s | %s |\n", e.Excuse, e.means, e.place, e.until)
		kinds = slices.Concat(kinds, e.tolerated, e.inconclusive)
	}
	b.WriteString("\n| kinds of anomaly | tolerated with | INCONCLUSIVE with |\n|---|---|---|\n")
	var rows []string
	kindsOf := map[string][]string{}
	for i, kind := range kinds {
		if slices.Contains(kinds[:i], kind) {
			continue
		}
		by := map[Ruling][]string{}
		for _, r := range rowsByKind()[kind] {
			by[r.ruling] = append(by[r.ruling], "`"+string(r.excuse.Excuse)+"`")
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
