package workload

import (
	"fmt"

	"soak/history"
	"soak/workloads/gen"
)

// Autocreate is the load of topics that are created by their first use.
type Autocreate struct {
	PerMinute int // new topics a minute
}

// Fields implements Settings.
func (a *Autocreate) Fields(o *Fields) {
	Number(o, "per_minute", &a.PerMinute, 60, 0, 6000)
}

// On implements Settings.
func (a *Autocreate) On() bool { return a.PerMinute > 0 }

// Explain implements Settings.
func (a *Autocreate) Explain() string {
	return fmt.Sprintf("%d topics a minute, auto-created through followers", a.PerMinute)
}

// Generator implements Generating.
func (a *Autocreate) Generator(s Site) (Generator, error) {
	g, err := gen.NewAutocreate(gen.AutocreateConfig{Seed: s.Seed, PerMinute: a.PerMinute, Start: s.Start})
	return throughFollowers{g, s.Followers}, err
}

type throughFollowers struct {
	*gen.Autocreate
	followers func() []int32
}

func (g throughFollowers) Next(now int64) ([]*history.Operation, int64) {
	g.SetFollowers(g.followers())
	return g.Autocreate.Next(now)
}
