package jobs

import (
	"fmt"
	"math"
	"os"
	"path"
	"strings"
	"time"

	"soak/internal/input/localfile"
)

// Host is the image in which a unit runs a cluster, and what that needs. The zero value is the
// runner's image, for the reference broker.
type Host struct {
	Image  string
	Nodes  int
	Length time.Duration // of the longest run
}

// With is the host of the units of both.
func (h Host) With(other Host) Host {
	return Host{other.Image, max(h.Nodes, other.Nodes), max(h.Length, other.Length)}
}

func (w Work) host(unit int) Host {
	if w.Host == nil {
		return Host{}
	}
	return w.Host(unit)
}

// byHost groups units, because all pods of a Job are alike.
func (w Work) byHost(units []int) (groups [][]int) {
	places := map[Host]int{}
	for _, unit := range units {
		place, known := places[w.host(unit)]
		if !known {
			place, groups = len(groups), append(groups, nil)
			places[w.host(unit)] = place
		}
		groups[place] = append(groups[place], unit)
	}
	return groups
}

const (
	// installed is where a host's pod has Soak, which an init container has copied there.
	installed   = "/soak-runner/soak"
	installWord = "install"

	// SecretPrefix stands before each key of a Secret in a pod's variables. By that name, Soak keeps
	// the value out of its files.
	SecretPrefix = "SOAK_SECRET_"

	// hostGrace is how long an evicted pod has to remove its cluster, judge it and hand it over.
	hostGrace = 150 * time.Second
)

// program is how a pod of the host calls Soak.
func (h Host) program() string {
	if h.Image == "" {
		return "soak"
	}
	return installed
}

// size gives each node and Soak itself 1 GiB. An hour of load leaves up to 1.5 GiB on the disk.
func (h Host) size(o Options) resources {
	if o.DefaultCPU {
		o.CPU = "2"
	}
	if o.DefaultMemory {
		o.Memory = fmt.Sprint(h.Nodes+1, "Gi")
	}
	return resources{o.CPU, o.Memory, fmt.Sprint(1+int(math.Ceil(1.5*h.Length.Hours())), "Gi")}
}

// move makes a pod of the runner's image one of the host's.
func (h Host) move(pod *podSpec, o Options) {
	own, size := &pod.Containers[0], h.size(o)
	own.Resources.Requests, own.Resources.Limits = size, resources{Memory: size.Memory}
	own.Mounts = append(own.Mounts, mount{"runner", path.Dir(installed)})
	own.Security.User = o.User // an image's own may be root, or have only a name
	installer := *own
	installer.Name, installer.Command, installer.Env = installWord, []string{"soak", Command, installWord}, nil
	installer.Message = "FallbackToLogsOnError"
	own.Image, own.Command = h.Image, []string{installed, Command}
	for _, name := range o.Secrets {
		own.EnvFrom = append(own.EnvFrom, secretSource{SecretPrefix, reference{name}})
	}
	pod.InitContainers, pod.Volumes = []container{installer}, append(pod.Volumes, volume{Name: "runner"})
	pod.Grace = int(hostGrace.Seconds())
	pod.SharedProcesses = true // then the sandbox is process 1, and reaps what killed nodes leave
}

// install copies this program to where the host's container starts it.
func install() error {
	own, err := os.Executable()
	if err != nil {
		return err
	}
	os.Remove(installed) // an earlier start of this container may have left one
	return localfile.Copy(own, installed, 0o755)
}

// pullHint says what the cluster needs to start a pod of the host.
func (h Host) pullHint(o Options) string {
	if h.Image == "" {
		return "the cluster must be able to pull " + o.Image + ", and the image must name a user by a number other than 0"
	}
	hint := fmt.Sprintf("the cluster must be able to pull %s and %s (see --pull-secret)", o.Image, h.Image)
	if len(o.Secrets) > 0 {
		hint += ", and the namespace needs the Secrets " + strings.Join(o.Secrets, ", ")
	}
	return hint
}
