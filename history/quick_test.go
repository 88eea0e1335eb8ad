package history

import (
	"encoding/json"
	"reflect"
	"testing"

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

// sameOperation fails if quickOperation reads a line, and encoding/json reads it otherwise.
func sameOperation(t *testing.T, line []byte) (read bool) {
	t.Helper()
	got, want := quickOperation(line), new(Operation)
	if got == nil {
		return false
	}
	if err := json.Unmarshal(line, want); err != nil || !reflect.DeepEqual(want, got) {
		t.Fatalf("%s: %v\n%s", line, err, cmp.Diff(want, got))
	}
	return true
}

// sameEvent is the same for quickEvent.
func sameEvent(t *testing.T, line []byte) (read bool) {
	t.Helper()
	got, read := quickEvent(line)
	if !read {
		return false
	}
	if want, ok, err := parseAnyEvent(line); !ok || !reflect.DeepEqual(want, got) {
		t.Fatalf("%s: %v\n%s", line, err, cmp.Diff(want, got))
	}
	return true
}

// A field that quickjson does not know would make every run slow, and no other test fail.
func TestEveryFieldOfAnOperationTakesTheQuickWay(t *testing.T) {
	for _, op := range ofEachKind() {
		check := func(path string) {
			want, _ := json.Marshal(op)
			got, err := AppendOperation([]byte("before"), op)
			if err != nil || string(got) != "before"+string(want) {
				t.Errorf("%s: %v\n got %s\nwant %s", path, err, got, want)
			}
			if !sameOperation(t, want) {
				t.Errorf("%s: left to encoding/json: %s", path, want)
			}
		}
		if op.Meta != nil { // the few that have configs, a map, are left to encoding/json
			check("Operation.Meta")
		} else {
			eachfield.Vary(op, check)
		}
	}
}

func TestEveryFieldOfAnEventTakesTheQuickWay(t *testing.T) {
	for _, kind := range kinds {
		e := &Event{Node: 1, Boot: 2, Seq: 3, Time: 4, Body: reflect.New(kind).Interface().(Body)}
		eachfield.Vary(e, func(path string) {
			for _, line := range [][]byte{AppendEvent(nil, e), AppendLogLine(nil, e)} {
				if !sameEvent(t, line) {
					t.Errorf("%s: left to encoding/json: %s", path, line)
				}
			}
		})
	}
}

func FuzzQuickRecords(f *testing.F) {
	for _, op := range ofEachKind() {
		line, _ := json.Marshal(op)
		f.Add(line)
	}
	for _, kind := range kinds {
		e := &Event{Body: reflect.New(kind).Interface().(Body)}
		f.Add(AppendEvent(nil, e))
		f.Add(AppendLogLine(nil, e))
	}
	f.Add([]byte(`{,"payload":{"member":{}}}`))
	f.Fuzz(func(t *testing.T, line []byte) {
		sameOperation(t, line)
		sameEvent(t, line)
	})
}
