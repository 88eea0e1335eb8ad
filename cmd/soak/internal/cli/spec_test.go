package cli

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/internal/input/runspec"
)

// awkward has what flags give a meaning to.
const awkward = `--a,b=c "d"`

// knownWords are for the flags that take no other.
var knownWords = map[string]string{
	"driver": "process", "client": "franz-go", "bug": "cached-is-leader", "records": "packed", "expect": "exactly-once", "faults": "hold",
	"label": "a, b", "unguarded": "quorum", "bootstrap": "k:9092",
}

// fillAll gives a value to every field that has a flag, and returns the flags' names.
func fillAll(v reflect.Value) (flags []string) {
	for field, value := range v.Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("flag"), ",")
		if name == "" {
			continue
		}
		text, known := knownWords[name]
		if !known {
			text = name + awkward
		}
		switch flags = append(flags, name); value.Kind() {
		case reflect.String:
			value.SetString(text)
		case reflect.Bool:
			value.SetBool(true)
		case reflect.Pointer:
			value.Set(reflect.ValueOf(new(uint64(1<<64 - 1))))
		case reflect.Slice:
			value.Set(reflect.ValueOf([]string{text}))
		case reflect.Map:
			value.Set(reflect.ValueOf(map[string]string{"list": "a=1,b=2", "quoted": `say "x"`, "plain": "a,b"}))
		default:
			value.SetInt(int64(3 + len(flags)))
		}
	}
	return flags
}

// survives sends a spec through JSON and through a stored command.
func survives(t *testing.T, want runspec.Spec) {
	t.Helper()
	var sent runspec.Spec
	text, err := json.Marshal(want)
	if err == nil {
		err = json.Unmarshal(text, &sent)
	}
	if d := cmp.Diff(want, sent); err != nil || d != "" {
		t.Errorf("JSON: %v %s", err, d)
	}
	stored, known := runspec.Parse(append([]string{"soak"}, want.Words("--out", "x", "-q")...))
	if d := cmp.Diff(want, stored); !known || d != "" {
		t.Errorf("%q: known: %v %s", want.Words(), known, d)
	}
}

// hasOnly fails for a flag that changes a run, and that no spec can carry.
func hasOnly(t *testing.T, c *cobra.Command, flags []string) {
	t.Helper()
	ofOutput := []string{"out", "json", "quiet", "verbose", "metrics-addr", "repeat", "coverage", "known", "help"}
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if !slices.Contains(flags, f.Name) && !slices.Contains(ofOutput, f.Name) {
			t.Errorf("runspec.Spec has no field for --%s of soak %s", f.Name, c.Name())
		}
	})
}

func TestEveryOptionOfARunSurvivesFlagsAndJSON(t *testing.T) {
	want := runspec.Spec{Scenario: "my file.yaml"}
	flags := slices.Concat(fillAll(reflect.ValueOf(&want).Elem()), fillAll(reflect.ValueOf(&want.Shape).Elem()), fillAll(reflect.ValueOf(&want.Cluster).Elem()))
	survives(t, want)

	f := &runFlags{}
	c := f.command(&env{})
	hasOnly(t, c, flags)
	if err := c.ParseFlags(want.Words()[1:]); err != nil {
		t.Fatal(err)
	}
	f.takeSeed(c.Flags())
	f.Scenario, f.Cluster = c.Flags().Arg(0), want.Cluster
	if d := cmp.Diff(want, f.Spec); d != "" {
		t.Error(d)
	}
}

func TestAnAttachedClusterIsTheSameByFlagsAndBySpec(t *testing.T) {
	for _, words := range []string{
		"--bootstrap a:1,b:2 --commands n.yaml --yes id --majority --unguarded quorum --map 1=c:3 --like orders --rate 7 --metadata " +
			"--prefix team. --topic-config a=1,2 --partitions 4 --replication-factor 2 --duration 1m --session-timeout 9s --client franz-go --client-protocol 3.9",
		"--bootstrap-server a:1 --commands n.yaml --keep-topic", "--attach shop --command-config c.properties", "--kubernetes ns/shop --context staging",
	} {
		f, err := runFlagsOf(words)
		if err != nil {
			t.Fatal(err)
		}
		s, _ := runspec.Parse(strings.Fields("soak run " + words))
		got, err := targetOf(s)
		if d := cmp.Diff(f.attach.Target, got, cmpopts.EquateEmpty()); err != nil || d != "" {
			t.Errorf("%s: %v %s", words, err, d)
		}
	}
}

func TestEveryOptionOfAnApplicationSurvivesFlagsAndJSON(t *testing.T) {
	want := runspec.Spec{Driver: "process", Profile: "p", Release: "4.4.0", Image: "i", Config: "c", Set: map[string]string{"a": "b"}, Label: "l", Seed: new(uint64(0))}
	flags := append(fillAll(reflect.ValueOf(&want.App).Elem()), "driver", "profile", "release", "image", "config", "set", "label", "seed", "to")
	want.To = map[string]string{"release": "4.4.1"}
	want.App.Command = []string{"./billing", "--", "--out", "x"}
	survives(t, want)

	var got runspec.Spec
	c := new(runFlags).appCommand(&env{}, func(f *runFlags) (int, error) { got = f.Spec; return 0, nil })
	hasOnly(t, c, flags)
	c.SetArgs(want.Words()[1:])
	if err := c.Execute(); err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Error(d)
	}
}
