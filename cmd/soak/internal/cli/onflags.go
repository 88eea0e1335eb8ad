package cli

import (
	"context"
	"fmt"
	"io"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"go.yaml.in/yaml/v4"

	"soak/campaign/pods"
)

// Where work is done.
const (
	onLocal      = "local"
	onKubernetes = "kubernetes"
)

// nonRoot is the user of the runner's image.
const nonRoot = 65532

// onFlags are the flags that have a campaign or a gate done in pods.
type onFlags struct {
	pods.Options
	on     string
	perPod uint64
	dryRun bool
	names  []string // of the flags that need --on kubernetes
}

// add gives a command the flags. A pod has so many GiB for each core by default.
func (f *onFlags) add(c *cobra.Command, gib int, seeds bool) {
	c.Flags().StringVar(&f.on, "on", onLocal, "where to run: local, or kubernetes for the pods of a Job")
	choice(c, "on", "place", []string{onLocal, onKubernetes})
	fs := pflag.NewFlagSet("", pflag.ContinueOnError)
	fs.SortFlags = false
	fs.StringVar(&f.Image, "runner-image", "", "container image for the pods; it must hold this version of soak")
	fs.IntVar(&f.Parallelism, "parallelism", 10, "number of pods that run at the same time")
	if seeds {
		fs.Uint64Var(&f.perPod, "seeds-per-pod", 0, "simulated seeds per pod (default: 500, or fewer to use all pods)")
		positive(fs, "seeds-per-pod")
	}
	fs.StringVar(&f.CPU, "pod-cpu", "1", "cores that a pod requests; 2 by default for a profile's server")
	fs.StringVar(&f.Memory, "pod-memory", "", fmt.Sprintf("memory of a pod (default: %dGi a core; for a profile's server, 1Gi a node and 1Gi more)", gib))
	fs.Int64Var(&f.User, "pod-user", nonRoot, "user id that runs a profile's server; 0 lets the cluster choose, as OpenShift needs")
	fs.StringArrayVar(&f.Secrets, "pod-secret", nil, "a Secret whose keys become variables of the profile, or of the environment; may be repeated")
	fs.StringArrayVar(&f.PullSecrets, "pull-secret", nil, "a Secret for pulling the images; may be repeated")
	fs.StringVar(&f.Context, "context", "", "context of the kubeconfig (default: the current one)")
	fs.StringVar(&f.Namespace, "namespace", "", "namespace of the Job (default: the context's)")
	fs.BoolVar(&f.dryRun, "dry-run", false, "print the Job's manifest, and create nothing")
	fs.VisitAll(func(flag *pflag.Flag) { f.names = append(f.names, flag.Name) })
	c.Flags().AddFlagSet(fs)
	c.PreRunE = func(*cobra.Command, []string) error {
		f.DefaultCPU, f.DefaultMemory = !c.Flags().Changed("pod-cpu"), f.Memory == ""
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
	case fs.Changed("jobs") && fs.Lookup("seeds-per-pod") == nil: // a gate
		return usage("--jobs is for this machine", "--parallelism says how many pods run at a time")
	case fs.Changed("jobs"):
		return usage("--jobs is for this machine", "a pod has one worker for each core of --pod-cpu")
	case fs.Changed("seeds-per-pod") && (fs.Changed("profile") || fs.Changed("release")):
		return usage("--seeds-per-pod is for simulated campaigns", "leave it out: each run on a real server has its own pod")
	}
	return f.Check()
}

// podOptions are the flags with where notes and progress go.
func (e *env) podOptions(f *onFlags) pods.Options {
	o := f.Options
	o.Note, o.Progress = e.note, e.jobProgress()
	return o
}

// printManifest is --dry-run. It needs neither kubectl nor a cluster. err is that of making work.
func (e *env) printManifest(work interface{ Manifest() ([]byte, error) }, err error) error {
	if err != nil {
		return err
	}
	text, err := work.Manifest()
	if err == nil && text == nil {
		e.note("the journal has all seeds: there would be no Job")
		return nil
	}
	if err != nil {
		return err
	}
	if e.json {
		return e.print("%s\n", text)
	}
	var manifest any
	if err := yaml.Unmarshal(text, &manifest); err != nil {
		return err
	}
	var out strings.Builder
	encoder := yaml.NewEncoder(&out)
	encoder.SetIndent(2)
	encoder.CompactSeqIndent() // as kubectl prints lists
	if err := encoder.Encode(manifest); err != nil {
		return err
	}
	return e.print("%s", out.String())
}

// openJobs reaches the cluster, and changes nothing there. Signals must be taken already.
func (e *env) openJobs(open func(context.Context) (*pods.Session, error)) (*pods.Session, error) {
	s, err := open(e.stop.ctx)
	if err != nil {
		return nil, err
	}
	e.stop.leaving("stopped at once; to remove the Job: " + s.RemoveLine())
	return s, nil
}

// jobProgress names each Job, and then says how far it is whenever that has changed.
func (e *env) jobProgress() func(pods.Status) {
	began, due := time.Now(), seldom()
	var last pods.Status
	return func(s pods.Status) {
		switch took := time.Since(began); {
		case s.Job != last.Job:
			e.say("Job %s has %s: %s", s.Job, count(s.Of, "pod"), s.List)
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
func (e *env) closeJobs(s *pods.Session) {
	if e.stop.signal() == syscall.SIGHUP {
		s.Keep()
	}
	s.Close()
}

// jobPodCommand is what the pods of a Job run.
func jobPodCommand(e *env) *cobra.Command {
	return e.inner(pods.Command, func(args []string, _ io.Reader, stdout, _ io.Writer) int {
		if len(args) > 0 {
			if err := pods.Hand(args[0], e.getenv, stdout); err != nil {
				return e.fail(err)
			}
			return exitHolds
		}
		e.stoppable("stopping")
		return pods.Serve(e.stop.ctx, e.getenv, stdout, e.newPool, e.childRuns(defaultOut))
	})
}
