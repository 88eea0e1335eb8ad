package runspec

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestAStoredCommandGivesFieldsOrNothing(t *testing.T) {
	for command, want := range map[string]string{
		"soak --json run --nodes 5 -q -- my.yaml":        "run my.yaml --nodes 5",
		"soak run upgrade --to 4.4.0 --back=false":       "run upgrade --to release=4.4.0",
		"soak run --bootstrap-server a:1 --nodes n.yaml": "run --bootstrap a:1 --commands n.yaml",
		"soak run --set a=1,b=2 --set a=3 --seed 0x10":   "run --seed 16 --set a=3 --set b=2",
		"soak run -- --set":                              "run ./--set",
		"soak app --input a,b --join -v -- ./x --set y":  "app --input a,b --join -- ./x --set y",

		"soak run -- takeover --set soak=program": "",
		"soak run --read program":                 "",
		"soak run --seed many":                    "",
		"soak app --input a ./x":                  "",
		"soak gate run":                           "",
		"cluster.test -test.run run -test.v":      "",
	} {
		got := ""
		if s, known := Parse(strings.Fields(command)); known {
			got = strings.Join(s.Words(), " ")
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", command, got, want)
		}
	}
}

// Whatever a stranger's command is, its printed form asks for the same run again.
func FuzzParse(f *testing.F) {
	f.Add("soak run a.yaml --set a=b,c=d --bug x --seed 1 --bootstrap a,b")
	f.Add(`soak app --header a=b,c --error "a=b=c" --input a,b -- x -- y`)
	f.Fuzz(func(t *testing.T, line string) {
		first, known := Parse(strings.Split(line, " "))
		if !known {
			return
		}
		second, known := Parse(append([]string{"soak"}, first.Words()...))
		if d := cmp.Diff(first.App.Command, second.App.Command); known && (d != "" || first.Profile != second.Profile || first.Config != second.Config) {
			t.Errorf("%q became %q", first.Words(), second.Words())
		}
	})
}
