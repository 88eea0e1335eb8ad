package resources

import (
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"soak/history"
	"soak/internal/input/night"
)

var (
	onKafka    = &history.Run{Nodes: 3, Server: &history.Server{MetadataLog: true, Logged: []string{"heap"}}}
	onBlackBox = &history.Run{Nodes: 3, Server: &history.Server{MemoryGrowth: 64 * mib}}
)

// moment is what a gauge may depend on at the start of a round.
type moment struct {
	round, minutes float64
	topics, recent float64 // deleted so far, and in the round before
	noise          float64 // from 0 to 1
}

// nightOf has rounds that differ fortyfold in the topics that they delete.
func nightOf(seed uint64, rounds int, length time.Duration, g night.Gauge, level func(moment) float64) *night.Journal {
	j, random := &night.Journal{Plan: night.Plan{Rounds: rounds, Length: length, Spared: 2}}, rand.New(rand.NewPCG(seed, 0))
	var m moment
	for n := 1; n <= rounds; n++ {
		m.round, m.minutes, m.noise = float64(n), float64(n)*length.Minutes(), random.Float64()
		r := night.Round{Number: n, Start: int64(n) * int64(length)}
		r.Boot, r.Levels, r.Topics = 1, map[night.Gauge]int64{g: int64(level(m))}, []int64{5, 30, 200}[random.IntN(3)]
		m.recent, m.topics = float64(r.Topics), m.topics+float64(r.Topics)
		j.Done = append(j.Done, r)
	}
	return j
}

// A night is judged after each round, and none of those verdicts may accuse.
func TestAHealthyServerIsNotAccusedOfSlowHarm(t *testing.T) {
	for name, c := range map[string]struct {
		gauge  night.Gauge
		length time.Duration
		level  func(moment) float64
	}{
		"a JVM's resident size": {night.Memory, time.Minute, func(m moment) float64 { return (200 + 30*m.round) * mib }},
		"a heap that warms up": {night.Heap, 10 * time.Minute, func(m moment) float64 {
			return (250 - 200*math.Exp(-m.round/3) + 30*m.noise) * mib
		}},
		"a heap that remembers producers": {night.Heap, 10 * time.Minute, func(m moment) float64 { return (80 + m.round + 40*m.noise) * mib }},
		"one step of a pool":              {night.Threads, 10 * time.Minute, func(m moment) float64 { return 80 + 100*math.Min(1, math.Floor(m.round/8)) + 3*m.noise }},
		"idle threads that linger":        {night.Threads, 30 * time.Second, func(m moment) float64 { return 80 + 20*math.Min(m.minutes, 10) }},
		"files of the last topics":        {night.Stored, time.Minute, func(m moment) float64 { return 40 + 9*m.recent }},
		"logs that are trimmed late":      {night.Disk, 10 * time.Minute, func(m moment) float64 { return 15 * m.round * mib }},
		"latency that follows the load":   {night.Latency, time.Minute, func(m moment) float64 { return 1e6 * (1 + m.recent*m.noise) }},
	} {
		for seed := range uint64(10) {
			j := nightOf(seed, 48, c.length, c.gauge, c.level)
			for ; len(j.Done) > 0; j.Done = j.Done[:len(j.Done)-1] {
				if found, _ := OfNight(onKafka, j); found != nil {
					t.Fatalf("%s, seed %d: %s", name, seed, found[0].Sentence)
				}
			}
		}
	}
}

func TestSlowHarmIsFound(t *testing.T) {
	for name, c := range map[string]struct {
		run    *history.Run
		gauge  night.Gauge
		rounds int
		level  func(moment) float64
	}{
		"resident memory":           {onBlackBox, night.Memory, 12, func(m moment) float64 { return (40 + 14*m.round + 10*m.noise) * mib }},
		"heap after a warm-up":      {onKafka, night.Heap, 48, func(m moment) float64 { return (250 - 200*math.Exp(-m.round/3) + 5*m.round + 30*m.noise) * mib }},
		"a descriptor for a topic":  {onBlackBox, night.Descriptors, 12, func(m moment) float64 { return 10 + m.topics }},
		"three descriptors a round": {onBlackBox, night.Descriptors, 12, func(m moment) float64 { return 4 + 3*m.round }},
		"a stored file for one":     {onKafka, night.Stored, 12, func(m moment) float64 { return 40 + m.topics + 5*m.noise }},
		"threads, from round 800":   {onKafka, night.Threads, 1000, func(m moment) float64 { return 80 + math.Max(0, m.round-800) + 5*m.noise }},
		"goroutines":                {&history.Run{Nodes: 3}, night.Goroutines, 12, func(m moment) float64 { return 50 + 3*m.round }},
		"disk":                      {onKafka, night.Disk, 12, func(m moment) float64 { return 200 * m.round * mib }},
		"restart time":              {onKafka, night.Restart, 48, func(m moment) float64 { return 1e9 * (4 + 2*m.round + 3*m.noise) }},
	} {
		for seed := range uint64(5) {
			found, said := OfNight(c.run, nightOf(seed, c.rounds, time.Minute, c.gauge, c.level))
			if len(found) != 1 || found[0].Facts.Symptom != string(c.gauge) {
				t.Errorf("%s, seed %d: %v; %s", name, seed, found, said)
			}
		}
	}
}

func TestABusierMachineExcusesLatency(t *testing.T) {
	j := nightOf(1, 24, time.Minute, night.Latency, func(m moment) float64 { return 1e6 * m.round * m.round })
	if found, _ := OfNight(onKafka, j); len(found) != 1 || found[0].Nodes != nil {
		t.Errorf("on a steady machine: %v", found)
	}
	for i, r := range j.Done {
		r.Levels[night.Pressure] = int64(3 * i)
	}
	if found, said := OfNight(onKafka, j); found != nil || !strings.Contains(said, "the latency of writes rose, but so did the load of the machine") {
		t.Errorf("on a busier one: %v; %s", found, said)
	}
}

func TestOnlyOneBootIsCompared(t *testing.T) {
	j := nightOf(1, 18, time.Minute, night.Descriptors, func(m moment) float64 { return 50 * m.round })
	j.Done[8].Restarted = true
	if found, said := OfNight(onKafka, j); found != nil || !strings.Contains(said, "too few rounds") || strings.Contains(said, "within bounds") {
		t.Errorf("two boots of nine rounds: %v; %s", found, said)
	}
	j.Done[8].Restarted, j.Done[13].Restarted = false, true
	for _, r := range j.Done[14:] {
		r.Levels[night.Descriptors] = 0
	}
	if found, _ := OfNight(onKafka, j); len(found) != 1 || !slices.Equal(found[0].Nodes, []int32{2}) {
		t.Errorf("a late restart hides the leak: %v", found)
	}
}

func TestTopicsThatWereNotDeletedAreNoLeak(t *testing.T) {
	j := nightOf(1, 12, time.Minute, night.Stored, func(m moment) float64 { return m.topics })
	j.Done[5].Unswept = true
	if found, _ := OfNight(onBlackBox, j); len(found) != 1 {
		t.Errorf("one such round hides the leak: %v", found)
	}
	for i := range j.Done {
		j.Done[i].Unswept = true
	}
	if found, said := OfNight(onBlackBox, j); found != nil || !strings.Contains(said, "leftovers") {
		t.Errorf("%v; %s", found, said)
	}
}

func TestSlowHarmThatWasFoundStaysFound(t *testing.T) {
	// The descriptors rise until they reach the machine's limit.
	whole := nightOf(1, 120, time.Minute, night.Descriptors, func(m moment) float64 { return 50 * math.Min(m.round, 20) })
	for done := 12; done <= len(whole.Done); done++ {
		if found, said := OfNight(onKafka, &night.Journal{Plan: whole.Plan, Done: whole.Done[:done]}); len(found) != 1 {
			t.Fatalf("after %d rounds: %v; %s", done, found, said)
		}
	}
}
