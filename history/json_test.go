package history

import (
	"bytes"
	"encoding/json"
	"reflect"
	"testing"

	gojson "github.com/goccy/go-json"
	"github.com/google/go-cmp/cmp"

	"soak/internal/testkit/eachfield"
)

// ofEachKind has an operation of each kind.
func ofEachKind() []*Operation {
	all := []*Operation{{Produce: &ProduceOp{}}, {Meta: &MetaOp{}}, {Create: &AutoCreateOp{}}, {Drain: &DrainOp{}}, {Consume: &ConsumeOp{}}}
	for _, p := range payloads {
		all = append(all, &Operation{Tagged: Tag(p.empty())})
	}
	for _, op := range all {
		op.Outcome = OK
	}
	return all
}

// checkOperation fails unless the library reads a line as encoding/json does, and writes it so too.
func checkOperation(t *testing.T, line []byte) {
	t.Helper()
	var got, want Operation
	input := bytes.Clone(line)
	err, wantErr := gojson.Unmarshal(input, &got), json.Unmarshal(line, &want)
	clear(input) // readers use their buffer again
	if (err == nil) != (wantErr == nil) {
		t.Fatalf("%q: error %v, want %v", line, err, wantErr)
	}
	if err != nil {
		return
	}
	if !reflect.DeepEqual(want, got) {
		t.Fatalf("%q:\n%s", line, cmp.Diff(want, got))
	}
	checkWritten(t, &got)
	checkWritten(t, got.Payload())
}

func checkWritten(t *testing.T, record any) {
	t.Helper()
	got, err := gojson.Marshal(record)
	want, wantErr := json.Marshal(record)
	if err != nil || wantErr != nil || !bytes.Equal(got, want) {
		t.Fatalf("got %s, %v\nwant %s, %v", got, err, want, wantErr)
	}
}

// Stored runs must stay the same, byte for byte, whatever a new version of the library does.
func TestEveryFieldOfAnOperationIsCodedAsByTheStandardLibrary(t *testing.T) {
	for _, op := range ofEachKind() {
		check := func(path string) {
			line, err := json.Marshal(op)
			if err != nil {
				t.Fatal(err)
			}
			checkOperation(t, line)
			var back Operation
			if err := gojson.Unmarshal(line, &back); err != nil || !reflect.DeepEqual(op, &back) {
				t.Errorf("%s: %v\n%s", path, err, cmp.Diff(op, &back))
			}
		}
		if op.Meta != nil { // Vary cannot change its map
			check("Operation.Meta")
		} else {
			eachfield.Vary(op, check)
		}
	}
}

func FuzzOperationAgainstTheStandardLibrary(f *testing.F) {
	for _, op := range ofEachKind() {
		line, _ := json.Marshal(op)
		f.Add(line)
	}
	f.Add([]byte(`{,"payload":{"member":{}}}`))
	f.Add([]byte(`{"id":"<\u2028\ud800\b","node":2147483648,"meta":{"configs":{"b":"","a":""}}}`))
	f.Fuzz(checkOperation)
}
