package history

import (
	"errors"
	"testing"
)

func TestOnlyAFailedWriteOfOperationsCutsTheHistory(t *testing.T) {
	for _, open := range []func(string) (*Recorder, error){NewRecorder, NewPackedRecorder} {
		for _, want := range []bool{true, false} {
			r, err := open(t.TempDir())
			if err != nil {
				t.Fatal(err)
			}
			broken := r.events
			if want {
				broken = r.operations
			}
			broken.file.Close()
			if err := r.Close(); err == nil || errors.Is(err, ErrHistoryCut) != want {
				t.Errorf("%v: want a cut history: %t", err, want)
			}
		}
	}
}

func TestAnOlderRunsCutHistoryIsRecognized(t *testing.T) {
	for text, want := range map[string]bool{"recording to history.jsonl.zst: full": true, "recording to events.jsonl: full": false} {
		dir := t.TempDir()
		if err := WriteRun(dir, &Run{Format: PlainFormat, ID: "r1", Nodes: 3, HarnessError: text}); err != nil {
			t.Fatal(err)
		}
		if run, err := ReadRun(dir); err != nil || run.HistoryCut != want {
			t.Errorf("%s: %+v, %v", text, run, err)
		}
	}
}
