package kubernetes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"strconv"
	"strings"

	"soak/drivers/kubectl"
)

// Broker is a server's process in a pod, as it was at one time.
type Broker struct {
	Pod *Pod
	// Identity is from meta.properties; nil if there is none.
	Identity *Identity

	place
	spec    container
	inside  inside
	process *process
	data    []string // its folders, without symbolic links; none: unknown
}

// Identity says which node of which cluster a data folder belongs to.
type Identity struct {
	Node    int32
	Cluster string
}

// Container is the name of the broker's container.
func (b *Broker) Container() string { return b.container }

// Examine finds the broker's process in a pod, and its data. It changes nothing. ports are those at
// which it may listen.
func Examine(ctx context.Context, k kubectl.Client, pod *Pod, ports []int) (*Broker, error) {
	if !pod.Running() {
		return nil, errors.New("it does not run")
	}
	var best *Broker
	var failed error
	surest := notFound
	for _, c := range pod.Spec.Containers {
		b := &Broker{Pod: pod, place: place{k, pod.Name(), c.Name}, spec: c}
		text, err := b.run(ctx, survey)
		if err != nil {
			failed = cmp.Or(failed, fmt.Errorf("sh does not run in its container %s: %w", c.Name, err))
			continue
		}
		var sure int
		b.inside = parseSurvey(text)
		if b.process, sure = b.inside.broker(ports); sure > surest {
			best, surest = b, sure
		}
		if sure == byData {
			break
		}
	}
	if best == nil {
		return nil, cmp.Or(failed, errors.New("no single process in it looks like a broker"))
	}
	return best, best.SetData(ctx, best.process.data)
}

// HasData reports whether the broker's data folders are known.
func (b *Broker) HasData() bool { return len(b.data) > 0 }

const readData = `for d; do cd "$d" && echo "@dir $(pwd -P)" || exit; cat meta.properties 2>/dev/null; echo; done`

// SetData says where the broker keeps its data, and reads its identity there.
func (b *Broker) SetData(ctx context.Context, dirs []string) error {
	if len(dirs) == 0 {
		return nil
	}
	text, err := b.run(ctx, readData, dirs...)
	if err != nil {
		return fmt.Errorf("reading its data folders: %w", err)
	}
	b.data, b.Identity = parseData(text)
	return nil
}

func parseData(text string) (dirs []string, id *Identity) {
	cluster := ""
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if dir, is := strings.CutPrefix(line, "@dir "); is {
			dirs = append(dirs, dir)
		}
		switch name, value, _ := strings.Cut(line, "="); name {
		case "cluster.id":
			cluster = value
		case "node.id", "broker.id":
			if n, err := strconv.ParseInt(value, 10, 32); err == nil {
				id = &Identity{Node: int32(n)}
			}
		}
	}
	if id != nil {
		id.Cluster = cluster
	}
	return dirs, id
}

// volumeOf is the pod's volume that holds a folder, nil if none does. The kernel's mounts decide:
// a VOLUME of the image may lie over a part of the pod's volume, and goes with the container.
func (b *Broker) volumeOf(dir string) *volume {
	mount := b.inside.mountOf(dir)
	for _, m := range b.spec.VolumeMounts {
		for i, v := range b.Pod.Spec.Volumes {
			if v.Name == m.Name && path.Clean(m.MountPath) == mount {
				return &b.Pod.Spec.Volumes[i]
			}
		}
	}
	return nil
}

// again looks at the pod of this name as it is now.
func (b *Broker) again(ctx context.Context) (*Broker, error) {
	pod, err := getPod(ctx, b.kubectl, b.pod)
	if err != nil {
		return nil, err
	}
	now, err := Examine(ctx, b.kubectl, pod, b.process.ports)
	if err == nil && !now.HasData() {
		err = now.SetData(ctx, b.data)
	}
	if err == nil && b.Identity != nil && (now.Identity == nil || *now.Identity != *b.Identity) {
		err = errors.New("it holds another broker now")
	}
	return now, err
}
