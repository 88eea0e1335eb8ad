package main

import (
	"go/parser"
	"go/token"
	"os"
	"slices"
	"testing"
)

func TestTheChangesOfAFile(t *testing.T) {
	const source = `package p
func f() bool {
	if err != nil || n.Has(bugs.X) { return a < b }
	return ready && end >= hw
}`
	all, err := mutantsOf("p.go", []byte(source))
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, m := range all {
		got = append(got, m.Is)
	}
	want := []string{"((ready) || (end >= hw))", "ready && (true || (end >= hw))", "(true || (ready)) && end >= hw", "end > hw"}
	if !slices.Equal(got, want) {
		t.Errorf("changes %q, want %q", got, want)
	}
	moved, err := mutantsOf("p.go", []byte("// More text.\n"+source))
	if err != nil || moved[0].id() != all[0].id() || all[0].id() == all[1].id() {
		t.Errorf("ids do not follow the changes alone: %v", err)
	}
}

// It also notices a subject that was renamed.
func TestADrawRepeatsAndParses(t *testing.T) {
	t.Chdir("../..")
	first, err := choose(options{n: 30, draw: 1})
	if err != nil {
		t.Fatal(err)
	}
	again, _ := choose(options{n: 30, draw: 1})
	other, _ := choose(options{n: 30, draw: 2})
	if len(first) != 30 || !slices.Equal(first, again) || slices.Equal(first, other) {
		t.Errorf("a draw of %d does not depend on its number alone", len(first))
	}
	for _, m := range first {
		source, err := os.ReadFile(m.File)
		if err == nil {
			_, err = parser.ParseFile(token.NewFileSet(), m.File, m.apply(source), 0)
		}
		if err != nil {
			t.Errorf("%s: %v", m.Is, err)
		}
	}
}
