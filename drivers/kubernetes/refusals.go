package kubernetes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"

	"soak/chaos"
	"soak/drivers/kubectl"
)

// Kinds are the faults of pods, in the order in which people read them.
func Kinds() []string {
	return chaos.Offering(chaos.KillSignal | chaos.StopSignal | chaos.Freezer | chaos.Isolation).Kinds()
}

// Refusal says why the pod does not allow a kind of fault; nil if it does. The API server is asked
// by dry runs.
func (b *Broker) Refusal(ctx context.Context, kind string) error {
	if err := b.unsafe(ctx, kind); err != nil {
		return err
	}
	switch kind {
	case chaos.Stop:
		return b.evict(ctx, dryRun)
	case chaos.Partition:
		return b.addEphemeral(ctx, "soak-dry-run", nil, dryRun)
	}
	return nil
}

// unsafe is checked again before each fault: the pod may be another one by then.
func (b *Broker) unsafe(ctx context.Context, kind string) error {
	switch kind {
	case chaos.Kill:
		return cmp.Or(b.unsignalable(), b.lostByRestart(), b.pulledByRestart(), b.notRestarted(), b.rolledByOperator(ctx))
	case chaos.Stop:
		return cmp.Or(b.lostByEviction(ctx), b.pulledByEviction(), b.notReplaced(ctx))
	case chaos.Pause:
		return cmp.Or(b.unsignalable(), b.lostByProbe())
	case chaos.Partition:
		return cmp.Or(b.uncuttable(), b.lostByProbe())
	}
	return errors.New("pods have no such fault")
}

func (b *Broker) unsignalable() error {
	switch {
	case b.Pod.Spec.HostPID:
		return errors.New("the pod shares the node's processes")
	case b.process.pid <= 1:
		return errors.New("the broker is process 1, which ignores SIGKILL and SIGSTOP from inside; start it under an init such as tini, or set shareProcessNamespace" + b.sharingCommand())
	case !b.process.signalable:
		return errors.New("the container's user may not signal the broker")
	}
	return nil
}

// sharingCommand is for charts without a value for shareProcessNamespace, such as Bitnami's.
func (b *Broker) sharingCommand() string {
	kind, name := b.Pod.controller()
	if kind != statefulSet {
		return ""
	}
	return ", which restarts the brokers: " + b.kubectl.Line("patch", "statefulset", name, "--patch", `{"spec":{"template":{"spec":{"shareProcessNamespace":true}}}}`)
}

var errNoData = errors.New("soak cannot see where the broker keeps its data")

func (b *Broker) lostByRestart() error {
	if !b.HasData() {
		return errNoData
	}
	for _, dir := range b.data {
		if b.volumeOf(dir) == nil {
			return fmt.Errorf("%s is on no volume of the pod, and a restart would erase it", dir)
		}
	}
	if b.Pod.Spec.RestartPolicy != "Always" {
		return errors.New("the pod's containers are not always restarted")
	}
	return nil
}

func (b *Broker) notRestarted() error {
	if keeper := b.inside.keeper(b.process); keeper != nil && !b.Probed() {
		return fmt.Errorf("%s would keep the container up, and nothing would restart the broker", keeper.name)
	}
	return nil
}

// lostByProbe minds that the kubelet restarts a container that fails its liveness probe.
func (b *Broker) lostByProbe() error {
	if err := cmp.Or(b.lostByRestart(), b.pulledByRestart()); err != nil && b.Probed() {
		return fmt.Errorf("its liveness probe may restart the container: %w", err)
	}
	return nil
}

// Probed reports whether the broker's container has a liveness probe.
func (b *Broker) Probed() bool { return b.spec.LivenessProbe != nil }

func (b *Broker) lostByEviction(ctx context.Context) error {
	if !b.HasData() {
		return errNoData
	}
	for _, dir := range b.data {
		v := b.volumeOf(dir)
		if v == nil || v.PersistentVolumeClaim == nil {
			return fmt.Errorf("%s is on no PersistentVolumeClaim, and would not survive the pod", dir)
		}
		var claim struct{ Metadata kubectl.Meta }
		if err := b.kubectl.JSON(ctx, nil, &claim, "get", "persistentvolumeclaim", v.PersistentVolumeClaim.ClaimName); err != nil {
			return err
		}
		goes := claim.Metadata.DeletionTimestamp != ""
		for _, owner := range claim.Metadata.OwnerReferences {
			goes = goes || owner.Kind == "Pod"
		}
		if goes {
			return fmt.Errorf("the claim %s would be deleted with the pod", claim.Metadata.Name)
		}
	}
	return nil
}

func (b *Broker) uncuttable() error {
	if b.Pod.Spec.HostNetwork {
		return errors.New("the pod shares the node's network")
	}
	for _, a := range b.Pod.Status.PodIPs {
		if ip, err := netip.ParseAddr(a.IP); err != nil || !ip.Is4() {
			return errors.New("the pod has an IPv6 address, and soak's rules are for IPv4")
		}
	}
	return nil
}
