package pods

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"soak/campaign"
	"soak/campaign/child"
	"soak/campaign/clusters"
	"soak/campaign/gate"
	"soak/campaign/internal/jobs"
	"soak/campaign/internal/jobs/jobstest"
	"soak/checkers"
	"soak/internal/input/runspec"
	"soak/internal/node/machine"
	"soak/internal/testkit/longtest"
	"soak/results"
	"soak/run/launch"
	"soak/servers/profiles"
)

var threePods = Options{Image: "soak:1", Parallelism: 3, CPU: "1", Memory: "1Gi"}

func quiet(string, ...any) {}

// serve plays one pod.
func serve(ctx context.Context, t *testing.T, p *jobstest.Pod, with tools) {
	dir := t.TempDir()
	getenv := func(name string) string { return map[string]string{"TMPDIR": dir}[name] + p.Getenv(name) }
	p.Exit = jobs.Serve(ctx, getenv, &p.Log, build(), func(in *jobs.Pod) (jobs.Outcome, error) { return doUnit(ctx, in, with) })
}

// seedPlay is what happens in a pod of a campaign on a server. The zero value holds.
type seedPlay struct{ violated, signal, gone, noArchive, otherBuild, trouble, ownSurvey bool }

func (play seedPlay) made(t *testing.T, task clusters.Task, out string) *clusters.Made {
	t.Helper()
	m := &clusters.Made{}
	m.Header.Profile, m.Header.ReleaseSum = "kafka", fmt.Sprint(play.otherBuild)
	switch {
	case play.trouble:
		m.Trouble = &clusters.Trouble{Code: 2, Msg: "no jars"}
	case task.Survey:
	case play.ownSurvey:
		if err := json.Unmarshal([]byte(`{"survey": {"violated": "its-folder"}}`), &m.Entry); err != nil {
			t.Fatal(err)
		}
	case play.violated:
		folder, err := storedRun(t, 0, checkers.Violated, "")
		if err == nil {
			m.Folder = folder.Name()
			err = os.Rename(folder.Path(), filepath.Join(out, m.Folder))
		}
		if err != nil {
			t.Fatal(err)
		}
		lost := campaign.Failure{Class: campaign.Class{Checker: "acked-records", Kind: "lost"}}
		m.Entry.Result = &clusters.Result{Seed: task.Seed, Outcome: clusters.Violated, Failures: []campaign.Failure{lost}}
	default:
		m.Entry.Result = &clusters.Result{Seed: task.Seed, Outcome: clusters.Held}
	}
	return m
}

// serverCampaign runs three seeds. The first pod of each seed goes as plays say; 0 is the survey.
func serverCampaign(t *testing.T, dir string, plays map[uint64]seedPlay) (end *clusters.Ending, tasks []clusters.Task, err error) {
	t.Helper()
	r := clusters.Request{Request: launch.Request{Spec: runspec.Spec{Release: "4.4.0"}}, Scenario: "takeover", Say: quiet}
	c, err := NewServerCampaign(t.Context(), r, clusters.Options{From: 1, Seeds: 3, Repeat: 2}, threePods)
	if err != nil {
		t.Fatal(err)
	}
	cluster := &jobstest.Cluster{Start: func(p *jobstest.Pod) {
		ctx, signal := context.WithCancel(t.Context())
		defer signal()
		var play seedPlay
		out := t.TempDir()
		serve(ctx, t, p, tools{out: out, make: func(_ context.Context, in *jobs.Pod, s *serversSpec) *clusters.Made {
			task := s.task(in.Unit)
			if tasks = append(tasks, task); p.Try == 1 && task.Repeat == 0 {
				play = plays[task.Seed]
			}
			if play.signal {
				signal()
			}
			return play.made(t, task, out)
		}})
		if p.Gone = play.gone; play.noArchive {
			text := strings.ReplaceAll(p.Log.String(), "@soak file", "")
			p.Log.Reset()
			p.Log.WriteString(text)
		}
	}}
	session := open(t, c.work, cluster)
	end, err = c.Run(t.Context(), session, dir, func(*clusters.Tally, *clusters.Result) {})
	if session.Close(); len(cluster.Jobs) > 0 {
		t.Errorf("%d Jobs are left", len(cluster.Jobs))
	}
	return end, tasks, err
}

func TestWhatBecomesOfASeedOnAServer(t *testing.T) {
	longtest.Medium(t)
	build() // it simulates, which a bubble of synctest would disturb
	for name, tc := range map[string]struct {
		play                           seedPlay
		pods, failed, missing, folders int
	}{
		"holds":                        {seedPlay{}, 4, 0, 0, 0},
		"violated, and repeated":       {seedPlay{violated: true}, 6, 1, 0, 1},
		"a deleted pod":                {seedPlay{signal: true}, 5, 0, 0, 0},
		"a deleted pod's violation":    {seedPlay{signal: true, violated: true}, 6, 1, 0, 1},
		"a violation without a log":    {seedPlay{violated: true, gone: true}, 4, 0, 1, 0},
		"a violation without a folder": {seedPlay{violated: true, noArchive: true}, 6, 1, 0, 0},
		"the tag has moved":            {seedPlay{otherBuild: true}, 4, 0, 1, 0},
		"another build's violation":    {seedPlay{otherBuild: true, violated: true}, 6, 1, 0, 1},
		"the run is refused":           {seedPlay{trouble: true}, 4, 0, 1, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dir := t.TempDir()
				end, tasks, err := serverCampaign(t, dir, map[uint64]seedPlay{2: tc.play})
				if err != nil {
					t.Fatal(err)
				}
				folders, _ := results.List(dir)
				if len(tasks) != tc.pods || end.Failed != tc.failed || end.Missing != tc.missing || end.Seeds != 3-tc.missing || len(folders) != tc.folders {
					t.Fatalf("%d pods, %d of %d seeds failed, %d missing (%s), %d folders", len(tasks), end.Failed, end.Seeds, end.Missing, end.MissingWhy, len(folders))
				}
				again, tasks, err := serverCampaign(t, dir, nil)
				if err != nil || len(tasks) != 1+tc.missing || again.Seeds != 3 || again.Failed != tc.failed || again.Missing > 0 {
					t.Errorf("the same command made %v, and ended with %+v: %v", tasks, again, err)
				}
			})
		})
	}
}

func TestAViolationInASeedsOwnSurveyStands(t *testing.T) {
	build()
	synctest.Test(t, func(t *testing.T) {
		end, _, err := serverCampaign(t, t.TempDir(), map[uint64]seedPlay{2: {ownSurvey: true}})
		if err != nil || end.ViolatedSurvey != "its-folder" || end.Missing != 1 {
			t.Errorf("%+v: %v", end, err)
		}
	})
}

func TestTheSurveyEndsACampaignThatCannotGoOn(t *testing.T) {
	build()
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		if _, tasks, err := serverCampaign(t, dir, map[uint64]seedPlay{0: {trouble: true}}); len(tasks) != 1 || !strings.Contains(fmt.Sprint(err), "no jars") {
			t.Errorf("after %v: %v", tasks, err)
		}
		if _, _, err := serverCampaign(t, dir, nil); err != nil {
			t.Fatal(err)
		}
		if _, _, err := serverCampaign(t, dir, map[uint64]seedPlay{0: {otherBuild: true}}); !strings.Contains(fmt.Sprint(err), "ran another release") {
			t.Errorf("the seeds of one build count for another: %v", err)
		}
	})
}

// keepVariables undoes, after the test, what a pod sets.
func keepVariables(t *testing.T, more ...string) {
	for _, name := range append(more, machine.OwnContainer, "GOMAXPROCS", "JAVA_TOOL_OPTIONS") {
		t.Setenv(name, "")
	}
}

func gateOfTwoReleases(t *testing.T) (*gate.Plan, *Gate) {
	t.Helper()
	const file = "drivers: [process]\nscenarios: [{scenario: quick, release: 4.4.0, repetitions: 2}, {scenario: quick, release: 3.9.2}]"
	plan, err := gate.Parse("g.yaml", []byte(file), time.Now())
	if err != nil {
		t.Fatal(err)
	}
	var scenarios []Scenario
	for _, e := range plan.Entries {
		packed, err := Pack(t.Context(), launch.Request{Spec: e.On("process")}, launch.Named("takeover"), threePods, quiet)
		if err != nil {
			t.Fatal(err)
		}
		scenarios = append(scenarios, Scenario{"s.yaml", packed.Loaded.YAML(), packed.Server})
	}
	g, err := splitGate(plan, scenarios, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	return plan, g
}

func TestACheckThatCannotStartFreesItsQuota(t *testing.T) {
	build()
	synctest.Test(t, func(t *testing.T) {
		_, g := gateOfTwoReleases(t)
		cluster := &jobstest.Cluster{Start: func(p *jobstest.Pod) { p.Waiting = "ImagePullBackOff" }}
		if refused, err := g.Check(t.Context(), open(t, g.work, cluster)); err != nil || len(refused) != 2 || len(cluster.Jobs) > 0 {
			t.Errorf("refused: %v; %d Jobs are left; %v", refused, len(cluster.Jobs), err)
		}
	})
}

func TestAGateChecksEachImageFirst(t *testing.T) {
	build()
	t.Chdir(t.TempDir())
	keepVariables(t)
	synctest.Test(t, func(t *testing.T) {
		plan, g := gateOfTwoReleases(t)
		plan.Entries[0].Expected, plan.Entries[1].Expected = time.Minute, time.Minute
		if got := plan.Expected(spread(t.Context(), g, &jobs.Session{}, 3)); got != 2*time.Minute {
			t.Errorf("two images, one after the other, take %s", got)
		}
		looks := 0
		with := tools{
			checksum: func(_ context.Context, s runspec.Spec) (string, error) {
				if s.Within.Image != "apache/kafka:4.4.0" {
					return "", os.ErrNotExist
				}
				looks++
				return fmt.Sprint(looks < 3), nil // the tag moves before the second run
			},
			run: func(context.Context, runspec.Spec, time.Duration, io.Writer) (made child.Result) {
				made.Folder, made.Err = storedRun(t, 0, checkers.Holds, "")
				made.Report = &checkers.Report{}
				return made
			},
		}
		session := open(t, g.work, &jobstest.Cluster{Start: func(p *jobstest.Pod) { serve(t.Context(), t, p, with) }})
		if refused, err := g.Check(t.Context(), session); err != nil || len(refused) != 1 || refused[1] == nil {
			t.Fatalf("refused: %v; %v", refused, err)
		}
		r, err := plan.RunSpread(gate.Options{
			Now: time.Now, Seed: func() uint64 { return 1 }, Stopped: func() string { return "" }, Save: func(*gate.Result) error { return nil },
			Do: func(gate.Job) gate.Done { return gate.Done{Trouble: "made here"} },
		}, spread(t.Context(), g, session, 2))
		if reps := r.Repetitions; err != nil || reps[0].Outcome != gate.Holds || !strings.Contains(reps[1].Why, "tag may have moved") || reps[2].Why != "made here" {
			t.Errorf("%+v: %v", reps, err)
		}
	})
}

func TestAPodGetsTheSettingsButNoSecret(t *testing.T) {
	t.Chdir(t.TempDir())
	keepVariables(t, "REGION")
	const settings = "min.insync.replicas=1\nunclean.leader.election.enable=true\nssl.keystore.password=hunter22\n"
	if err := os.WriteFile("mine.properties", []byte(settings), 0o600); err != nil {
		t.Fatal(err)
	}
	packed, err := Pack(t.Context(), launch.Request{Spec: runspec.Spec{Release: "4.4.0", Config: "mine.properties"}}, launch.Named("takeover"), threePods, quiet)
	if err != nil {
		t.Fatal(err)
	}
	text, err := json.Marshal(packed.spec)
	if err != nil || strings.Contains(string(text), "hunter22") {
		t.Fatalf("%v: %s", err, text)
	}
	t.Setenv(jobs.SecretPrefix+"heap", "1g")
	t.Setenv(jobs.SecretPrefix+"REGION", "north")
	run, err := packed.spec.unpack(&jobs.Pod{Workers: 3})
	if err != nil {
		t.Fatal(err)
	}
	laid, err := os.ReadFile(run.Config)
	if err != nil || !slices.Contains(strings.Fields(string(laid)), "unclean.leader.election.enable=true") || len(run.Within.Unsafe) == 0 {
		t.Errorf("%v: the pod has %s, and knows of %v", err, laid, run.Within.Unsafe)
	}
	if left := fmt.Sprint(run.Within.NotTaken); !strings.Contains(left, "ssl.keystore.password") || run.Hidden().Set["heap"] == "1g" {
		t.Errorf("the pod knows that it lacks %s, and would print %v", left, run.Hidden().Set)
	}
	if run.Set["heap"] != "1g" || os.Getenv("REGION") != "north" || os.Getenv("JAVA_TOOL_OPTIONS") != "-XX:ActiveProcessorCount=3" {
		t.Errorf("the pod has %v, REGION=%s and %s", run.Set, os.Getenv("REGION"), os.Getenv("JAVA_TOOL_OPTIONS"))
	}
}

func TestAVariableThatServesAsAPasswordStaysOutOfTheJob(t *testing.T) {
	text, err := os.ReadFile("../../servers/profiles/" + profiles.BlackBox + ".yaml")
	if err != nil {
		t.Fatal(err)
	}
	for variable, refused := range map[string]bool{"PASSWORD": true, "REGION": false} {
		mine := strings.Replace(string(text), "\nset:\n", "\nenv: {"+variable+": '{{.Set.admin}}'}\nset:\n  admin: ''\n", 1)
		r := launch.Request{Spec: runspec.Spec{Profile: filepath.Join(t.TempDir(), "mine.yaml"), Image: "mine:1", Set: map[string]string{"admin": "correcthorse"}}}
		if err := os.WriteFile(r.Profile, []byte(mine), 0o600); err != nil {
			t.Fatal(err)
		}
		_, err := Pack(t.Context(), r, launch.Named("takeover"), threePods, quiet)
		if (err != nil) != refused || refused && !strings.Contains(err.Error(), "--set admin is a secret") {
			t.Errorf("as %s: %v", variable, err)
		}
	}
}

func TestJobsWithOtherSecretsAreOtherJobs(t *testing.T) {
	name := func(secret string) string {
		on := threePods
		on.Secrets = []string{secret}
		var job struct{ Metadata struct{ Name string } }
		o := order{jobs.Work{Kind: gateKind, Spec: []byte("{}")}, on}
		text, err := o.manifest([]int{0})
		if err != nil || json.Unmarshal(text, &job) != nil {
			t.Fatalf("%v: %s", err, text)
		}
		return job.Metadata.Name
	}
	if first := name("a"); first != name("a") || first == name("b") {
		t.Errorf("the Job %s does not go by its Secret", first)
	}
}
