package kubernetes

import (
	"context"
	"slices"

	"soak/drivers/kubectl"
)

// Pod is the part of a pod that Soak reads.
type Pod struct {
	Metadata kubectl.Meta
	Spec     struct {
		Subdomain                       string
		HostNetwork, HostPID            bool
		RestartPolicy                   string
		TerminationGracePeriodSeconds   int64
		Containers, EphemeralContainers []container
		InitContainers                  []container
		Volumes                         []volume
	}
	Status struct {
		Phase, HostIP                                 string
		PodIPs                                        []struct{ IP string }
		Conditions                                    []struct{ Type, Status string }
		ContainerStatuses, EphemeralContainerStatuses []containerStatus
	}
}

type container struct {
	Name, Image, ImagePullPolicy string
	Ports                        []struct {
		Name          string
		ContainerPort int
	}
	VolumeMounts  []struct{ Name, MountPath string }
	LivenessProbe *struct{}
}

type volume struct {
	Name                  string
	PersistentVolumeClaim *struct{ ClaimName string }
}

type containerStatus struct {
	Name, ImageID    string
	RestartCount     int
	State, LastState struct {
		Waiting    *struct{ Reason, Message string }
		Running    *struct{}
		Terminated *struct{ ExitCode int }
	}
}

// Name is the pod's name.
func (p *Pod) Name() string { return p.Metadata.Name }

// Running reports whether the pod runs, and is not being deleted.
func (p *Pod) Running() bool {
	return p.Status.Phase == "Running" && p.Metadata.DeletionTimestamp == ""
}

func (p *Pod) ready() bool {
	return p.Running() && slices.Contains(p.Status.Conditions, struct{ Type, Status string }{"Ready", "True"})
}

// controller is the workload that makes the pod again; "" if there is none.
func (p *Pod) controller() (kind, name string) {
	for _, o := range p.Metadata.OwnerReferences {
		if o.Controller {
			return o.Kind, o.Name
		}
	}
	return "", ""
}

func (p *Pod) declares(port int) bool {
	for _, c := range p.Spec.Containers {
		for _, declared := range c.Ports {
			if declared.ContainerPort == port {
				return true
			}
		}
	}
	return false
}

func (p *Pod) hasAddress(ip string) bool {
	return slices.Contains(p.Status.PodIPs, struct{ IP string }{ip})
}

// status is that of a container, also of an ephemeral one; zero before the kubelet reports it.
func (p *Pod) status(name string) containerStatus {
	for _, s := range slices.Concat(p.Status.ContainerStatuses, p.Status.EphemeralContainerStatuses) {
		if s.Name == name {
			return s
		}
	}
	return containerStatus{}
}

func getPod(ctx context.Context, k kubectl.Client, name string) (*Pod, error) {
	var p Pod
	return &p, k.JSON(ctx, nil, &p, "get", "pod", name)
}
