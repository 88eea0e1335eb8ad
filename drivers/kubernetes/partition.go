package kubernetes

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"strings"

	"soak/chaos"
	"soak/drivers/docker/sidecar"
	"soak/history"
)

// partition cuts a pod off by the rules of Soak's sidecar. It drops by interface and not by the
// peers' addresses, as brokers may reach each other through Services. The node is spared for the
// kubelet's probes. Port forwards end on loopback, so clients still reach the broker.
type partition struct {
	set        *Set
	ephemerals *ephemerals

	broker *Broker
	in     *ephemeral // nil: no rule was set
	lease  *lease
}

func (p *partition) cut(ctx context.Context) (sidecar.Cut, error) {
	c := sidecar.Cut{Table: p.ephemerals.prefix, Others: true, Peers: map[string]netip.Addr{}, Spare: map[string]netip.Addr{}}
	now, err := Find(ctx, p.set.Kubectl, p.set.Name)
	if err != nil {
		return c, err
	}
	for _, peer := range append(now.Pods, now.Others...) {
		for _, a := range peer.Status.PodIPs {
			if ip, err := netip.ParseAddr(a.IP); err == nil && ip.Is4() && peer.Name() != p.broker.pod {
				c.Peers[peer.Name()] = ip
			}
		}
	}
	node, _ := netip.ParseAddr(p.broker.Pod.Status.HostIP)
	for name, ip := range map[string]netip.Addr{"node": node, "gateway": p.broker.inside.gateway} {
		if ip.Is4() {
			c.Spare[name] = ip
		}
	}
	return c, nil
}

func (p *partition) strike(ctx context.Context, b *Broker) ([]history.Evidence, error) {
	p.broker = b
	cut, err := p.cut(ctx)
	if err != nil {
		return nil, err
	}
	if p.in, err = p.ephemerals.in(ctx, b); err != nil {
		return nil, err
	}
	if p.lease, err = takeLease(p.in.place, cut.Line(), detached, p.in.command(sidecar.Command())...); err != nil {
		return nil, err
	}
	before, err := p.count(ctx, "before", sidecar.Passing, "packets from other pods reach %s")
	if err != nil {
		return nil, err
	}
	if _, err := p.lease.stream.In.Write([]byte{sidecar.Drop}); err != nil {
		return before, err
	}
	during, err := p.count(ctx, "during", sidecar.Dropping, dropped)
	return append(before, during...), err
}

const dropped = "packets from and to %s are dropped"

// count waits until the sidecar has counted packets in a state.
func (p *partition) count(ctx context.Context, phase, state, what string) ([]history.Evidence, error) {
	var n int64
	err := p.lease.until(ctx, fmt.Sprintf(what, p.broker.pod), func(line string) bool {
		var is string
		is, n = packets(line)
		return is == state && n > 0
	})
	if err != nil {
		return nil, err
	}
	return seen(phase, n, what, p.broker.pod), nil
}

// packets reads a report. That packets pass shows only in those that arrive.
func packets(line string) (state string, n int64) {
	var r sidecar.Report
	if json.Unmarshal([]byte(line), &r) != nil {
		return "", 0
	}
	for rule, counted := range r.Packets {
		if r.State == sidecar.Dropping || strings.HasPrefix(rule, sidecar.In+" ") {
			n += counted
		}
	}
	return r.State, n
}

func (p *partition) probe() ([]history.Evidence, error) {
	if p.lease == nil {
		return nil, nil
	}
	line, err := p.lease.report()
	switch state, n := packets(line); {
	case err != nil:
		return nil, fmt.Errorf("%w: %w", chaos.ErrLapsed, err)
	case state == sidecar.Dropping:
		return seen("during", n, dropped, p.broker.pod), nil
	case state != "":
		return nil, fmt.Errorf("the rules in %s are %s: %w", p.broker.pod, state, chaos.ErrLapsed)
	}
	return nil, nil
}

func (p *partition) heal(ctx context.Context) (evidence []history.Evidence, err error) {
	if p.lease == nil {
		return nil, nil
	}
	if _, err := p.lease.stream.In.Write([]byte{sidecar.Pass}); err == nil {
		counting, cancel := context.WithTimeout(ctx, 2*askWithin)
		evidence, _ = p.count(counting, "after", sidecar.Passing, "packets from other pods reach %s again") // the rules are read back below
		cancel()
	}
	p.lease.release()
	err = await(ctx, func() error {
		_, err := p.in.run(ctx, detached, p.in.command(sidecar.ClearCommand(p.ephemerals.prefix))...)
		if err == nil {
			return nil
		}
		now, lookErr := getPod(ctx, p.broker.kubectl, p.broker.pod)
		switch {
		case lookErr != nil || now.status(p.in.container).State.Running != nil:
			return errors.Join(err, lookErr)
		case now.Metadata.UID != p.broker.Pod.Metadata.UID:
			return nil // the rules went with the pod
		}
		p.broker.Pod = now
		next, err := p.ephemerals.in(ctx, p.broker) // the old one may have been killed with its rules in place
		if err != nil {
			return err
		}
		p.in = next
		return errors.New("its ephemeral container had ended")
	})
	if err != nil {
		return evidence, fmt.Errorf("removing the rules: %w", err)
	}
	return append(evidence, seen("after", 0, "the rules in %s are gone", p.broker.pod)...), nil
}
