package pods

import (
	"context"
	"errors"
	"fmt"

	"soak/campaign/internal/jobs"
	"soak/drivers/kubectl"
)

// Options say where and how the pods are made.
type Options struct {
	Context, Namespace string // "": those of the kubeconfig
	Image              string // of this version of soak
	Parallelism        int    // pods at a time
	CPU, Memory        string // of each pod, as Kubernetes writes them
	PullSecrets        []string

	// Of pods that run a profile's server.
	DefaultCPU, DefaultMemory bool     // the user has not chosen these, so they fit the cluster
	Secrets                   []string // whose keys become variables
	User                      int64    // 0: the cluster chooses

	Note     func(format string, args ...any) // for what a person should know; may be nil
	Progress func(Status)                     // called after each look at a Job; may be nil
}

// Status is how far a Job is.
type Status struct {
	Job                        string
	List                       string // the command that lists its pods
	Running, Waiting, Done, Of int
}

func (o Options) jobs() jobs.Options {
	if o.Note == nil {
		o.Note = func(string, ...any) {}
	}
	options := jobs.Options{
		Image: o.Image, Parallelism: o.Parallelism, CPU: o.CPU, Memory: o.Memory, Note: o.Note,
		PullSecrets: o.PullSecrets, Secrets: o.Secrets, User: o.User,
	}
	options.Defaults.CPU, options.Defaults.Memory = o.DefaultCPU, o.DefaultMemory
	return options
}

// WithMemory is o with so many GiB for each core of a pod, unless it names its memory.
func (o Options) WithMemory(gib int) Options {
	o.Memory = o.jobs().WithMemory(gib).Memory
	return o
}

// Check refuses what Kubernetes would refuse later, or would take for something else.
func (o Options) Check() error {
	if o.Namespace != "" && !kubectl.IsName(o.Namespace) {
		return jobs.Refuse(fmt.Sprintf("--namespace: %q is no name of a namespace", o.Namespace), "kubectl get namespaces lists them")
	}
	return o.jobs().Check()
}

// Refused reports whether the work cannot be done until the user changes something, such as the
// image or a permission.
func Refused(err error) bool {
	_, is := errors.AsType[*jobs.Refusal](err)
	return is
}

func (o Options) manifest(work jobs.Work, units []int) ([]byte, error) {
	return jobs.New(work, o.jobs(), o.Namespace).Manifest(units)
}

// Session is the Jobs of one campaign or gate.
type Session struct{ jobs *jobs.Session }

func (o Options) open(ctx context.Context, work jobs.Work) (*Session, error) {
	client, err := kubectl.Open(ctx, o.Context, o.Namespace)
	if err == nil {
		client, err = client.WithNamespace(ctx)
	}
	if errors.Is(err, kubectl.ErrMissing) {
		return nil, jobs.Refuse(err.Error(), "--on kubernetes reaches the cluster through it")
	}
	if err != nil {
		return nil, jobs.Refuse(err.Error(), "kubectl config get-contexts lists what --context takes")
	}
	options := o.jobs()
	options.Progress = func(s jobs.Status) {
		if o.Progress == nil {
			return
		}
		list := client.Line("get", "pods", "-l", "job-name="+s.Job)
		o.Progress(Status{Job: s.Job, List: list, Running: s.Running, Waiting: s.Waiting, Done: s.Done, Of: s.Of})
	}
	s := jobs.New(work, options, client.Namespace)
	if err := s.Open(ctx, client); err != nil {
		return nil, err
	}
	return &Session{s}, nil
}

// RemoveLine is the command that removes the Jobs.
func (s *Session) RemoveLine() string { return s.jobs.RemoveLine() }

// Keep makes Close leave the Jobs, so that the same command picks them up.
func (s *Session) Keep() { s.jobs.Keep() }

// Close removes the Jobs, unless they hold results that have not come.
func (s *Session) Close() { s.jobs.Close() }
