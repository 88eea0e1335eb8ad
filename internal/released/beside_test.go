package released

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"soak/campaign"
	"soak/campaign/gate"
	"soak/internal/kafka/survey"
	"soak/results/ledger"
)

func contents(t *testing.T, path ...string) []byte {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// isWhole checks that what was read has every value of the stored JSON.
func isWhole(t *testing.T, stored []byte, read any) {
	t.Helper()
	again, err := json.Marshal(read)
	var was, is any
	if err != nil || json.Unmarshal(stored, &was) != nil || json.Unmarshal(again, &is) != nil {
		t.Fatalf("%s was read as %s, %v", stored, again, err)
	}
	kept := leaves("", is)
	for _, leaf := range leaves("", was) {
		if !slices.Contains(kept, leaf) {
			t.Errorf("%T has lost %s", read, leaf)
		}
	}
}

func leaves(path string, value any) (all []string) {
	switch v := value.(type) {
	case map[string]any:
		for name, field := range v {
			all = append(all, leaves(path+"."+name, field)...)
		}
	case []any:
		for i, element := range v {
			all = append(all, leaves(fmt.Sprintf("%s[%d]", path, i), element)...)
		}
	default:
		all = append(all, fmt.Sprintf("%s = %v", path, v))
	}
	return all
}

func TestTheHistoryOutlivesItsFolders(t *testing.T) {
	stored, parent := contents(t, fifth, ledger.File), t.TempDir()
	if err := os.WriteFile(filepath.Join(parent, ledger.File), stored, 0o644); err != nil {
		t.Fatal(err)
	}
	book, err := ledger.Renew(parent, ledger.Options{})
	if err != nil || len(book.Runs) != 2 || len(book.Problems) > 0 {
		t.Fatalf("%+v, %v", book, err)
	}
	for i, line := range slices.Collect(bytes.Lines(stored)) {
		isWhole(t, line, book.Runs[i])
	}
	if !bytes.Contains(contents(t, parent, ledger.PageFile), []byte("non-leader-checks")) {
		t.Error("the page lacks the failure")
	}
}

func TestTheSurveyIsReadWhole(t *testing.T) {
	stored := contents(t, fifth, survey.File)
	var s survey.Survey
	if err := json.Unmarshal(stored, &s); err != nil || len(s.Brokers) != 3 {
		t.Fatalf("%+v, %v", s, err)
	}
	isWhole(t, stored, s)
}

func TestTheJournalHasAllItsSeeds(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(filepath.Join(fifth, "campaign"))); err != nil {
		t.Fatal(err)
	}
	lines := slices.Collect(bytes.Lines(contents(t, dir, campaign.JournalFile)))
	var header campaign.Header
	if err := json.Unmarshal(lines[0], &header); err != nil {
		t.Fatal(err)
	}
	isWhole(t, lines[0], header)
	for _, line := range lines[1:] {
		var a campaign.Answer
		if err := json.Unmarshal(line, &a); err != nil {
			t.Fatal(err)
		}
		isWhole(t, line, a)
	}
	m, err := campaign.Merge(campaign.Options{Dir: dir, Header: header})
	if err != nil {
		t.Fatal(err)
	}
	rows := m.Tally().Rows()
	if err := m.Close(); err != nil || len(rows) != 1 || rows[0].ID != "non-leader-checks" || len(rows[0].Seeds) != 3 {
		t.Errorf("%+v, %v", rows, err)
	}
}

func TestTheExportedGateOpensAndItsFileStillAcceptsItsRun(t *testing.T) {
	z, err := zip.OpenReader(filepath.Join(fifth, "gate.zip"))
	if err != nil {
		t.Fatal(err)
	}
	defer z.Close()
	g, err := gate.Import(t.TempDir(), &z.Reader, 64<<20)
	if err != nil || len(g.Folders()) != 1 {
		t.Fatalf("%+v, %v", g, err)
	}
	isWhole(t, contents(t, g.Dir, "gate.json"), g.Result)
	folder, err := g.Run(g.Folders()[0])
	if err != nil {
		t.Fatal(err)
	}
	report, err := folder.Report()
	if err != nil {
		t.Fatal(err)
	}

	now := time.Date(2026, 12, 30, 0, 0, 0, 0, time.UTC)
	p, err := gate.Load(filepath.Join(fifth, "gate.yaml"), now)
	if err != nil {
		t.Fatal(err)
	}
	again, err := p.Run(gate.Options{
		Do:  func(j gate.Job) gate.Done { return gate.Done{Seed: j.Seed, Report: report} },
		Now: func() time.Time { return now }, Seed: func() uint64 { return 1 }, Stopped: func() string { return "" }, Save: func(*gate.Result) error { return nil },
	})
	if err != nil || again.Exit != 0 || len(again.Known) != 2 || again.Known[0].Runs != 1 || again.Known[1].Runs != 0 {
		t.Errorf("%+v, %v", again, err)
	}
}
