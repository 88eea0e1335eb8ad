package history

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// commitOp borrows its words from another kind.
type commitOp struct {
	AutoCreateOp
	Offset int64 `json:"offset"`
}

func (*commitOp) PayloadKind() PayloadKind { return "test-commit" }

func (c *commitOp) Validate() error {
	if c.Offset < 0 {
		return errors.New("a negative offset")
	}
	return nil
}

func registerCommits(t testing.TB) {
	before := payloads
	t.Cleanup(func() { payloads = before })
	RegisterPayload(func() Payload { return new(commitOp) })
}

func TestPayloadsKeepTheirFieldsAndTheirPlace(t *testing.T) {
	registerCommits(t)
	sent := &Operation{ID: "p1", Outcome: OK, Produce: &ProduceOp{Topic: "t", Count: 1, Offsets: []int64{7}}}
	want := []*Operation{sent, {ID: "c1", Outcome: OK, Tagged: Tag(&commitOp{AutoCreateOp{Topic: "t"}, 1 << 60})}, sent}
	for packed, f := range map[bool]form{false: plainForm, true: packedForm} {
		dir := t.TempDir()
		r, err := newRecorder(dir, f)
		if err != nil {
			t.Fatal(err)
		}
		for _, op := range want {
			r.Operation(op)
		}
		if err := r.Close(); err != nil {
			t.Fatal(err)
		}
		var got []*Operation
		_, err = ReadFolder(dir, Handler{Operation: func(op *Operation) error { got = append(got, op); return nil }})
		if diff := cmp.Diff(want, got); err != nil || diff != "" {
			t.Errorf("packed %t: %v\n%s", packed, err, diff)
		}
	}
}

func TestAReaderNamesTheKindThatItLacks(t *testing.T) {
	dir := t.TempDir()
	if err := WriteRun(dir, &Run{Format: PlainFormat, Payloads: []PayloadUse{{Kind: "test-commit"}}}); err != nil {
		t.Fatal(err)
	}
	if _, err := ReadRun(dir); !errors.Is(err, ErrNewerFormat) || !strings.Contains(err.Error(), `"test-commit"`) {
		t.Errorf("without the kind: %v", err)
	}
	registerCommits(t)
	if run, err := ReadRun(dir); err != nil || run.Format != PayloadFormat {
		t.Errorf("with the kind: %+v, %v", run, err)
	}
}

var damagedPayloads = map[string]string{
	`{}`:                             "of 0 kinds",
	`null`:                           "of 0 kinds",
	`{"test-commit":{},"other":{}}`:  "of 2 kinds",
	`{"test-commit":{}},"meta":{}`:   "of 2 kinds",
	`{"other":{}}`:                   `does not know operations of the kind "other"`,
	`{"test-commit":{"offset":"x"}}`: `of the kind "test-commit"`,
	`{"test-commit":{"offset":-1}}`:  "a negative offset",
}

func withPayload(payload string) []byte { return []byte(`{"outcome":"ok","payload":` + payload + `}`) }

func TestDamagedPayloadsAreRefused(t *testing.T) {
	registerCommits(t)
	for payload, want := range damagedPayloads {
		if _, err := ParseOperation(withPayload(payload)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", payload, err, want)
		}
	}
}

func FuzzPayload(f *testing.F) {
	registerCommits(f)
	f.Add(`{"test-commit":{"offset":1}}`)
	for payload := range damagedPayloads {
		f.Add(payload)
	}
	f.Fuzz(func(t *testing.T, payload string) {
		op, err := ParseOperation(withPayload(payload))
		if err != nil {
			return
		}
		line, err := json.Marshal(op)
		if again, reread := ParseOperation(line); err != nil || reread != nil || !cmp.Equal(op.Tagged, again.Tagged) {
			t.Errorf("%s does not survive: %v, %v", line, err, reread)
		}
	})
}
