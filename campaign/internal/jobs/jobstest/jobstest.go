// Package jobstest is a Kubernetes in memory, for the tests of jobs and pods. It answers
// kubectl's words, and follows a Job's failure policy. A pod runs to its end within one call of
// Start.
package jobstest

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"sync"

	"soak/drivers/kubectl"
)

// Cluster implements jobs.Cluster.
type Cluster struct {
	Start  func(*Pod)                                     // sets what came of a pod
	Exec   func(p *Pod, word string, out io.Writer) error // kubectl exec
	Before func(args []string) error                      // of each call; may be nil
	Lacks  kubectl.Permissions
	Event  string // not "": why no pod can be created

	Jobs    []*Job
	Created int // Jobs so far

	mu   sync.Mutex
	pods map[string]*Pod
}

// Pod is one attempt at an index.
type Pod struct {
	Round, Index, Try int // Round counts the Jobs, and Try the index's pods, from 1

	Log     bytes.Buffer
	Exit    int
	Running bool
	Waiting string // the reason
	Sidecar string // not "": an added container that never ends
	Gone    bool   // only the Job's status remembers it

	job *Job
}

// Getenv gives the pod's variables, but for TMPDIR.
func (p *Pod) Getenv(name string) string {
	for _, v := range p.job.manifest.Spec.Template.Spec.Containers[0].Env {
		if v.Name == name && name != "TMPDIR" {
			return v.Value
		}
	}
	return map[string]string{"JOB_COMPLETION_INDEX": strconv.Itoa(p.Index)}[name]
}

func (p *Pod) name() string { return fmt.Sprintf("pod-%d-%d-%d", p.Round, p.Index, p.Try) }

// Job is one that exists.
type Job struct {
	manifest struct {
		Metadata kubectl.Meta
		Spec     struct {
			Completions, BackoffLimitPerIndex int
			PodFailurePolicy                  struct {
				Rules []struct {
					Action      string
					OnExitCodes struct{ Values []int }
				}
			}
			Template struct {
				Spec struct {
					Containers []struct {
						Env []struct{ Name, Value string }
					}
				}
			}
		}
	}
	round int
	pods  [][]*Pod // by index
}

type object = map[string]any

// action is what the failure policy says of an exit code.
func (j *Job) action(exit int) string {
	for _, rule := range j.manifest.Spec.PodFailurePolicy.Rules {
		if slices.Contains(rule.OnExitCodes.Values, exit) {
			return rule.Action
		}
	}
	return "Count"
}

// advance starts a pod for each index that needs one, and gives the Job as it is then.
func (c *Cluster) advance(j *Job) object {
	var completed, failed []string
	for index, pods := range j.pods {
		var last *Pod
		counted := 0
		for _, last = range pods {
			if j.action(last.Exit) == "Count" {
				counted++
			}
		}
		switch {
		case c.Event != "" || last != nil && (last.Running || last.Waiting != "" || last.Sidecar != ""):
		case last != nil && last.Exit == 0:
			completed = append(completed, strconv.Itoa(index))
		case last != nil && (strings.HasPrefix(j.action(last.Exit), "Fail") || counted > j.manifest.Spec.BackoffLimitPerIndex):
			failed = append(failed, strconv.Itoa(index))
		default:
			p := &Pod{Round: j.round, Index: index, Try: len(pods) + 1, job: j}
			j.pods[index], c.pods[p.name()] = append(pods, p), p
			c.Start(p)
		}
	}
	return object{"metadata": j.manifest.Metadata, "spec": object{"backoffLimitPerIndex": j.manifest.Spec.BackoffLimitPerIndex},
		"status": object{"completedIndexes": strings.Join(completed, ","), "failedIndexes": strings.Join(failed, ",")}}
}

func (p *Pod) object() object {
	state := object{"terminated": object{"exitCode": p.Exit}}
	if p.Running {
		state = object{"running": object{}}
	} else if p.Waiting != "" {
		state = object{"waiting": object{"reason": p.Waiting}}
	}
	statuses := []object{{"name": "soak", "state": state}}
	if p.Sidecar != "" {
		statuses = append(statuses, object{"name": p.Sidecar, "state": object{"running": object{}}})
	}
	return object{
		"metadata": kubectl.Meta{Name: p.name(), UID: p.name(), Labels: map[string]string{"batch.kubernetes.io/job-completion-index": strconv.Itoa(p.Index)},
			Annotations: map[string]string{"batch.kubernetes.io/job-index-ignored-failure-count": strconv.Itoa(p.Try - 1)}},
		"status": object{"containerStatuses": statuses},
	}
}

var errNotFound = &kubectl.Error{Reason: kubectl.NotFound, Message: "not found"}

func (c *Cluster) find(name string) *Job {
	if i := slices.IndexFunc(c.Jobs, func(j *Job) bool { return j.manifest.Metadata.Name == name }); i >= 0 {
		return c.Jobs[i]
	}
	return nil
}

func (c *Cluster) create(manifest io.Reader) (object, error) {
	j := &Job{round: c.Created + 1}
	if err := json.NewDecoder(manifest).Decode(&j.manifest); err != nil {
		return nil, err
	}
	if c.find(j.manifest.Metadata.Name) != nil {
		return nil, &kubectl.Error{Reason: kubectl.AlreadyExists, Message: "it exists"}
	}
	if c.Created++; c.pods == nil {
		c.pods = map[string]*Pod{}
	}
	j.manifest.Metadata.UID, j.pods = fmt.Sprint("uid", j.round), make([][]*Pod, j.manifest.Spec.Completions)
	c.Jobs = append(c.Jobs, j)
	return c.advance(j), nil
}

func (j *Job) selected(selector string) bool {
	return strings.HasSuffix(selector, "="+j.manifest.Metadata.Labels["soak/work"])
}

func (c *Cluster) get(what, which string) (object, error) {
	items := []object{}
	for _, j := range c.Jobs {
		switch {
		case what == "job" && j.manifest.Metadata.Name == which:
			return c.advance(j), nil
		case what == "jobs" && j.selected(which):
			items = append(items, c.advance(j))
		case what == "events" && c.Event != "":
			items = append(items, object{"message": c.Event})
		case what == "pods" && strings.Contains(which, "="+j.manifest.Metadata.UID+","):
			_, indexes, _ := strings.Cut(strings.TrimSuffix(which, ")"), "(")
			for word := range strings.SplitSeq(indexes, ",") {
				index, _ := strconv.Atoi(word)
				for _, p := range j.pods[index] {
					if !p.Gone {
						items = append(items, p.object())
					}
				}
			}
		}
	}
	if what == "job" {
		return nil, errNotFound
	}
	return object{"items": items}, nil
}

// Run implements jobs.Cluster.
func (c *Cluster) Run(ctx context.Context, stdin io.Reader, args ...string) (_ []byte, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err = ctx.Err(); err == nil && c.Before != nil {
		err = c.Before(args)
	}
	if err != nil {
		return nil, err
	}
	var answer object
	switch args[0] {
	case "create":
		answer, err = c.create(stdin)
	case "get":
		answer, err = c.get(args[1], args[2])
	case "delete":
		c.Jobs = slices.DeleteFunc(c.Jobs, func(j *Job) bool { return j.selected(args[2]) || j.manifest.Metadata.Name == args[2] })
	case "logs":
		return c.pods[args[1]].Log.Bytes(), nil
	case "exec":
		var out bytes.Buffer
		err := c.Exec(c.pods[args[1]], args[len(args)-1], &out)
		return out.Bytes(), err
	}
	if err != nil {
		return nil, err
	}
	return json.Marshal(answer)
}

// JSON implements jobs.Cluster.
func (c *Cluster) JSON(ctx context.Context, stdin io.Reader, into any, args ...string) error {
	out, err := c.Run(ctx, stdin, args...)
	if err != nil {
		return err
	}
	return json.Unmarshal(out, into)
}

// Download implements jobs.Cluster.
func (c *Cluster) Download(ctx context.Context, to io.Writer, args ...string) error {
	out, err := c.Run(ctx, nil, args...)
	if err == nil {
		_, err = to.Write(out)
	}
	return err
}

// Missing implements jobs.Cluster.
func (c *Cluster) Missing(context.Context, kubectl.Permissions) (kubectl.Permissions, error) {
	return c.Lacks, nil
}

// Line implements jobs.Cluster.
func (c *Cluster) Line(args ...string) string { return kubectl.Client{}.Line(args...) }
