package catalogue

import (
	"context"
	"reflect"
	"slices"
	"strings"
	"testing"

	"soak/history"
	"soak/internal/input/yamlfile"
	"soak/workloads/gen"
	"soak/workloads/lane"
	"soak/workloads/workload"
)

var everything = []workload.Feature{workload.Groups, workload.Transactions}

// idle has no clients. The other settings add some to it.
type idle struct{ N int }

func (s *idle) Fields(o *workload.Fields) { workload.Number(o, "n", &s.N, 1, 0, 100) }
func (*idle) On() bool                    { return true }
func (*idle) Explain() string             { return "" }

type acting struct{ idle }

func (*acting) Actor(*workload.Env) (workload.Actor, error) { return nil, nil }

type lanes struct{ idle }

func (*lanes) Lanes(lane.Site) []lane.Lane { return nil }

type ofGroups struct{ lanes }

func (*ofGroups) Requires() []workload.Feature { return []workload.Feature{workload.Groups} }

type sending struct{ workload.Produce }

func (*sending) Send(context.Context, *workload.Env, *history.Operation) {}

func empty[T any, P interface {
	*T
	workload.Settings
}]() workload.Settings {
	return P(new(T))
}

func drawLanes(r *gen.Rand, _ workload.Sketch) workload.Settings {
	s := new(lanes)
	s.N = r.Between(1, 100)
	return s
}

// register adds a workload for one test.
func register(t *testing.T, k workload.Kind) {
	old := Kinds()
	t.Cleanup(func() { kinds = old })
	Register(k)
}

// drawAll returns the settings of the drawn workloads, by name.
func drawAll(d Drawing) map[string]workload.Settings {
	drawn := map[string]workload.Settings{}
	for _, c := range d.Draw() {
		drawn[c.Name] = c.Settings
	}
	return drawn
}

func TestEveryEntryHasItsClients(t *testing.T) {
	for _, k := range kinds {
		if err := check(k); err != nil {
			t.Errorf("%s %v", k.Name, err)
		}
	}
}

func TestEntriesWithoutTheirClientsAreRefused(t *testing.T) {
	for _, c := range []struct {
		kind workload.Kind
		want string
	}{
		{workload.Kind{}, "no New"},
		{workload.Kind{New: empty[idle]}, "no real clients"},
		{workload.Kind{New: empty[acting], Simulated: true}, "no simulated clients"},
		{workload.Kind{New: empty[sending], Simulated: true}, "no simulated clients"},
		{workload.Kind{New: empty[lanes], DrawSimulated: workload.Draw{Settings: drawLanes}}, "not Simulated"},
		{workload.Kind{New: empty[lanes], DrawReal: workload.Draw{OneIn: 2}}, "without Settings"},
	} {
		if err := check(c.kind); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("got %v, want %q", err, c.want)
		}
	}
}

func TestANewWorkloadLeavesOtherDrawsAlone(t *testing.T) {
	const seeds = 200
	part := workload.Draw{OneIn: 4, Settings: drawLanes}
	shipped := Kinds()
	register(t, workload.Kind{Name: "new", New: empty[lanes], Simulated: true, DrawSimulated: part, DrawReal: part})
	more, has := Kinds(), 0
	for seed := range uint64(seeds) {
		d := Drawing{Seed: seed, Simulated: seed%2 == 0, Sketch: workload.Sketch{Offered: everything}}
		kinds = shipped
		want := drawAll(d)
		kinds = more
		got := drawAll(d)
		if got["new"] != nil {
			has++
		}
		if delete(got, "new"); !reflect.DeepEqual(got, want) {
			t.Fatalf("seed %d draws %v, and drew %v", seed, got, want)
		}
	}
	if has < seeds/8 || has > seeds/2 {
		t.Errorf("%d of %d seeds have a workload of one in four", has, seeds)
	}
}

func TestWhichWorkloadsASeedGets(t *testing.T) {
	always, asked := workload.Draw{OneIn: 1, Settings: drawLanes}, workload.Draw{Settings: drawLanes}
	register(t, workload.Kind{Name: "rare", New: empty[lanes], DrawReal: asked})
	register(t, workload.Kind{Name: "extra", New: empty[lanes], Extra: true, DrawReal: always})
	register(t, workload.Kind{Name: "members", New: empty[ofGroups], DrawReal: always})
	for _, c := range []struct {
		drawing Drawing
		want    string
	}{
		{Drawing{}, "extra"},
		{Drawing{Simulated: true, Asked: []string{"rare"}}, ""},
		{Drawing{Asked: []string{"rare", "members"}}, "rare extra"},
		{Drawing{NoExtras: true}, ""},
		{Drawing{NoExtras: true, Asked: []string{"extra"}}, "extra"},
		{Drawing{Sketch: workload.Sketch{Offered: everything}}, "extra members"},
	} {
		drawn := drawAll(c.drawing)
		got := slices.DeleteFunc([]string{"rare", "extra", "members"}, func(name string) bool { return drawn[name] == nil })
		if strings.Join(got, " ") != c.want {
			t.Errorf("%+v: got %v, want %q", c.drawing, got, c.want)
		}
	}
}

func TestDrawnSettingsAreValid(t *testing.T) {
	for _, k := range kinds {
		for _, part := range []workload.Draw{k.DrawSimulated, k.DrawReal} {
			for seed := uint64(0); part.Settings != nil && seed < 30; seed++ {
				text := yamlfile.Write(part.Settings(gen.NewRand(seed), workload.Sketch{Offered: everything}).Fields)
				again := k.New()
				if err := yamlfile.Read("drawn.yaml", k.Name, text, again.Fields); err != nil || !again.On() {
					t.Fatalf("%s, seed %d: %v\n%s", k.Name, seed, err, text)
				}
				for _, topic := range workload.NamesOf([]workload.Configured{{Settings: again}}, "").Topics {
					if k.Attached && !slices.Contains(k.Topics, topic) {
						t.Fatalf("%s makes the topic %s, which no cleanup would remove", k.Name, topic)
					}
				}
			}
		}
	}
}
