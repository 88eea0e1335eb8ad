package journal

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
)

func TestAReleasedJournalOfAServerOpens(t *testing.T) {
	opensWhole(t, "../../../internal/released/testdata/0.5.0/servers", 1)
	opensWhole(t, "../../../internal/released/testdata/0.7.0/sweep", 2)
}

func opensWhole(t *testing.T, dir string, want int) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(dir, File))
	if err != nil {
		t.Fatal(err)
	}
	var h Header
	strict := json.NewDecoder(bytes.NewReader(text))
	strict.DisallowUnknownFields()
	if err := strict.Decode(&h); err != nil || h.Profile != "black-box" {
		t.Fatalf("%+v, %v", h, err)
	}
	entries := 0
	if err := Read(dir, h, func(*json.RawMessage) error { entries++; return nil }); err != nil || entries != want {
		t.Errorf("%d entries, %v", entries, err)
	}
}
