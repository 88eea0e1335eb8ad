package main

import (
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

const declarations = `
type Kind int
const Kill Kind = 1
type Fault struct { Kind Kind; Node int; Next *Fault }
func (f *Fault) Heal(force bool) error { return nil }
type Sink interface { Put(Fault); Closer() interface{ Close() } }
type List[T any] struct { Items []T }
func (l *List[T]) Last() T { return l.Items[0] }
`

const runner = `package run
import ("m/chaos"; "m/internal/stats")
func Run(map[chaos.Kind]chaos.Sink, ...*chaos.Fault) (l chaos.List[chaos.Fault], s stats.Stats) { return }
`

const stats = "package stats\ntype Stats struct { Acked int }\n"

var released = map[string]string{
	"chaos/a.go":          "package chaos" + declarations,
	"run/a.go":            runner,
	"internal/stats/a.go": stats,
}

// In moved, the public types are behind aliases, and the internal one has another path.
var moved = map[string]string{
	"chaos/a.go": `package chaos
import "m/internal/fault"
type Kind = fault.Kind
const Kill = fault.Kill
type Fault = fault.Fault
type Sink = fault.Sink
type List[T any] = fault.List[T]
`,
	"internal/fault/a.go":     "package fault" + declarations,
	"run/a.go":                strings.ReplaceAll(runner, "m/internal", "m/run/internal"),
	"run/internal/stats/a.go": stats,
}

// module writes the files, with one text replaced.
func module(t *testing.T, files map[string]string, from, to string) string {
	t.Helper()
	tree := fstest.MapFS{"go.mod": {Data: []byte("module m\ngo 1.26\n")}}
	for name, text := range files {
		tree[name] = &fstest.MapFile{Data: []byte(strings.ReplaceAll(text, from, to))}
	}
	dir := t.TempDir()
	if err := os.CopyFS(dir, tree); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestAMoveIsNoBreakAndHidesNone(t *testing.T) {
	old := module(t, released, "", "")
	for _, c := range []struct {
		name     string
		files    map[string]string
		from, to string
		want     []string
	}{
		{"no change", released, "", "", nil},
		{"a move", moved, "", "", nil},
		{"a new field", moved, "Node int;", "Node, Disk int;", nil},
		{"a renamed function", released, "func Run", "func Start", []string{"m/run.Run: removed"}},
		{"a move without an alias", moved, "const Kill = fault.Kill", "", []string{"m/chaos.Kill: removed"}},
		{"a removed field", moved, "Node int;", "", []string{"m/chaos.Fault.Node: removed"}},
		{"a changed field", moved, "Node int;", "Node int32;", []string{"m/chaos.Fault.Node: changed from int to int32"}},
		{"a removed method", moved, "Heal", "heal", []string{"(*m/chaos.Fault).Heal: removed"}},
		{"a changed method", moved, "force bool", "", []string{"(*m/chaos.Fault).Heal: changed from func(bool) error to func() error"}},
		{"a wider interface", moved, "Put(Fault)", "Put(Fault); Flush()", []string{"m/internal/fault.Sink.Flush: added"}},
		{"a field of a generic type", moved, "Items", "All", []string{"m/chaos.List.Items: removed"}},
		{"a field of an internal type in a signature", moved, "Acked", "Sent", []string{"m/internal/stats.Stats.Acked: removed"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			if got, err := breaks(old, module(t, c.files, c.from, c.to)); err != nil || !slices.Equal(got, c.want) {
				t.Errorf("got %q, %v; want %q", got, err, c.want)
			}
		})
	}
}

func TestATreeThatDoesNotCompileDoesNotPass(t *testing.T) {
	broken := module(t, released, "Node int", "Node missing")
	if _, err := breaks(broken, broken); err == nil {
		t.Error("no error")
	}
}
