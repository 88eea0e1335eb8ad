package jobs

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"soak/drivers/kubectl"
	"soak/internal/text/hinted"
)

// Options say where and how the pods are made.
type Options struct {
	Context, Namespace string // "": those of the kubeconfig
	Image              string // of this version of soak
	Parallelism        int    // pods at a time
	CPU, Memory        string // of each pod, as Kubernetes writes them
	PullSecrets        []string

	// Of the pods of a Host, which run a profile's server.
	DefaultCPU, DefaultMemory bool     // the user has not chosen these, so the Host does
	Secrets                   []string // whose keys become variables
	User                      int64    // 0: the cluster chooses

	Note     func(format string, args ...any) // for what a person should know
	Progress func(Status)                     // called after each look at a Job; may be nil
}

// Status is how far a Job is.
type Status struct {
	Job                        string
	List                       string // the command that lists its pods
	Running, Waiting, Done, Of int
}

// Refusal is something that the user has to change. Trying again does not help.
type Refusal struct{ hinted.Problem }

// Refuse returns a *Refusal.
func Refuse(why, hint string) error { return &Refusal{hinted.Problem{Msg: why, Hint: hint}} }

// mostParallel bounds how many pods one look at a Job lists.
const mostParallel = 1000

var (
	imageName  = regexp.MustCompile(`^[A-Za-z0-9][-A-Za-z0-9._:/@]*$`)
	memorySize = regexp.MustCompile(`^[1-9][0-9]*(\.[0-9]+)?[MG]i?$`)
	cpuSize    = regexp.MustCompile(`^([0-9]{1,3}(\.[0-9]{1,3})?|[0-9]{1,6}m)$`)
)

// Check refuses what Kubernetes would refuse later, or would take for something else.
func (o Options) Check() error {
	switch {
	case o.Namespace != "" && !kubectl.IsName(o.Namespace):
		return Refuse(fmt.Sprintf("--namespace: %q is no name of a namespace", o.Namespace), "kubectl get namespaces lists them")
	case o.Image == "":
		return Refuse("--on kubernetes needs --runner-image", "make image builds one; push it to a registry that the cluster can pull from")
	case !imageName.MatchString(o.Image):
		return Refuse(fmt.Sprintf("--runner-image: %q is no name of an image", o.Image), "write it as in registry.example.com/soak:1")
	case o.Parallelism < 1 || o.Parallelism > mostParallel:
		return Refuse(fmt.Sprintf("--parallelism %d: want 1 to %d", o.Parallelism, mostParallel), "leave it out for the default")
	case o.cores() <= 0:
		return Refuse(fmt.Sprintf("--pod-cpu: %q is no number of cores", o.CPU), "write it as in 2 or 500m")
	case !memorySize.MatchString(o.Memory):
		return Refuse(fmt.Sprintf("--pod-memory: %q is no size of memory", o.Memory), "write it as in 512Mi or 2Gi")
	case o.User < 0 || o.User > math.MaxInt32:
		return Refuse(fmt.Sprintf("--pod-user: %d is no id of a user", o.User), "leave it out for the default")
	}
	for _, name := range slices.Concat(o.Secrets, o.PullSecrets) {
		if !kubectl.IsName(name) {
			return Refuse("--pod-secret and --pull-secret take the name of a Secret, and not its value", "kubectl get secrets lists them")
		}
	}
	return nil
}

// IsImage reports whether Kubernetes would take a text for the name of an image.
func IsImage(name string) bool { return imageName.MatchString(name) }

// cores is 0 for what is no amount of CPU.
func (o Options) cores() float64 {
	if !cpuSize.MatchString(o.CPU) {
		return 0
	}
	number, milli := strings.CutSuffix(o.CPU, "m")
	cores, _ := strconv.ParseFloat(number, 64)
	if milli {
		return cores / 1000
	}
	return cores
}

func (o Options) workers() int { return max(1, int(o.cores())) }

// WithMemory is o with so many GiB for each core of a pod, unless it names its memory.
func (o Options) WithMemory(gib int) Options {
	if o.Memory == "" {
		o.Memory = fmt.Sprint(gib*o.workers(), "Gi")
	}
	return o
}
