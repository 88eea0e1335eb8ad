package browser

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"soak/history"
	page "soak/results/report"
)

// withGroup draws a minute in which a group has a member of each colour, and commits nothing of
// seven records.
func withGroup(t *testing.T) string {
	t.Helper()
	const start, second = int64(1_700_000_000e9), int64(1e9)
	dir := t.TempDir()
	rec, err := history.NewRecorder(dir)
	if err != nil {
		t.Fatal(err)
	}
	put := func(client string, at int64, p history.Payload) {
		rec.Operation(&history.Operation{ID: "g", Client: client, Invoke: start + at*second, Outcome: history.OK, Library: history.FranzGo, Tagged: history.Tag(p)})
	}
	for n := range int32(8) {
		name := fmt.Sprint("readers-", n)
		put(name, 1, &history.MemberOp{Group: "readers", Change: history.MemberStarted, Protocol: history.ProtocolEager, Topics: []string{"orders"}})
		put(name, 2, &history.AssignmentOp{Attempt: history.Attempt{Request: history.RequestSyncGroup}, Membership: history.Membership{Group: "readers"},
			Partitions: []history.TopicPartition{{Topic: "orders", Partition: n}}})
	}
	rec.Operation(&history.Operation{ID: "p", Invoke: start + 3*second, Complete: start + 3*second, Outcome: history.OK,
		Produce: &history.ProduceOp{Topic: "orders", Count: 1, Offsets: []int64{6}}})
	put("readers-1", 30, &history.MemberOp{Group: "readers", Change: history.MemberStalled})
	put("readers-2", 40, &history.MemberOp{Group: "readers", Change: history.MemberCrashed})
	put("txn", 59, &history.TransactionOp{Txn: history.TxnID{Producer: 1, Number: 1}, Result: history.TxnCommitted})
	if err := rec.Close(); err != nil {
		t.Fatal(err)
	}
	html, err := page.Draw(page.Input{Dir: dir, Run: &history.Run{Payloads: []history.PayloadUse{{Kind: history.KindMember}},
		Phases: []history.Phase{{Name: "steady", Start: start, End: start + 60*second}}}})
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(dir, "report.html")
	if err := os.WriteFile(file, html, 0o644); err != nil {
		t.Fatal(err)
	}
	return file
}

func TestGroupsCanBeReadOnAPhone(t *testing.T) {
	file := withGroup(t)
	for _, dark := range []bool{false, true} {
		v := narrow
		v.dark = dark
		b := open(t, file, v)
		b.shot(fmt.Sprintf("groups-dark-%v", dark))
		if bad := append(js[[]string](b, contrast), js[[]string](b, overlaps)...); len(bad) > 0 {
			t.Errorf("dark %v, hard to read: %s", dark, strings.Join(bad, "\n"))
		}
		if over := js[float64](b, `document.documentElement.scrollWidth - innerWidth`); over > 0 {
			t.Errorf("the page is %.0f px wider than the window", over)
		}
	}
}

func TestHoverShowsTheLag(t *testing.T) {
	b := open(t, withGroup(t), wide)
	at := js[[]float64](b, `(() => { const lane = document.querySelector(".values"); lane.scrollIntoView({block: "center", behavior: "instant"});
		const r = lane.getBoundingClientRect(); return [r.left + r.width / 2, r.top + r.height / 2] })()`)
	b.run(chromedp.MouseEvent("mouseMoved", at[0], at[1]))
	if text := js[string](b, `document.querySelector(".readout").innerText`); !strings.Contains(text, "7 records of lag") {
		t.Errorf("under the pointer stands %q", text)
	}
}
