package campaign

import (
	"flag"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"soak/broker/bugs"
	"soak/history/failure"
	"soak/internal/testkit/longtest"
	"soak/results/known"
)

var (
	pairsOfBugs = flag.Int("pairs", 3, "how many random pairs of bugs to inject")
	otherSeeds  = flag.Int("other-seeds", 0, "on how many further seeds to try the entries for each bug")
)

// mixedLoad is short, and has the workloads and the fault that most injected bugs need.
const mixedLoad = `
election_interval: 2s
intervals: 10
topics: [{name: orders, partitions: 2}]
workloads:
  produce: {rate: 20, producers: 1}
  consume: {readers: 1}
  groups: {members: 2}
  transactions: {producers: 2, pause: 300ms, timeout: 4s, abandon_every: 10s}
faults:
  - {kind: kill, target: "leader(orders-0)", at: 4, for: 1.6 intervals}
`

func findingsWith(t *testing.T, seed uint64, injected ...string) (all []failure.Finding) {
	t.Helper()
	answer := Simulate(Job{Seed: seed, Scenario: mixedLoad, Bugs: injected, Observe: true})
	if answer.Error != "" {
		t.Fatal(answer.Error)
	}
	for _, f := range answer.Findings {
		all = append(all, f.Finding)
	}
	return all
}

// acceptedFile is what soak accept writes for these findings, read back from its text.
func acceptedFile(t *testing.T, findings []failure.Finding, now time.Time) *known.File {
	t.Helper()
	var lines []string
	for _, f := range findings {
		entry := known.EntryFor(&f, "", now)
		if entry.KnownBug == "" {
			entry.Defect = known.DefectOf(&f)
		}
		lines = append(lines, entry.String())
	}
	file, err := known.Parse("known.yaml", []byte("known_failures: ["+strings.Join(lines, ", ")+"]"), now)
	if err != nil {
		t.Fatal(err)
	}
	return file
}

// kindsIn goes by the signatures, which no entry is written from.
func kindsIn(findings ...failure.Finding) (kinds []string) {
	for _, f := range findings {
		for _, s := range f.Signatures {
			if s.Kind != "" {
				kinds = append(kinds, s.Checker+"/"+s.Kind)
			}
		}
	}
	return kinds
}

func TestAcceptingOneBugAcceptsNoKindOfViolationOfAnother(t *testing.T) {
	longtest.Medium(t)
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	alone := map[string][]failure.Finding{}
	shows := func(bug string) bool {
		if _, wasRun := alone[bug]; !wasRun {
			alone[bug] = findingsWith(t, 1, bug)
		}
		return len(alone[bug]) > 0
	}
	random := rand.New(rand.NewPCG(1, 2))
	draw := func() string {
		for {
			if bug := bugs.Catalogue[random.IntN(len(bugs.Catalogue))]; !bug.RealOnly && shows(bug.Name) {
				return bug.Name
			}
		}
	}
	pairs := [][2]string{{"txn-timeout-ignored", "parked-fetch-uncommitted"}, {"timeout-without-markers", "parked-fetch-uncommitted"}}
	for range *pairsOfBugs {
		pairs = append(pairs, [2]string{draw(), draw()})
	}
	refused := 0
	for _, pair := range pairs {
		if !shows(pair[0]) {
			t.Fatalf("%s does not show", pair[0])
		}
		file, ownKinds := acceptedFile(t, alone[pair[0]], now), kindsIn(alone[pair[0]]...)
		for _, f := range alone[pair[0]] {
			if d := file.Accept(&f, "", now); d.By == "" && !f.Incomplete {
				t.Errorf("the entries for %s refuse its own %s: %s", pair[0], f.ID, d.Refused)
			}
		}
		for _, f := range findingsWith(t, 1, pair[:]...) {
			others := slices.DeleteFunc(kindsIn(f), func(kind string) bool { return slices.Contains(ownKinds, kind) })
			if len(others) == 0 {
				continue
			}
			refused++
			if file.AcceptAlike(&f, "", now).By != "" {
				t.Errorf("beside %s, the entries for %s accept %v as a part of %s", pair[1], pair[0], others, f.ID)
			}
		}
	}
	t.Logf("%d pairs had %d failures with a kind that the first bug lacks", len(pairs), refused)
	if refused == 0 {
		t.Error("no second bug has shown")
	}
}

// Entries that are too narrow would keep a gate red. Each refused seed is accepted in turn, as a
// user would do.
func TestAnEntryUsuallyAcceptsItsBugOnOtherSeeds(t *testing.T) {
	if *otherSeeds == 0 {
		t.Skip("make accepted-pairs runs it")
	}
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	refusals := func(accepted, found []failure.Finding) (why []string) {
		file := acceptedFile(t, accepted, now)
		for _, f := range found {
			if d := file.Accept(&f, "", now); d.By == "" {
				why = append(why, f.Words()+": "+d.Refused)
			}
		}
		return why
	}
	var runs, byFirst, byAll int
	for _, bug := range bugs.Catalogue {
		first := findingsWith(t, 1, bug.Name)
		if len(first) == 0 {
			continue
		}
		for _, f := range first {
			if f.Rank > f.OwnRank && f.Damage.Losses == 0 {
				t.Logf("%s: the name %s alone does not accept its consequences %v", bug.Name, f.ID, f.Consequences)
			}
		}
		all := first
		for seed := range uint64(*otherSeeds) {
			found := findingsWith(t, seed+2, bug.Name)
			if len(found) == 0 {
				continue
			}
			runs++
			if refusals(first, found) == nil {
				byFirst++
			}
			if why := refusals(all, found); why != nil {
				t.Logf("%s, seed %d: %q", bug.Name, seed+2, why)
				all = slices.Concat(all, found)
			} else {
				byAll++
			}
		}
	}
	t.Logf("of %d failed runs, the first seed's entries accept %d, and the widened ones %d", runs, byFirst, byAll)
	if 2*byFirst < runs {
		t.Error("the entries refuse their own bug on most seeds")
	}
}
