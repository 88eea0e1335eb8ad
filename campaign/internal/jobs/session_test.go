package jobs

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"soak/campaign/internal/jobs/jobstest"
	"soak/drivers/kubectl"
)

var ours = Build{Version: "1.0.0", Commit: "abc", Probe: "p"}

// notebook collects records that are outcomes.
type notebook struct {
	repeatable bool
	taken      map[int][]Outcome
	files      [][]byte
	ends       map[int]End
	notes      []string
}

func (n *notebook) Take(unit int, data json.RawMessage) error {
	var o Outcome
	err := json.Unmarshal(data, &o)
	n.taken[unit] = append(n.taken[unit], o)
	return err
}

func (n *notebook) TakeFile(_ int, _ json.RawMessage, r io.Reader) error {
	file, err := io.ReadAll(r)
	n.files = append(n.files, file)
	return err
}

func (n *notebook) Ended(unit int, end End) error {
	if _, twice := n.ends[unit]; twice {
		return fmt.Errorf("unit %d ended twice", unit)
	}
	n.ends[unit] = end
	return nil
}

func (n *notebook) WantsFile(int, json.RawMessage) bool { return len(n.files) == 0 }
func (n *notebook) Has(unit int) bool                   { return len(n.taken[unit]) > 0 }
func (n *notebook) Found(unit int) bool                 { return slices.Contains(n.taken[unit], Found) }
func (n *notebook) Repeatable(int) bool                 { return n.repeatable }

func (n *notebook) session(w Work) *Session {
	n.taken, n.ends = map[int][]Outcome{}, map[int]End{}
	w.Kind, w.Build, w.Spec = "test", ours, json.RawMessage(`"$(HOME)"`)
	return New(w, Options{Image: "soak:1", Parallelism: 2, CPU: "1", Memory: "1Gi", Progress: func(Status) {},
		Note: func(format string, args ...any) { n.notes = append(n.notes, fmt.Sprintf(format, args...)) }}, "ns")
}

// do is a whole command for the units 3 and 7.
func (n *notebook) do(ctx context.Context, c *jobstest.Cluster, w Work) error {
	s := n.session(w)
	if err := s.Open(ctx, c); err != nil {
		return err
	}
	defer s.Close()
	return s.Do(ctx, []int{3, 7}, n)
}

func (n *notebook) noted(text string) bool {
	return strings.Contains(strings.Join(n.notes, "\n"), text)
}

// serve has a pod come to an outcome, and report it if it is a result.
func serve(p *jobstest.Pod, build Build, o Outcome) {
	p.Exit = Serve(context.Background(), p.Getenv, &p.Log, build, func(in *Pod) (Outcome, error) {
		switch {
		case o == "" || string(in.Spec) != `"$(HOME)"`:
			return "", errors.New("no room on the disk")
		case o == Clean || o == Found:
			return o, in.Send(json.RawMessage(`"` + o + `"`))
		}
		return o, nil
	})
}

func TestWhatBecomesOfAUnit(t *testing.T) {
	type step func(*jobstest.Pod)
	ends := func(o Outcome) step { return func(p *jobstest.Pod) { serve(p, ours, o) } }
	gone := func(o Outcome) step { return func(p *jobstest.Pod) { serve(p, ours, o); p.Gone = true } }
	killed := func(o Outcome) step { return func(p *jobstest.Pod) { serve(p, ours, o); p.Exit = 137 } }
	emptied := func(o Outcome) step { return func(p *jobstest.Pod) { serve(p, ours, o); p.Log.Reset() } }
	for name, tc := range map[string]struct {
		pods       []step // of unit 7, one after the other; the last one for all further
		repeatable bool
		started    int
		missing    string
		found, cut bool
	}{
		"clean":                              {pods: []step{ends(Clean)}, started: 1},
		"a finding is not retried":           {pods: []step{ends(Found), ends(Clean)}, started: 1, found: true},
		"lost pods use up no retries":        {pods: []step{ends(Stopped), gone(Stopped), ends(Stopped), ends(Stopped), ends(Clean)}, repeatable: true, started: 5},
		"a lost pod that was read":           {pods: []step{ends(Stopped), ends(Clean)}, started: 2},
		"a lost pod that nobody saw":         {pods: []step{gone(Stopped), ends(Clean)}, started: 2, missing: "may have found something"},
		"pods that are lost for ever":        {pods: []step{ends(Stopped)}, started: mostPods + 1, missing: "lost 20 times"},
		"a crash is retried":                 {pods: []step{ends(""), ends(Clean)}, started: 2},
		"a bad node is no bad image":         {pods: []step{func(p *jobstest.Pod) { p.Exit = 128 }, ends(Clean)}, started: 2},
		"crashes end":                        {pods: []step{ends("")}, repeatable: true, started: 3, missing: "failed 3 times: exit code 4: no room on the disk"},
		"a killed pod's finding stands":      {pods: []step{killed(Found), ends(Clean)}, started: 2, found: true},
		"a lost clean result is repeated":    {pods: []step{gone(Clean), ends(Clean)}, started: 2},
		"an empty log is repeated":           {pods: []step{emptied(Clean), ends(Clean)}, started: 2},
		"a lost finding is not repeated":     {pods: []step{gone(Found), ends(Clean)}, started: 1, missing: "may have found something"},
		"nor replaced by an earlier result":  {pods: []step{killed(Clean), emptied(Found)}, started: 2, missing: "may have found something"},
		"unless it must come again":          {pods: []step{gone(Found), ends(Found)}, repeatable: true, started: 2, found: true},
		"and stays missing without the time": {pods: []step{gone(Found), ends(Late)}, repeatable: true, started: 2, missing: "may have found something"},
		"results that are lost for ever":     {pods: []step{gone(Clean)}, started: mostRounds, missing: "again and again"},
		"too late":                           {pods: []step{ends(Late)}, started: 1, cut: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				started := 0
				c := &jobstest.Cluster{Start: func(p *jobstest.Pod) {
					if _, unit, _ := readOrder(p.Getenv); unit == 3 {
						serve(p, ours, Clean)
						return
					}
					tc.pods[min(started, len(tc.pods)-1)](p)
					started++
				}}
				n := &notebook{repeatable: tc.repeatable}
				if err := n.do(t.Context(), c, Work{}); err != nil {
					t.Fatal(err)
				}
				end := n.ends[7]
				if len(n.ends) != 2 || n.ends[3] != (End{}) || len(n.taken[3]) != 1 || len(c.Jobs) != 0 {
					t.Errorf("ends %v, records %v, and %d Jobs are left", n.ends, n.taken, len(c.Jobs))
				}
				if started != tc.started || n.Found(7) != tc.found || end.Cut != tc.cut || (end.Missing == "") != (tc.missing == "") || !strings.Contains(end.Missing, tc.missing) {
					t.Errorf("after %d pods: %+v, with the records %v", started, end, n.taken[7])
				}
			})
		})
	}
}

func TestRefusalsComeSoonAndLeaveNoJob(t *testing.T) {
	image := func(b Build) func(*jobstest.Pod) { return func(p *jobstest.Pod) { serve(p, b, Clean) } }
	for want, c := range map[string]*jobstest.Cluster{
		"has soak 2.0.0 (commit abc), and this is 1.0.0": {Start: image(Build{"2.0.0", "abc", "p"})},
		"has soak 1.0.0 (commit def), and this is 1.0.0": {Start: image(Build{"1.0.0", "def", "p"})},
		"judges the same seed differently":               {Start: image(Build{"1.0.0", "unknown", "q"})},
		`exit code 2: unknown command "job-pod"`: {Start: func(p *jobstest.Pod) {
			p.Log.WriteString("error: unknown command \"job-pod\"\nhint: soak help\n")
			p.Exit = 2
		}},
		"cannot start: ImagePullBackOff":         {Start: func(p *jobstest.Pod) { p.Waiting = "ImagePullBackOff" }},
		"namespace ns you may not: get pods/log": {Lacks: kubectl.Permissions{{Verb: "get", Resource: "pods/log"}}},
	} {
		synctest.Test(t, func(t *testing.T) {
			began, n := time.Now(), &notebook{}
			err := n.do(t.Context(), c, Work{})
			if r, is := errors.AsType[*Refusal](err); !is || !strings.Contains(r.Msg, want) {
				t.Errorf("got %v, want a refusal with %q", err, want)
			}
			if len(c.Jobs) > 0 || len(n.taken) > 0 || time.Since(began) > time.Minute {
				t.Errorf("%s: %d Jobs and %d results after %s", want, len(c.Jobs), len(n.taken), time.Since(began))
			}
		})
	}
}

func TestAnImageWithoutACommitIsTakenIfItAgrees(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := &notebook{}
		err := n.do(t.Context(), &jobstest.Cluster{Start: func(p *jobstest.Pod) { serve(p, Build{"1.0.0", "unknown", "p"}, Clean) }}, Work{})
		if err != nil || !n.Has(7) || !n.noted("the image of unknown") {
			t.Errorf("%v, with the notes %q", err, n.notes)
		}
	})
}

func TestAnOutageIsWaitedOutOrLeavesTheJobToTheSameCommand(t *testing.T) {
	for _, outage := range []time.Duration{time.Minute, time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			back := time.Now().Add(outage)
			c := &jobstest.Cluster{Start: func(p *jobstest.Pod) { serve(p, ours, Clean) }}
			c.Before = func([]string) error {
				if c.Created > 0 && time.Now().Before(back) {
					return &kubectl.Error{Message: "connection refused"}
				}
				return nil
			}
			n := &notebook{}
			err := n.do(t.Context(), c, Work{})
			if outage > unreachedFor {
				if err != nil || !strings.Contains(n.ends[7].Missing, "did not answer") || !n.noted("the Job stays") {
					t.Fatalf("%v, with the ends %v and the notes %q", err, n.ends, n.notes)
				}
				time.Sleep(outage)
				err = n.do(t.Context(), c, Work{})
			}
			if err != nil || n.ends[7] != (End{}) || !n.Has(7) || c.Created != 1 || len(c.Jobs) != 0 || !n.noted("connection refused") {
				t.Errorf("%v after %d Jobs, with the ends %v and the notes %q", err, c.Created, n.ends, n.notes)
			}
		})
	}
}

func TestAnotherCommandHasTheOriginOfTheJobThatItPicksUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, n := &jobstest.Cluster{Start: func(p *jobstest.Pod) { serve(p, ours, Clean) }}, &notebook{}
		first := n.session(Work{})
		if err := errors.Join(first.Open(t.Context(), c), first.Do(t.Context(), []int{0}, n)); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Hour)
		second := n.session(Work{})
		if err := second.Open(t.Context(), c); err != nil || second.Salt != first.Salt || !second.Started.Equal(first.Started) {
			t.Errorf("%v: %+v, and first %+v", err, second.Origin, first.Origin)
		}
	})
}

func TestWorkThatDoesNotEnd(t *testing.T) {
	// Unit 3 has a result in the last moment, and its pod goes on. Unit 7 has none.
	const stop = time.Minute + time.Second
	for name, tc := range map[string]struct {
		signal, removed bool
		work            Work
		want            End
	}{
		"a signal":    {signal: true, want: End{Cut: true}},
		"its time":    {work: Work{Time: stop}, want: End{Cut: true}},
		"its removal": {removed: true, want: End{Missing: "was removed"}},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			if tc.signal {
				time.AfterFunc(stop, cancel)
			}
			var first *jobstest.Pod
			c, began := &jobstest.Cluster{Start: func(p *jobstest.Pod) {
				if p.Running = true; p.Index == 0 {
					first = p
				}
			}}, time.Now()
			c.Before = func([]string) error {
				if time.Since(began) >= stop && tc.removed {
					c.Jobs = nil
				} else if time.Since(began) >= stop && first.Log.Len() == 0 {
					serve(first, ours, Found)
				}
				return nil
			}
			n := &notebook{}
			err := n.do(ctx, c, tc.work)
			if end := n.ends[7]; err != nil || end.Cut != tc.want.Cut || !strings.Contains(end.Missing, tc.want.Missing) || n.Found(3) == tc.removed || len(c.Jobs) != 0 {
				t.Errorf("%s: %v, with the ends %v, the records %v and %d Jobs", name, err, n.ends, n.taken, len(c.Jobs))
			}
		})
	}
}

func TestAJobWithoutPodsSaysWhyAndEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := &notebook{}
		err := n.do(t.Context(), &jobstest.Cluster{Event: "exceeded quota"}, Work{})
		if err != nil || !n.noted("cannot create a pod: exceeded quota") || !strings.Contains(n.ends[3].Missing, "exceeded quota") {
			t.Errorf("%v, with the ends %v and the notes %q", err, n.ends, n.notes)
		}
	})
}

func TestPodsOptOutOfMeshesAndAContainerThatOutlivesThemIsNamed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := &notebook{}
		text, err := n.session(Work{}).manifest("job", []int{1})
		var m manifest
		if err := errors.Join(err, json.Unmarshal(text, &m)); err != nil {
			t.Fatal(err)
		}
		if pod := m.Spec.Template.Metadata; pod.Labels["sidecar.istio.io/inject"] != "false" || pod.Annotations["linkerd.io/inject"] != "disabled" || pod.Labels[workLabel] != m.Metadata.Labels[workLabel] {
			t.Errorf("the pods have %+v", pod)
		}
		err = n.do(t.Context(), &jobstest.Cluster{Start: func(p *jobstest.Pod) { serve(p, ours, Clean); p.Sidecar = "acme-proxy" }}, Work{})
		if err != nil || !n.noted("container acme-proxy outlives") || !n.Has(3) || !n.Has(7) {
			t.Errorf("%v, with the ends %v and the notes %q", err, n.ends, n.notes)
		}
	})
}

// lockedLog orders a pod's last lines after its release. That comes through a file, which the race
// detector cannot see.
type lockedLog struct {
	mu *sync.Mutex
	to io.Writer
}

func (l lockedLog) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.to.Write(p)
}

func TestFilesComeThroughTheLogOrWaitInThePod(t *testing.T) {
	for _, size := range []int{mostInLog, mostInLog + 1} {
		dir, file := t.TempDir(), noise(size)
		synctest.Test(t, func(t *testing.T) {
			var getenv func(string) string
			var log *bytes.Buffer
			var mu sync.Mutex
			sent, exit := 0, make(chan int, 1)
			c := &jobstest.Cluster{Start: func(p *jobstest.Pod) {
				if p.Index == 0 {
					serve(p, ours, Clean)
					return
				}
				log, getenv = &p.Log, func(name string) string { return map[string]string{"TMPDIR": dir}[name] + p.Getenv(name) }
				go func() {
					exit <- Serve(t.Context(), getenv, lockedLog{&mu, &p.Log}, ours, func(in *Pod) (Outcome, error) {
						return Found, in.SendFile(json.RawMessage(`"found"`), func(w io.Writer) error { _, err := w.Write(file); return err })
					})
				}()
				synctest.Wait()
				if p.Running = len(exit) == 0; !p.Running {
					p.Exit = <-exit
				}
			}, Exec: func(p *jobstest.Pod, word string, out io.Writer) error {
				if word == releaseWord {
					mu.Lock()
					err := Hand(word, getenv, out)
					mu.Unlock()
					p.Exit, p.Running = <-exit, false
					return err
				}
				if sent++; sent == 1 { // the connection ends early, without an error
					_, err := out.Write(file[:100])
					return err
				}
				return Hand(word, getenv, out)
			}}
			n := &notebook{}
			if err := n.do(t.Context(), c, Work{Files: true}); err != nil || len(n.files) != 1 || !bytes.Equal(n.files[0], file) || n.ends[7] != (End{}) {
				t.Errorf("%d bytes: %v, with %d files and the ends %v", size, err, len(n.files), n.ends)
			}
			if (sent == 2) != (size > mostInLog) || log.Len() > 8<<20 {
				t.Errorf("%d bytes: sent %d times, beside a log of %d bytes", size, sent, log.Len())
			}
		})
	}
}
