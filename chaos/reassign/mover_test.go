package reassign

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"soak/chaos"
	"soak/history"
	"soak/workloads/gen"
)

var offN1 = chaos.Spec{ID: 1, Kind: chaos.Reassign, Nodes: []int32{1}}

// play runs a test in virtual time.
func play(t *testing.T, brokers int32, test func(*testing.T, *fake, *Mover)) {
	synctest.Test(t, func(t *testing.T) {
		f, m := newFake(brokers)
		defer m.Close()
		test(t, f, m)
	})
}

func minute(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(cancel)
	return ctx
}

func inject(t *testing.T, m *Mover, s chaos.Spec) {
	t.Helper()
	evidence, err := m.Inject(minute(t), s)
	if err != nil || !slices.ContainsFunc(evidence, func(e history.Evidence) bool { return e.Phase == "during" }) {
		t.Fatalf("not confirmed: %v, %v", evidence, err)
	}
}

// heal returns the last evidence.
func heal(t *testing.T, m *Mover, id int) string {
	t.Helper()
	evidence, err := m.Heal(minute(t), id)
	if err != nil {
		t.Fatal(err)
	}
	return evidence[len(evidence)-1].What
}

// until waits for a state of the cluster, and changes it in that moment.
func until(t *testing.T, f *fake, is func() bool, then func()) {
	t.Helper()
	for found, limit := false, time.Now().Add(10*time.Minute); !found; time.Sleep(lookEvery) {
		if time.Now().After(limit) {
			t.Fatal("the state did not come")
		}
		f.do(func() {
			if found = is(); found {
				then()
			}
		})
	}
}

func (f *fake) adds(id int32) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(f.partitions)), func(p placement) bool { return slices.Contains(p.adding, id) })
}

func TestReplicasMoveAndComeBack(t *testing.T) {
	for _, brokers := range []int32{3, 5} {
		play(t, brokers, func(t *testing.T, f *fake, m *Mover) {
			before := maps.Clone(f.partitions)
			spec := offN1
			spec.Override = brokers == 5
			inject(t, m, spec)
			time.Sleep(2 * time.Minute)
			if news := m.Probe(1); len(news) != 1 || strings.Contains(news[0].What, " 0") || strings.Contains(news[0].What, "overridden") != spec.Override {
				t.Errorf("%d brokers: a way to end a move is missing: %v", brokers, news)
			}
			if what := heal(t, m, 1); !strings.HasPrefix(what, "3 of 3 partitions are back") || m.Has(1) {
				t.Error(what)
			}
			if !reflect.DeepEqual(f.partitions, before) || f.lists["orders"] != (throttled{}) || slices.Max(slices.Collect(maps.Values(f.rates))) != 0 {
				t.Errorf("%d brokers: left behind: %v, %v, %v", brokers, f.partitions, f.lists, f.rates)
			}
			if i := slices.IndexFunc(f.goals, func(goal string) bool { return strings.HasPrefix(goal, "other") }); i >= 0 {
				t.Errorf("a topic that is not the run's was moved: %s", f.goals[i])
			}
		})
	}
}

func TestTheSeedChoosesTheMoves(t *testing.T) {
	goals := func(seed uint64) (all []string) {
		play(t, 4, func(t *testing.T, f *fake, m *Mover) {
			m.c.Seed = seed
			inject(t, m, offN1)
			time.Sleep(30*time.Second + time.Millisecond)
			f.do(func() { all = slices.Clone(f.goals) })
		})
		return all
	}
	if first := goals(1); !slices.Equal(first, goals(1)) || slices.Equal(first, goals(2)) {
		t.Errorf("seed 1 gave %v, then %v; seed 2 gave %v", first, goals(1), goals(2))
	}
}

func TestRequestsSurviveAFailover(t *testing.T) {
	play(t, 4, func(t *testing.T, f *fake, m *Mover) {
		f.down, f.forgets = true, 10
		time.AfterFunc(20*time.Second, func() { f.do(func() { f.down = false }) })
		inject(t, m, offN1)
		f.do(func() { f.down = true })
		if _, err := m.Heal(minute(t), 1); !errors.Is(err, errDown) || !m.Has(1) {
			t.Fatalf("healed without a controller: %v", err)
		}
		f.do(func() { f.down, f.forgets = false, 5 })
		if what := heal(t, m, 1); !strings.HasPrefix(what, "3 of 3") {
			t.Error(what)
		}
	})
}

func TestAnAcceptedRequestConfirmsNothing(t *testing.T) {
	play(t, 4, func(t *testing.T, f *fake, m *Mover) {
		f.forgets = 1 << 30
		if evidence, err := m.Inject(minute(t), offN1); err == nil || !strings.Contains(err.Error(), "no move was seen") {
			t.Errorf("%v, %v", evidence, err)
		}
	})
}

func TestAServerWithoutTheRequest(t *testing.T) {
	play(t, 3, func(t *testing.T, f *fake, m *Mover) {
		f.unable = true
		begin := time.Now()
		if _, err := m.Inject(minute(t), offN1); !errors.Is(err, chaos.ErrNotOffered) || time.Since(begin) > 0 {
			t.Errorf("after %s: %v", time.Since(begin), err)
		}
	})
}

// It is for the checkers to judge, so healing neither fails nor hides it by cancelling.
func TestAMoveThatNeverCompletesStays(t *testing.T) {
	play(t, 4, func(t *testing.T, f *fake, m *Mover) {
		inject(t, m, offN1)
		until(t, f, func() bool { return f.adds(4) }, func() { f.stuck = true })
		if what := heal(t, m, 1); !strings.Contains(what, "not yet: orders-") || !f.adds(4) || f.lists["orders"] != (throttled{}) {
			t.Errorf("%s; %v, %v", what, f.partitions, f.lists)
		}
	})
}

func TestHealingWaitsForNoBrokerThatIsAway(t *testing.T) {
	for _, gone := range []int32{1, 4} { // a home, and a spare
		play(t, 4, func(t *testing.T, f *fake, m *Mover) {
			before := maps.Clone(f.partitions)
			inject(t, m, offN1)
			until(t, f, func() bool { return f.adds(gone) }, func() { f.alive = without(f.alive, []int32{gone}) })
			begin := time.Now()
			heal(t, m, 1)
			took := time.Since(begin)
			f.alive = append(f.alive, gone)
			if s, _ := f.look(t.Context()); took > 2*time.Second || !reflect.DeepEqual(s.partitions, before) {
				t.Errorf("without n%d, healing took %s and led to %v", gone, took, s.partitions)
			}
		})
	}
}

func TestAThrottleThatComesLateIsLifted(t *testing.T) {
	play(t, 4, func(t *testing.T, f *fake, m *Mover) {
		inject(t, m, offN1)
		f.do(func() { f.paused = true })
		var late map[string]throttled
		until(t, f, func() bool { return len(f.late) > 0 && f.late[len(f.late)-1]["orders"] != throttled{} }, func() { late, f.paused = f.late[len(f.late)-1], false })
		heal(t, m, 1)
		time.Sleep(time.Minute)
		f.do(func() { maps.Copy(f.lists, late) })
		time.Sleep(2 * sweepEvery)
		f.do(func() {
			if f.lists["orders"] != (throttled{}) {
				t.Errorf("still throttled: %v", f.lists)
			}
		})
	})
}

func TestWhereAPartitionGoes(t *testing.T) {
	for _, c := range []struct {
		home, brokers []int32
		least         int
		want          string
	}{
		{[]int32{1, 2, 3}, []int32{1, 2, 3}, 2, "[2 3 1] [2 3] [3 2]"},
		{[]int32{1, 2, 3}, []int32{1, 2, 3}, 3, "[2 3 1]"},
		{[]int32{1, 2}, []int32{1, 2, 3}, 1, "[2 1] [2 3] [3 1 2] [3 2]"},
		{[]int32{1}, []int32{1, 2}, 1, "[2 1] [2]"},
	} {
		rand, got := gen.NewRand(1), map[string]bool{}
		for range 200 {
			got[fmt.Sprint(away(c.home, []int32{1}, c.brokers, c.least, rand))] = true
		}
		if all := strings.Join(slices.Sorted(maps.Keys(got)), " "); all != c.want {
			t.Errorf("%v off n1 among %v, with %d in sync: %s, want %s", c.home, c.brokers, c.least, all, c.want)
		}
	}
}

func TestWhatAFaultMovesIsBounded(t *testing.T) {
	s, sizes := &sight{partitions: map[history.TopicPartition]placement{}}, map[history.TopicPartition]int64{}
	for n := range int32(50) {
		for _, topic := range []string{"small", "large", "__consumer_offsets"} {
			s.partitions[history.TopicPartition{Topic: topic, Partition: n}] = placement{replicas: []int32{1 + n%2, 3}}
		}
		sizes[history.TopicPartition{Topic: "large", Partition: n}] = mostBytes * 2 / 3
	}
	for topic, want := range map[string]int{"small": mostPartitions, "large": 1 + mostInternal} {
		chosen := choose(s, []string{topic}, []int32{1}, sizes, gen.NewRand(1))
		if len(chosen) != want || slices.ContainsFunc(chosen, func(p history.TopicPartition) bool { return p.Partition%2 == 1 }) {
			t.Errorf("%s: %v, want %d that are on n1", topic, chosen, want)
		}
	}
}
