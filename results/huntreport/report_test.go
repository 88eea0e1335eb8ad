package huntreport

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"soak/history/failure"
	"soak/results"
	"soak/results/listing"
	"soak/results/track"
)

func titles(r *Result) string {
	var all []string
	for _, f := range r.Failures {
		all = append(all, f.Title()+strings.Repeat("+", len(f.Also)))
	}
	return strings.Join(all, " ")
}

func TestFindingsJoinAndSort(t *testing.T) {
	const alias = "Fetch UNKNOWN_SERVER_ERROR"
	finding := func(id string, presence track.Presence, aliases ...string) Finding {
		f := found(id, failure.Slow, failure.Facts{})
		f.Presence, f.Aliases = presence, aliases
		return f
	}
	fresh := func(id string, aliases ...string) Finding { return finding(id, track.FirstSeen, aliases...) }
	accepted := func(f Finding) Finding { f.Accepted = "ana"; return f }
	bug := func(f Finding) Finding { f.KnownBug = "KAFKA-1"; return f }
	loss := func(f Finding) Finding { f.Rank = failure.Loss; return f }
	for name, c := range map[string]struct {
		findings []Finding
		want     string
		verdict  listing.Verdict
	}{
		"what is gone, then by harm, and the rest apart": {[]Finding{
			finding("gone", track.Gone), accepted(fresh("accepted")), bug(fresh("x")), loss(finding("old", track.Open)), fresh("slow"), loss(fresh("lost")),
		}, "gone old lost slow KAFKA-1 accepted", listing.Violated},
		"a new name of an old defect": {[]Finding{fresh("new", alias), finding("old", track.Open, alias)}, "old+", listing.Violated},
		"a third finding links two":   {[]Finding{fresh("a"), fresh("b", alias), fresh("c", alias, "a")}, "a++", listing.Violated},
		"one known bug":               {[]Finding{bug(fresh("a")), bug(fresh("b"))}, "KAFKA-1+", listing.Violated},
		"a known bug hides no other":  {[]Finding{bug(fresh("a", alias)), fresh("a", alias)}, "a KAFKA-1", listing.Violated},
		"an accepted one hides none":  {[]Finding{accepted(finding("a", track.Open, alias)), fresh("b", alias)}, "b a", listing.Violated},
		"only accepted and gone":      {[]Finding{accepted(finding("a", track.Open)), finding("b", track.Gone)}, "b a", listing.Holds},
	} {
		if r := concluded(c.findings...); titles(r) != c.want || r.Verdict != c.verdict {
			t.Errorf("%s: %s, %s; want %s, %s", name, titles(r), r.Verdict, c.want, c.verdict)
		}
	}
}

func TestAServersTextStaysText(t *testing.T) {
	const text = "<img src=x>"
	r := Result{Server: text, Label: text, Parts: []Part{{Name: "search", Note: text}}}
	f := found(text, failure.Slow, failure.Facts{})
	f.Folder, f.Reproduce = text, "soak\n"+text
	r.Conclude([]Finding{f})
	dir := t.TempDir()
	if err := r.Write(dir); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{results.ReportFile, results.JUnitFile, results.SummaryFile} {
		written, err := os.ReadFile(filepath.Join(dir, name))
		outsideCode := string(written)
		if name == results.SummaryFile {
			outsideCode = strings.ReplaceAll(outsideCode, "\n    soak "+text, "")
		}
		if err != nil || strings.Contains(outsideCode, text) || !strings.Contains(outsideCode, "&lt;img") {
			t.Errorf("%s: %v\n%s", name, err, written)
		}
	}
}
