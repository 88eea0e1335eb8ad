// Command corpus writes the fixed sequences of the suite. `make corpus` calls it twice, with a
// gate on Apache Kafka in between.
//
//	corpus draw FILE          draws sequences, and writes those that reach the most situations
//	corpus keep FILE GATE     cuts each off before the first difference that the gate has seen
package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"slices"
	"strings"

	"soak/history/failure"
	"soak/protocol/search"
	"soak/protocol/searched"
	"soak/results/scoreboard"
)

const (
	candidates = 3600
	tests      = 256
	brokers    = 3
	// fewestSteps are left of a test that is worth its place.
	fewestSteps = 8
)

func main() {
	var kept []search.Test
	var err error
	switch args := os.Args[1:]; {
	case len(args) == 2 && args[0] == "draw":
		kept, err = draw(context.Background())
	case len(args) == 3 && args[0] == "keep":
		kept, err = keep(args[2])
	default:
		err = errors.New("usage: corpus draw FILE | corpus keep FILE GATE")
	}
	var text bytes.Buffer
	if err == nil {
		err = search.WriteCorpus(&text, kept)
	}
	if err == nil {
		err = os.WriteFile(os.Args[2], text.Bytes(), 0o644)
	}
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(len(kept), "tests")
}

// keep returns the steps in which Kafka has responded as the reference broker does. The suite can
// then show the reference broker's response as Kafka's.
func keep(gateFolder string) ([]search.Test, error) {
	board, err := scoreboard.Open(gateFolder)
	if err != nil {
		return nil, err
	}
	var kept []search.Test
	for _, test := range search.Corpus() {
		if len(test.Steps) == 0 { // it is not stored
			continue
		}
		at := slices.IndexFunc(board.Tests, func(t *scoreboard.Test) bool { return t.Name == test.Name })
		if at < 0 || len(board.Tests[at].Tries) == 0 {
			return nil, fmt.Errorf("the gate has not run %s", test.Name)
		}
		agreed := agreedSteps(board.Tests[at].Tries, len(test.Steps))
		losesRestart := slices.ContainsFunc(test.Steps[agreed:], func(step string) bool { return !strings.HasSuffix(step, "}") })
		if agreed >= fewestSteps && !losesRestart {
			kept = append(kept, search.Test{Name: test.Name, Steps: test.Steps[:agreed]})
		}
	}
	return kept, nil
}

// agreedSteps counts the steps before the first difference of any try.
func agreedSteps(tries []failure.Try, steps int) int {
	for _, try := range tries {
		if !try.IsDecided() {
			return 0
		}
		if try.EndedAt > 0 {
			steps = min(steps, try.EndedAt-1)
		}
		if try.PartedAt > 0 {
			steps = min(steps, try.PartedAt-1)
		}
		for _, s := range try.Symptoms {
			steps = min(steps, max(s.Step-1, 0))
		}
	}
	return steps
}

func draw(ctx context.Context) ([]search.Test, error) {
	offering, err := searched.Embedded(searched.Shape{Brokers: brokers, Seed: 1})
	if err != nil {
		return nil, err
	}
	playing, err := searched.Embedded(searched.Shape{Brokers: brokers, Seed: 1})
	if err != nil {
		return nil, err
	}
	o := search.Options{Server: offering, Second: playing, Replicas: brokers, Restarts: true, Outages: true, Seed: 1, Sequences: candidates}
	return search.Distil(ctx, o, tests)
}
