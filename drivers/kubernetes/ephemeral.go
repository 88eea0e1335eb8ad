package kubernetes

import (
	"context"
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"strings"
	"sync"

	"soak/drivers/docker/sidecar"
	"soak/drivers/nodeprogram"
)

// folder is where an ephemeral container gets Soak's program.
const folder = "/tmp/soak"

// idle is the first process of an ephemeral container. It ends when told to, or after ten minutes
// without a fault, and then runs $@, which removes any rules.
const idle = `n=0
while [ $n -lt 600 ] && ! [ -e ` + folder + `/end ]; do
	sleep 1; n=$((n + 1))
	if [ -e ` + folder + `/used ]; then n=0; rm ` + folder + `/used; fi
done
"$@"`

// prefixOf begins the names of a run's ephemeral containers, and is that of its nftables table.
func prefixOf(run string) string { return "soak-" + strings.ToLower(run[:min(8, len(run))]) }

// addEphemeral adds a container with the broker's own image, which the node has, so that nothing
// must be pulled. Capabilities take effect only for root.
func (b *Broker) addEphemeral(ctx context.Context, name string, atEnd []string, m mode) error {
	pull := "IfNotPresent"
	if b.spec.ImagePullPolicy == "Never" {
		pull = "Never"
	}
	var command []string
	for _, word := range append([]string{"sh", "-c", idle, "sh"}, atEnd...) {
		command = append(command, strings.ReplaceAll(word, "$", "$$")) // Kubernetes expands $(NAME)
	}
	words, err := json.Marshal(command)
	if err != nil {
		return err
	}
	patch := fmt.Sprintf(`{"metadata":{"uid":%q},"spec":{"ephemeralContainers":[{"name":%q,"image":%q,"imagePullPolicy":%q,"command":%s,
		"securityContext":{"runAsUser":0,"runAsNonRoot":false,"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"],"add":["NET_ADMIN"]}}}]}}`,
		b.Pod.Metadata.UID, name, b.spec.Image, pull, words)
	args := []string{"patch", "pod", b.pod, "--subresource=ephemeralcontainers", "--type=strategic", "--patch=" + patch}
	if m == dryRun {
		args = append(args, "--dry-run=server")
	}
	if _, err = b.kubectl.Run(ctx, nil, args...); err != nil && strings.Contains(err.Error(), "subresource") {
		return fmt.Errorf("it needs kubectl 1.32 or newer: %w", err)
	}
	return err
}

// ephemerals are a run's ephemeral containers. One serves all network partitions of a pod, as its
// entry stays in the pod for good.
type ephemerals struct {
	prefix string
	logf   func(string, ...any)

	mu    sync.Mutex
	byPod map[string]*ephemeral
}

// ephemeral is one that runs, and has the program.
type ephemeral struct {
	place
	start []string // the words that run the program
}

func newEphemerals(run string, logf func(string, ...any)) *ephemerals {
	return &ephemerals{prefix: prefixOf(run), logf: logf, byPod: map[string]*ephemeral{}}
}

// touch keeps an ephemeral container from ending as idle.
const touch = `: >` + folder + `/used`

// in gives the container in a broker's pod, and starts one if need be.
func (all *ephemerals) in(ctx context.Context, b *Broker) (*ephemeral, error) {
	all.mu.Lock()
	e := all.byPod[b.pod]
	all.mu.Unlock()
	if e != nil && b.Pod.status(e.container).State.Running != nil {
		if _, err := e.run(ctx, touch); err == nil {
			return e, nil
		}
	}
	program, err := b.Program(ctx, all.logf)
	if err != nil {
		return nil, err
	}
	name := fmt.Sprintf("%s-%d", all.prefix, len(b.Pod.Spec.EphemeralContainers)+1)
	e = &ephemeral{place{b.kubectl, b.pod, name}, program.Start(folder)}
	if err := b.addEphemeral(ctx, name, e.command(sidecar.ClearCommand(all.prefix)), really); err != nil {
		return nil, fmt.Errorf("adding an ephemeral container: %w", err)
	}
	if err := e.awaitStart(ctx); err != nil {
		return nil, err
	}
	for _, f := range program.Files {
		content, err := f.Read()
		if err == nil {
			err = e.write(ctx, path.Join(folder, f.Name), content)
		}
		if err != nil {
			return nil, fmt.Errorf("copying soak into the ephemeral container: %w", err)
		}
	}
	all.mu.Lock()
	defer all.mu.Unlock()
	all.byPod[b.pod] = e
	return e, nil
}

// Program is the build of Soak that sets the rules of a network partition in this pod.
func (b *Broker) Program(ctx context.Context, logf func(string, ...any)) (*nodeprogram.Program, error) {
	return nodeprogram.Find(ctx, b.inside.arch, logf)
}

// Architecture is that of the pod's node, as Go calls it.
func (b *Broker) Architecture() string { return b.inside.arch }

func (e *ephemeral) command(args []string) []string { return slices.Concat(e.start, args) }

func (e *ephemeral) awaitStart(ctx context.Context) error {
	return await(ctx, func() error {
		now, err := getPod(ctx, e.kubectl, e.pod)
		if err != nil {
			return err
		}
		state := now.status(e.container).State
		switch {
		case state.Running != nil:
			return nil
		case state.Waiting != nil:
			return fmt.Errorf("the ephemeral container does not start: %s %s", state.Waiting.Reason, state.Waiting.Message)
		}
		return fmt.Errorf("the ephemeral container %s does not run", e.container)
	})
}

// finish has an ephemeral container remove its rules, and end.
const finish = `mkdir -p ` + folder + ` && : >` + folder + `/end`

// end ignores errors: the pod may be gone, and a container ends by itself.
func (all *ephemerals) end(ctx context.Context) {
	all.mu.Lock()
	defer all.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, askWithin)
	defer cancel()
	var told sync.WaitGroup
	for _, e := range all.byPod {
		told.Go(func() { _, _ = e.run(ctx, finish) })
	}
	told.Wait()
}
