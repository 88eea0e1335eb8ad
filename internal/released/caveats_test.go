package released

import (
	"archive/zip"
	"path/filepath"
	"testing"
	"time"

	"soak/campaign/gate"
	"soak/checkers"
)

// These runs held in 0.9.0, whose verdicts only named what was unsafe or left out.

func TestTheGateThatPassedAnUnsafeSettingOpensWhole(t *testing.T) {
	p, err := gate.Load(filepath.Join(ninth, "gate.yaml"), time.Date(2027, 1, 5, 0, 0, 0, 0, time.UTC))
	if err != nil || len(p.Entries) != 1 || filepath.Base(p.Entries[0].Config) != "server.properties" {
		t.Fatalf("%+v, %v", p, err)
	}
	z, err := zip.OpenReader(filepath.Join(ninth, "gate.zip"))
	if err != nil {
		t.Fatal(err)
	}
	defer z.Close()
	g, err := gate.Import(t.TempDir(), &z.Reader, 64<<20)
	if err != nil || len(g.Folders()) != 1 {
		t.Fatalf("%+v, %v", g, err)
	}
	isWhole(t, contents(t, g.Dir, "gate.json"), g.Result)
	f, err := g.Run(g.Folders()[0])
	if err != nil {
		t.Fatal(err)
	}
	if c := readsWhole(t, f); c.Report.Outcome != checkers.Violated {
		t.Errorf("today's verdict is %s: %s", c.Report.Outcome, c.Report.Sentence)
	}
}

func TestTheRunThatLeftOutFaultsOpensWhole(t *testing.T) {
	if c := readsWhole(t, open(t, ninth, "shortened")); c.Report.Outcome == checkers.Violated {
		t.Errorf("today's verdict is %s: %s", c.Report.Outcome, c.Report.Sentence)
	}
}
