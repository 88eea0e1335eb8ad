package clusters

import (
	"encoding/json"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"soak/history"
	"soak/internal/input/shard"
	"soak/internal/kafka/extreme"
)

// settingsServer has so many switches. Each value holds.
type settingsServer struct {
	*fake
	switches int
}

func (s settingsServer) Survey() (survey, error) {
	catalogue := &extreme.Catalogue{}
	for i := range s.switches {
		catalogue.Ends = append(catalogue.Ends, extreme.Value{Scope: extreme.Broker, Key: fmt.Sprint("s", i), Text: "true"})
	}
	return survey{Extremes: catalogue}, nil
}

func (s settingsServer) Run(j job) (Result, error) {
	r, err := s.fake.Run(j)
	for _, step := range extreme.Steps(j.Catalogue.Trial(j.Seed).Values) {
		r.Values = append(r.Values, history.TriedValue{Step: step, Outcome: history.ValueHeld})
	}
	return r, err
}

func (s settingsServer) sweep(dir string) schedule {
	o := s.options(dir)
	o.runner, o.ofExtremes, o.Repeat = s, true, 0
	o.header.Scenario = "extremes"
	return o
}

func TestASweepOfExtremesEndsAfterOnePassUnlessItHasTime(t *testing.T) {
	server := settingsServer{newFake(nil), 100}
	o := server.sweep(t.TempDir())
	end, err := runSeeds(o)
	if err != nil || end.Extremes.Tried() != 100 || end.Extremes.Trials != 4 {
		t.Fatalf("%+v: %v", end.Extremes, err)
	}
	server.want(t, 1, 2, 3, 4)

	o.Time = 6 * time.Minute
	end, err = runSeeds(o)
	if err != nil || end.Extremes.Outcomes[history.ValueHeld] != 100 {
		t.Fatalf("a second pass counts values twice: %+v, %v", end.Extremes, err)
	}
	server.want(t, 1, 2, 3, 4, 5, 6)
}

func TestASweepWithoutValuesIsRefused(t *testing.T) {
	_, err := runSeeds(settingsServer{newFake(nil), 0}.sweep(t.TempDir()))
	if err == nil || !strings.Contains(err.Error(), "no value to try") {
		t.Errorf("got %v", err)
	}
}

func TestShardsOfExtremesTryEachValueBetweenThem(t *testing.T) {
	var dirs []string
	for number := 1; number <= 3; number++ {
		server := settingsServer{newFake(nil), 100}
		o := server.sweep(t.TempDir())
		o.runner = filed{server, o.dir, new(atomic.Bool)}
		o.Shard = shard.Part{Number: number, Of: 3}
		o.manifest = (&Campaign{header: o.header}).manifest(o)
		if _, err := runSeeds(o); err != nil || len(server.ran) > 2 {
			t.Fatalf("shard %d ran %v: %v", number, server.ran, err)
		}
		dirs = append(dirs, o.dir)
	}
	if merged, lacking := merge(t, dirs...); merged.Extremes.Tried() != 100 || lacking != "" {
		t.Errorf("%+v; it lacks %q", merged.Extremes, lacking)
	}
}

func TestPodsGetOnePassOfExtremes(t *testing.T) {
	server := settingsServer{newFake(nil), 100}
	header := server.sweep("").header
	shown, _ := server.Survey()
	remote := func(tasks []Task, _ json.RawMessage, back func(Task, Returned) error) error {
		for _, task := range tasks {
			made := &Made{Header: header, Entry: entry{Survey: &shown}}
			if !task.Survey {
				r, _ := server.Run(job{Seed: task.Seed, Catalogue: shown.catalogue()})
				made.Entry = entry{Result: &r}
			}
			if err := back(task, Returned{Made: made}); err != nil {
				return err
			}
		}
		return nil
	}
	o := Options{From: 1, Time: time.Hour, Progress: func(*Tally, *Result) {}}
	if _, err := RunRemote(t.TempDir(), nil, o, remote); err != nil {
		t.Fatal(err)
	}
	server.want(t, 1, 2, 3, 4)
}
