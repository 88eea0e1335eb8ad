package cli

import (
	"errors"
	"fmt"
	"io"
	"syscall"
	"time"

	"github.com/goccy/go-yaml"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/campaign/jobs"
	"soak/campaign/pods"
	"soak/internal/kubectl"
	"soak/results"
)

// Where work is done.
const (
	onLocal      = "local"
	onKubernetes = "kubernetes"
)

// onFlags are the flags that have a campaign or a gate done in pods.
type onFlags struct {
	jobs.Options
	on, context, namespace string
	perPod                 uint64
	dryRun                 bool
	names                  []string // of the flags that need --on kubernetes
}

// add gives a command the flags. A pod has so many GiB for each core by default.
func (f *onFlags) add(c *cobra.Command, gib int, seeds bool) {
	c.Flags().StringVar(&f.on, "on", onLocal, "where the work is done: local, or kubernetes, in the pods of a Job")
	choice(c, "on", "place", []string{onLocal, onKubernetes})
	fs := pflag.NewFlagSet("", pflag.ContinueOnError)
	fs.SortFlags = false
	fs.StringVar(&f.Image, "runner-image", "", "image of this version of soak that the pods run")
	fs.IntVar(&f.Parallelism, "parallelism", 10, "pods at a time")
	if seeds {
		fs.Uint64Var(&f.perPod, "seeds-per-pod", 0, "seeds of one pod (default: 500, or fewer to use all pods)")
		positive(fs, "seeds-per-pod")
	}
	fs.StringVar(&f.CPU, "pod-cpu", "1", "cores that a pod requests")
	fs.StringVar(&f.Memory, "pod-memory", "", fmt.Sprintf("memory of a pod (default: %dGi a core)", gib))
	fs.StringVar(&f.context, "context", "", "context of the kubeconfig (default: the current one)")
	fs.StringVar(&f.namespace, "namespace", "", "namespace of the Job (default: the context's)")
	fs.BoolVar(&f.dryRun, "dry-run", false, "print the Job's manifest, and create nothing")
	fs.VisitAll(func(flag *pflag.Flag) { f.names = append(f.names, flag.Name) })
	c.Flags().AddFlagSet(fs)
	c.PreRunE = func(*cobra.Command, []string) error {
		f.Options = f.WithMemory(gib)
		return f.check(c.Flags())
	}
}

func (f *onFlags) pods() bool { return f.on == onKubernetes }

func (f *onFlags) check(fs *pflag.FlagSet) error {
	if !f.pods() {
		if f.on != onLocal {
			return usage("--on takes one word", onLocal+" or "+onKubernetes)
		}
		for _, name := range f.names {
			if fs.Changed(name) {
				return usage("--"+name+" belongs to --on kubernetes", "add that, or leave it out")
			}
		}
		return nil
	}
	switch {
	case fs.Changed("jobs"):
		return usage("--jobs is for this machine", "a pod has one worker for each core of --pod-cpu")
	case fs.Changed("profile"):
		return usage("--on kubernetes is for simulated campaigns: the image does not have the profile's server", "leave out one of --on and --profile")
	case f.namespace != "" && !kubectl.IsName(f.namespace):
		return usage(fmt.Sprintf("--namespace: %q is no name of a namespace", f.namespace), "kubectl get namespaces lists them")
	}
	return f.Check()
}

// printManifest is --dry-run. It needs neither kubectl nor a cluster.
func (e *env) printManifest(f *onFlags, work jobs.Work, units []int) error {
	if len(units) == 0 {
		e.note("the journal has all seeds: there would be no Job")
		return nil
	}
	text, err := jobs.New(work, f.Options, f.namespace).Manifest(units)
	if err == nil && !e.json {
		text, err = yaml.JSONToYAML(text)
	} else {
		text = append(text, '\n')
	}
	if err != nil {
		return err
	}
	return e.print("%s", text)
}

// openJobs reaches the cluster, and changes nothing there. Signals must be taken already.
func (e *env) openJobs(f *onFlags, work jobs.Work) (*jobs.Session, error) {
	client, err := kubectl.Open(e.stop.ctx, f.context, f.namespace)
	if err == nil {
		client, err = client.WithNamespace(e.stop.ctx)
	}
	if errors.Is(err, kubectl.ErrMissing) {
		return nil, usage(err.Error(), "--on kubernetes reaches the cluster through it")
	}
	if err != nil {
		return nil, usage(err.Error(), "kubectl config get-contexts lists what --context takes")
	}
	o := f.Options
	o.Note, o.Progress = e.note, e.jobProgress(client)
	s := jobs.New(work, o, client.Namespace)
	if err := s.Open(e.stop.ctx, client); err != nil {
		return nil, err
	}
	e.stop.leaving("stopped at once; to remove the Job: " + s.RemoveLine())
	return s, nil
}

// jobProgress names each Job, and then says how far it is whenever that has changed.
func (e *env) jobProgress(client kubectl.Client) func(jobs.Status) {
	began, due := time.Now(), seldom()
	var last jobs.Status
	return func(s jobs.Status) {
		switch took := time.Since(began); {
		case s.Job != last.Job:
			e.say("Job %s has %s: %s", s.Job, count(s.Of, "pod"), client.Line("get", "pods", "-l", "job-name="+s.Job))
		case s != last && due(took):
			e.say("%s  pods: %d running, %d waiting, %d of %d done", took.Round(time.Second), s.Running, s.Waiting, s.Done, s.Of)
		default:
			return
		}
		last = s
	}
}

// closeJobs removes the Jobs. They stay if the terminal has gone, as an SSH session does in a
// sleep.
func (e *env) closeJobs(s *jobs.Session) {
	if e.stop.signal() == syscall.SIGHUP {
		s.Keep()
	}
	s.Close()
}

// jobPodCommand is what the pods of a Job run.
func jobPodCommand(e *env) *cobra.Command {
	return e.inner(jobs.Command, func(args []string, _ io.Reader, stdout, _ io.Writer) int {
		if len(args) > 0 {
			if err := jobs.Hand(args[0], e.getenv, stdout); err != nil {
				return e.fail(err)
			}
			return exitHolds
		}
		e.out = defaultOut
		e.stoppable("stopping")
		ctx := e.stop.ctx
		tools := pods.Tools{Pool: e.newPool, Run: func(words []string, progress io.Writer) (*results.Folder, error) {
			_, folder, err := e.childRun(ctx, words, killAfter, progress)
			return folder, err
		}}
		return jobs.Serve(ctx, e.getenv, stdout, pods.Build(), func(p *jobs.Pod) (jobs.Outcome, error) { return pods.Do(ctx, p, tools) })
	})
}
