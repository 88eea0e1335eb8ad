package pods

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"soak/campaign"
	"soak/campaign/internal/jobs"
	"soak/campaign/internal/jobs/jobstest"
)

func TestMain(m *testing.M) {
	build() // outside of any test's virtual time
	os.Exit(m.Run())
}

func open(t testing.TB, w jobs.Work, c *jobstest.Cluster) *jobs.Session {
	t.Helper()
	s := jobs.New(w, jobs.Options{Image: "soak:1", Parallelism: 50, CPU: "1", Memory: "1Gi", Note: func(string, ...any) {}, Progress: func(jobs.Status) {}}, "ns")
	if err := s.Open(t.Context(), c); err != nil {
		t.Fatal(err)
	}
	return s
}

// answers is a simulator that costs nothing.
type answers func(seed uint64) *campaign.Answer

func (f answers) Do(j campaign.Job) (*campaign.Answer, error) { return f(j.Seed), nil }

var lost = campaign.Failure{Class: campaign.Class{Checker: "durability", Kind: "lost"}, Place: "kill"}

func everySeventhFails(seed uint64) *campaign.Answer {
	a := &campaign.Answer{Seed: seed, Hash: seed * 31, Faults: int(seed % 5), Virtual: time.Minute, Met: map[string]int{"kill/steady": int(seed)}}
	if seed%7 == 0 {
		a.Failures = []campaign.Failure{lost}
	}
	return a
}

// answer has a pod report the first seeds of its unit, most at most, and come to an outcome.
func answer(p *jobstest.Pod, c *Campaign, f answers, most uint64, o jobs.Outcome) {
	p.Exit = jobs.Serve(context.Background(), p.Getenv, &p.Log, build(), func(in *jobs.Pod) (jobs.Outcome, error) {
		from, seeds := c.spec.of(in.Unit)
		for i := range min(seeds, most) {
			if _, err := (reporter{f, in}).Do(campaign.Job{Seed: from + i}); err != nil {
				return "", err
			}
		}
		return o, nil
	})
}

func inPods(t *testing.T, o campaign.Options, start func(*jobstest.Pod, *Campaign)) (*campaign.Tally, Missing) {
	t.Helper()
	c, err := NewCampaign(o, 0, Options{Parallelism: 6})
	if err != nil {
		t.Fatal(err)
	}
	tally, missing, err := c.Run(t.Context(), open(t, c.work, &jobstest.Cluster{Start: func(p *jobstest.Pod) { start(p, c) }}))
	if err != nil {
		t.Fatal(err)
	}
	return tally, missing
}

func options(t testing.TB, seeds uint64) campaign.Options {
	return campaign.Options{From: 5, Seeds: seeds, Dir: t.TempDir(), Now: time.Now, Doer: answers(everySeventhFails)}
}

func journal(t *testing.T, o campaign.Options) []string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(o.Dir, campaign.JournalFile))
	if err != nil {
		t.Fatal(err)
	}
	return slices.Sorted(strings.Lines(string(text)))
}

func TestLostPodsGiveTheTallyAndJournalOfOneMachine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		here, there := options(t, 301), options(t, 301)
		want, err := campaign.Run(here)
		if err != nil {
			t.Fatal(err)
		}
		got, missing := inPods(t, there, func(p *jobstest.Pod, c *Campaign) {
			if p.Round == 1 && p.Index == 2 && p.Try == 1 {
				answer(p, c, everySeventhFails, 20, jobs.Stopped)
				return
			}
			answer(p, c, everySeventhFails, mostPerPod, jobs.Found)
			p.Gone = p.Round == 1 && p.Index == 4
		})
		if !reflect.DeepEqual(got, want) || missing != (Missing{}) || !slices.Equal(journal(t, here), journal(t, there)) {
			t.Errorf("got %+v and %+v, want %+v", got, missing, want)
		}
	})
}

func TestMissingSeedsAreNamedAndTheSameCommandDoesOnlyThem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := options(t, 60)
		tally, missing := inPods(t, o, func(p *jobstest.Pod, c *Campaign) {
			if answer(p, c, everySeventhFails, 10-4*uint64(p.Index/5), jobs.Clean); p.Index == 5 {
				p.Exit = 137
			}
		})
		if tally.Seeds != 56 || missing.Seeds != 4 || missing.First != 61 || !strings.Contains(missing.Why, "exit code 137") {
			t.Errorf("%d seeds, and %+v", tally.Seeds, missing)
		}
		pods := 0
		tally, missing = inPods(t, o, func(p *jobstest.Pod, c *Campaign) { pods++; answer(p, c, everySeventhFails, 10, jobs.Clean) })
		if tally.Seeds != 60 || missing.Seeds != 0 || pods != 1 {
			t.Errorf("then %d seeds by %d pods, and %+v", tally.Seeds, pods, missing)
		}
	})
}

// --dry-run asks for them, and must not disturb a campaign that is under way.
func TestMissingUnitsCanBeListedBesideACampaign(t *testing.T) {
	o := options(t, 3)
	c, err := NewCampaign(o, 1, Options{Parallelism: 1})
	if err != nil {
		t.Fatal(err)
	}
	running, err := campaign.Merge(o)
	if err != nil {
		t.Fatal(err)
	}
	defer running.Close()
	if _, err := running.Add(everySeventhFails(o.From + 1)); err != nil {
		t.Fatal(err)
	}
	if units, err := c.units(); err != nil || !slices.Equal(units, []int{0, 2}) {
		t.Errorf("units %v, error %v", units, err)
	}
}

func TestAFailureOfAnyAttemptStandsAlsoInTheJournal(t *testing.T) {
	for _, failing := range []int{1, 2} {
		synctest.Test(t, func(t *testing.T) {
			o := options(t, 1)
			got, _ := inPods(t, o, func(p *jobstest.Pod, c *Campaign) {
				answer(p, c, func(seed uint64) *campaign.Answer {
					return &campaign.Answer{Seed: seed, Failures: map[int][]campaign.Failure{failing: {lost}}[p.Try]}
				}, 1, map[int]jobs.Outcome{1: jobs.Stopped, 2: jobs.Clean}[p.Try])
			})
			again, err := campaign.Run(o)
			if err != nil || got.Seeds != 1 || got.Failed != 1 || !reflect.DeepEqual(got, again) {
				t.Errorf("pod %d fails: %+v, and from the journal %+v: %v", failing, got, again, err)
			}
		})
	}
}

func TestACampaignWithoutASeedInItsTimeProvesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := options(t, 60)
		o.Time = time.Minute
		if _, missing := inPods(t, o, func(p *jobstest.Pod, _ *Campaign) { p.Waiting = "ContainerCreating" }); missing.Seeds != 60 {
			t.Errorf("got %+v", missing)
		}
	})
}

// BenchmarkMerge reads the logs of 1,000 finished pods with 100 seeds each, from memory. Each seed
// has the answer of one of a few real runs. It leaves out kubectl, which is started once a pod.
func BenchmarkMerge(b *testing.B) {
	var real []campaign.Answer
	for seed := range uint64(4) {
		real = append(real, *campaign.Simulate(campaign.Job{Seed: seed + 1, Observe: true}))
	}
	for b.Loop() {
		b.StopTimer()
		o := options(b, 100_000)
		c, err := NewCampaign(o, 100, Options{Parallelism: 50})
		if err != nil {
			b.Fatal(err)
		}
		var before, peak uint64
		logs, calls := 0, 0
		cluster := &jobstest.Cluster{Start: func(p *jobstest.Pod) {
			answer(p, c, func(seed uint64) *campaign.Answer { a := real[seed%4]; a.Seed = seed; return &a }, 100, jobs.Clean)
			if logs += p.Log.Len(); p.Index == 999 {
				before = liveHeap()
				b.StartTimer()
			}
		}, Before: func([]string) error {
			if calls++; calls%100 == 0 {
				b.StopTimer()
				peak = max(peak, liveHeap())
				b.StartTimer()
			}
			return nil
		}}
		if tally, _, err := c.Run(b.Context(), open(b, c.work, cluster)); err != nil || tally.Seeds != 100_000 {
			b.Fatalf("%d seeds: %v", tally.Seeds, err)
		}
		b.ReportMetric((float64(peak)-float64(before))/(1<<20), "MiB-live")
		b.ReportMetric(float64(logs)/1000, "log-bytes/pod")
		b.ReportMetric(float64(calls), "kubectl-calls")
	}
}

func liveHeap() uint64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}

func TestAnAnswerForAnotherPodsSeedIsRefused(t *testing.T) {
	c, err := NewCampaign(options(t, 60), 10, Options{Parallelism: 6})
	if err != nil {
		t.Fatal(err)
	}
	for _, data := range []string{`{"seed":14}`, `{"seed":25}`} {
		if c.Take(1, json.RawMessage(data)) == nil {
			t.Errorf("the pod of the seeds 15 to 24 may answer %s", data)
		}
	}
}

func TestALogThatOverflowsLeavesItsFirstSeedsMissing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tally, missing := inPods(t, options(t, 60), func(p *jobstest.Pod, c *Campaign) {
			answer(p, c, everySeventhFails, mostPerPod, jobs.Found)
			p.Log.Next(p.Log.Len() / 2) // the kubelet serves only the newest file
		})
		if tally.Seeds == 0 || missing.Why == "" || uint64(tally.Seeds)+missing.Seeds != 60 {
			t.Errorf("%d seeds, and %+v", tally.Seeds, missing)
		}
	})
}
