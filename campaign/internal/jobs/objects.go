package jobs

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"soak/drivers/kubectl"
)

type condition struct {
	Type    string `json:"type"`
	Status  string `json:"status"`
	Reason  string `json:"reason,omitempty"`
	Message string `json:"message,omitempty"`
}

// disrupted is the condition of a pod that Kubernetes ends: by eviction, preemption, or with its
// node.
const disrupted = "DisruptionTarget"

func find(conditions []condition, name, status string) (condition, bool) {
	i := slices.IndexFunc(conditions, func(c condition) bool { return c.Type == name && c.Status == status })
	if i < 0 {
		return condition{}, false
	}
	return conditions[i], true
}

// job is what Soak reads of a Job.
type job struct {
	Metadata kubectl.Meta
	Spec     struct{ BackoffLimitPerIndex *int }
	Status   struct {
		Active                          int
		CompletedIndexes, FailedIndexes string
		Conditions                      []condition
	}
}

// pod is what Soak reads of a pod.
type pod struct {
	Metadata kubectl.Meta
	Status   struct {
		Phase, Message                           string
		Conditions                               []condition
		ContainerStatuses, InitContainerStatuses []containerStatus
	}
}

type containerStatus struct {
	Name  string
	State states
}

type states struct{ Waiting, Running, Terminated *state }

type state struct {
	Reason, Message string
	ExitCode        int
}

// state is that of Soak's container, or of the one that keeps it from starting. An admission hook
// may have added others.
func (p *pod) state() states {
	if s, stuck := p.installation(); stuck {
		return s
	}
	for _, c := range p.Status.ContainerStatuses {
		if c.Name == containerName {
			return c.State
		}
	}
	return states{}
}

// installation is the state of the container that copies Soak into a host's pod.
func (p *pod) installation() (s states, stuck bool) {
	for _, c := range p.Status.InitContainerStatuses {
		if c.Name == installWord {
			return c.State, c.State.Waiting != nil || c.State.Terminated != nil && c.State.Terminated.ExitCode != 0
		}
	}
	return s, false
}

// outliving names a container that still runs after Soak's has ended, "" if there is none.
func (p *pod) outliving() string {
	for _, c := range p.Status.ContainerStatuses {
		if c.State.Running != nil && p.state().Terminated != nil {
			return c.Name
		}
	}
	return ""
}

func (p *pod) index() int {
	index, err := strconv.Atoi(p.Metadata.Labels[indexLabel])
	if err != nil {
		return -1
	}
	return index
}

// number is the pod's place among those of its index, from 1. Kubernetes counts those before it.
func (p *pod) number() int {
	failed, _ := strconv.Atoi(p.Metadata.Annotations["batch.kubernetes.io/job-index-failure-count"])
	lost, _ := strconv.Atoi(p.Metadata.Annotations["batch.kubernetes.io/job-index-ignored-failure-count"])
	return failed + lost + 1
}

func (p *pod) ended() bool {
	return p.Status.Phase == "Succeeded" || p.Status.Phase == "Failed" || p.state().Terminated != nil
}

func (p *pod) running() bool { return !p.ended() && p.state().Running != nil }

// exit is -1 for a pod whose container has not ended, or never began.
func (p *pod) exit() int {
	if t := p.state().Terminated; t != nil {
		return t.ExitCode
	}
	return -1
}

// taken reports whether somebody else ended the pod.
func (p *pod) taken() bool {
	_, evicted := find(p.Status.Conditions, disrupted, "True")
	return evicted || p.Metadata.DeletionTimestamp != "" || p.exit() == exitStopped
}

// neverSoak reports whether the pod ended as one does whose image has no soak, or an old one.
func (p *pod) neverSoak() bool {
	const failed, usage, cannotExecute, notFound, notStarted, wrongPlatform = 1, 2, 126, 127, 128, 255
	_, notInstalled := p.installation()
	refused := notInstalled && p.exit() == exitBroken // an old one does not know the word
	return (refused || slices.Contains([]int{failed, usage, cannotExecute, notFound, notStarted, wrongPlatform}, p.exit())) &&
		p.state().Terminated.Reason != "Unknown" // its node was restarted
}

// end says how the pod ended. said is the end of its log.
func (p *pod) end(said string) string {
	t := p.state().Terminated
	switch {
	case t == nil:
		return cmp.Or(p.Status.Message, "it never began")
	case t.Reason == "OOMKilled":
		return OutOfMemory
	}
	return strings.TrimSuffix(fmt.Sprintf("exit code %d: %s", t.ExitCode, cmp.Or(t.Message, said)), ": ")
}

// obstacle says why a pod does not start, "" if nothing is known. image reports that its image or
// its settings are the reason, so that waiting seldom helps.
func (p *pod) obstacle() (why string, image bool) {
	if c, is := find(p.Status.Conditions, "PodScheduled", "False"); is {
		return "no node has room for a pod: " + cmp.Or(c.Message, c.Reason), false
	}
	w := p.state().Waiting
	if w == nil || w.Reason == "ContainerCreating" || w.Reason == "PodInitializing" || w.Reason == "" {
		return "", false
	}
	return fmt.Sprintf("a pod cannot start: %s: %s", w.Reason, w.Message), true
}

// hopeless reports whether the pod will not start however long one waits.
func (p *pod) hopeless() bool {
	w := p.state().Waiting
	return w != nil && (w.Reason == "InvalidImageName" || w.Reason == "ErrImageNeverPull")
}
