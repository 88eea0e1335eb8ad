package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"soak/drivers/kubectl"
)

// The kinds of workload that make a pod again, with its name and its claims.
const (
	statefulSet   = "StatefulSet"
	strimziPodSet = "StrimziPodSet"
)

const (
	podSets         = "strimzipodsets.core.strimzi.io"
	strimziRevision = "strimzi.io/revision"
)

// owner is the part of a StatefulSet or a StrimziPodSet that Soak reads.
type owner struct {
	Metadata struct {
		Generation        int64
		DeletionTimestamp string
	}
	Spec struct {
		Replicas *int                              // of a StatefulSet
		Ordinals struct{ Start int }               // of a StatefulSet
		Pods     []struct{ Metadata kubectl.Meta } // of a StrimziPodSet
	}
	Status struct {
		ObservedGeneration *int64
		UpdateRevision     string // of a StatefulSet
	}
}

// unsettled says why the rest of the object does not tell what becomes of a pod.
func (o *owner) unsettled(kind string) error {
	switch seen := o.Status.ObservedGeneration; {
	case o.Metadata.DeletionTimestamp != "":
		return fmt.Errorf("its %s is being deleted", kind)
	case seen != nil && *seen < o.Metadata.Generation:
		return fmt.Errorf("its %s has a change that its controller has not seen, so that may not be running", kind)
	}
	return nil
}

// notReplaced says why the pod would not come back as it is.
func (b *Broker) notReplaced(ctx context.Context) error {
	switch kind, name := b.Pod.controller(); kind {
	case strimziPodSet:
		return b.rolledByOperator(ctx)
	case statefulSet:
		var set owner
		if err := b.kubectl.JSON(ctx, nil, &set, "get", "statefulset", name); err != nil {
			return err
		}
		ordinal, err := strconv.Atoi(strings.TrimPrefix(b.Pod.Name(), name+"-"))
		if ordinal -= set.Spec.Ordinals.Start; err == nil && set.Spec.Replicas != nil && (ordinal < 0 || ordinal >= *set.Spec.Replicas) {
			return errors.New("its StatefulSet is being scaled down, and would not make the pod again")
		}
		if set.Status.UpdateRevision != b.Pod.Metadata.Labels["controller-revision-hash"] {
			return errors.New("its StatefulSet has changed, and the pod would come back as another revision")
		}
		return set.unsettled(kind)
	}
	return errors.New("no StatefulSet or StrimziPodSet would make the pod again")
}

// rolledByOperator says why Strimzi would put another pod in the place of this one, or none. That
// matters to a kill as well: the operator deletes an outdated pod whose restart is delayed.
func (b *Broker) rolledByOperator(ctx context.Context) error {
	kind, name := b.Pod.controller()
	if kind != strimziPodSet {
		return nil
	}
	var set owner
	err := b.kubectl.JSON(ctx, nil, &set, "get", podSets, name)
	if kubectl.Is(err, kubectl.Forbidden) { // not in ToInject, as other clusters do without it
		return errors.New("permissions are missing: get " + podSets)
	}
	if err != nil {
		return err
	}
	for _, wanted := range set.Spec.Pods {
		if wanted.Metadata.Name != b.Pod.Name() {
			continue
		}
		if wanted.Metadata.Annotations[strimziRevision] != b.Pod.Metadata.Annotations[strimziRevision] {
			return errors.New("its StrimziPodSet has changed, and the pod could come back as another revision")
		}
		return set.unsettled(kind)
	}
	return errors.New("its StrimziPodSet no longer lists the pod, and would not make it again")
}
