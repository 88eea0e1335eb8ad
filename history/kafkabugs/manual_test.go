package kafkabugs

import (
	"cmp"
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
	"testing"

	"soak/internal/testkit/doctable"
)

// protection names the releases with the fix, and what else helps.
func (b Bug) protection() string {
	if b.fixed == (release{}) {
		return cmp.Or(b.safe, "nothing known")
	}
	words := "**" + strings.Join(b.fixes(), ", ") + "**"
	if b.safe != "" {
		words += ", or " + b.safe
	}
	return words
}

// end puts the bugs of the newest releases first.
func (b Bug) end() []int {
	fixed := cmp.Or(b.fixed, release{math.MaxInt})
	return fixed[:]
}

func (b Bug) showing() string {
	words := doctable.Code(b.showingCommand())
	if b.unshown {
		words += " †"
	}
	if b.note != "" {
		words += ", " + b.note
	}
	return words
}

func TestManualListsTheBugs(t *testing.T) {
	const page = "docs/kafka-bugs.md"
	rows := doctable.New("bug", "what happens", "since", "to be safe", "`soak …`")
	worstFirst := slices.SortedStableFunc(slices.Values(table), func(a, b Bug) int {
		return cmp.Or(cmp.Compare(b.harm, a.harm), slices.Compare(b.end(), a.end()))
	})
	for i, b := range worstFirst {
		if i == 0 || b.harm != worstFirst[i-1].harm {
			rows.Row("**"+b.harm.Words()+"**", "", "", "", "")
		}
		rows.Row(b.ID, b.What, b.oldest(), b.protection(), b.showing())
	}
	shown, tickets := countShown()
	const count = "Runs on unchanged Kafka have shown %d of these %d bugs, and %d of those have a `KAFKA-` ticket.\n\n"
	doctable.Check(t, page, "bugs", fmt.Sprintf(count, shown, len(table), tickets)+rows.String())
}

func TestManualCountsTheBugsInTheReadme(t *testing.T) {
	const count = "Runs on unchanged Kafka have shown [%d bugs](docs/kafka-bugs.md). " +
		"Of these, %d have a ticket; the rest are model-labelled: no person has confirmed them.\n"
	shown, tickets := countShown()
	doctable.Check(t, "README.md", "count of bugs", fmt.Sprintf(count, shown, tickets))
}

// countShown counts the bugs that a run has shown on unchanged Kafka, and how many of them have a
// ticket.
func countShown() (shown, tickets int) {
	for _, b := range table {
		if b.unshown {
			continue
		}
		shown++
		if strings.HasPrefix(b.ID, "KAFKA-") {
			tickets++
		}
	}
	return shown, tickets
}

func TestEachBugSaysWhatShowsIt(t *testing.T) {
	ids := map[string]bool{}
	for _, b := range table {
		if ids[b.ID] || b.harm == 0 || b.seen == "" || (b.scenario == "") == (b.command == "") {
			t.Errorf("%s needs an id of its own, a harm, a release, and either a scenario or a command", b.ID)
		}
		ids[b.ID] = true
		if b.scenario == "" {
			continue
		}
		if _, err := os.Stat("../../chaos/scenario/" + strings.Fields(b.scenario)[0] + ".yaml"); err != nil {
			t.Errorf("%s: %v", b.ID, err)
		}
	}
}
