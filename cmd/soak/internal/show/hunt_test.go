package show

import (
	"fmt"
	"strings"
	"testing"

	"soak/history/failure"
	"soak/results/huntreport"
	"soak/results/track"
)

func TestTheLastScreenOfAHuntHasAllThatHarmsOrdinaryClients(t *testing.T) {
	const ordinary, odd, rows = 12, 25, 24
	var findings []huntreport.Finding
	for n := range ordinary + odd {
		var f huntreport.Finding
		f.ID, f.Presence = fmt.Sprint("f", n), track.FirstSeen
		f.Rank, f.Sentence = failure.Loss, strings.Repeat("word ", 50)
		f.Facts.Title = fmt.Sprintf("bug %d: %s", n, strings.Repeat("long ", 20))
		if n >= ordinary {
			f.Facts.Odd = "version 0"
		}
		findings = append(findings, f)
	}
	var r huntreport.Result
	r.Conclude(findings)
	lines := Hunt(Style{Columns: 80}, &r, "report.html")
	screen := strings.Join(lines[len(lines)-rows:], "\n")
	for n := range ordinary + odd {
		if isShown := strings.Contains(screen, fmt.Sprintf("lost data        bug %d:", n)); isShown != (n < ordinary) {
			t.Fatalf("bug %d is on the last screen: %v\n%s", n, isShown, screen)
		}
	}
}
