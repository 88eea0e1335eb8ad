package platform

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"soak/chaos"
	"soak/drivers/attached"
	"soak/drivers/kubernetes"
	"soak/drivers/undo"
	"soak/history"
	"soak/internal/text/english"
	"soak/servers"
	"soak/workloads/connect"
)

// mostNamed bounds the list of pods that are left alone: a namespace may have thousands.
const mostNamed = 12

func (k *onKubernetes) Faults(ctx context.Context, brokers []connect.Broker, atOnce int) (Faults, error) {
	if len(k.lacks(kubernetes.ToBreak)) > 0 {
		return Faults{}, k.forbidden(k.set.Kubectl.Namespace)
	}
	if err := k.match(ctx, brokers); err != nil {
		return Faults{}, err
	}
	f, refusals := Faults{Kinds: map[int32][]string{}}, k.refusals(ctx, atOnce)
	for _, id := range slices.Sorted(maps.Keys(k.brokers)) {
		for _, kind := range kubernetes.Kinds() {
			if refusals[id][kind] == nil {
				f.Kinds[id] = append(f.Kinds[id], kind)
			}
		}
		k.logf("broker %d runs in the pod %s: %s", id, k.brokers[id].Pod.Name(), orNone(f.Kinds[id]))
	}
	f.Warnings = append(k.leftOut(refusals), k.lasting(f.Kinds)...)
	if alone := k.alone(); len(alone) > 0 {
		k.logf("left alone: %s", english.Some(alone, mostNamed))
	}
	if len(f.Kinds) == 0 {
		return f, problem("no pod of "+k.name+" allows a fault: "+strings.Join(f.Warnings, "; "), "docs/your-cluster.md says what each fault needs")
	}
	return f, nil
}

func orNone(kinds []string) string {
	if len(kinds) == 0 {
		return "no fault"
	}
	return strings.Join(kinds, ", ")
}

// eachPod does something for pods at once, a few at a time: each call starts kubectl.
func eachPod(n int, do func(i int)) {
	var all sync.WaitGroup
	places := make(chan struct{}, 8)
	for i := range n {
		places <- struct{}{}
		all.Go(func() { do(i); <-places })
	}
	all.Wait()
}

// match finds the pod of each broker. A pod's meta.properties decides. Without one, the broker
// must advertise the pod's name or address.
func (k *onKubernetes) match(ctx context.Context, brokers []connect.Broker) error {
	ports, advertising := k.set.Ports(), map[string]int32{}
	for _, b := range brokers {
		host, _, _ := net.SplitHostPort(b.Advertised)
		if pod, port := k.forwards.Route(b.Address); pod != "" && k.set.At(host) != nil {
			ports, advertising[pod] = append(ports, port), b.ID
		}
	}
	found, errs := make([]*kubernetes.Broker, len(k.set.Pods)), make([]error, len(k.set.Pods))
	eachPod(len(found), func(i int) {
		found[i], errs[i] = kubernetes.Examine(ctx, k.set.Kubectl, k.set.Pods[i], ports)
		if id, is := advertising[k.set.Pods[i].Name()]; is && errs[i] == nil && !found[i].HasData() {
			_ = found[i].SetData(ctx, k.logDirs(ctx, id)) // without them, faults that need them are refused
		}
	})
	k.brokers = map[int32]*kubernetes.Broker{}
	for i, b := range found {
		name := k.set.Pods[i].Name()
		if errs[i] != nil {
			k.logf("the pod %s is left alone: %v", name, errs[i])
			continue
		}
		id, is := advertising[name]
		if who := b.Identity; who != nil {
			id, is = who.Node, who.Cluster == k.cluster.ID() && slices.ContainsFunc(brokers, func(b connect.Broker) bool { return b.ID == who.Node })
		}
		if other := k.brokers[id]; is && other != nil {
			return problem(fmt.Sprintf("the pods %s and %s both hold broker %d", other.Pod.Name(), name, id), "use --commands FILE, with commands that break each broker")
		}
		if is {
			k.brokers[id] = b
		}
	}
	if len(k.brokers) == 0 {
		return problem("no broker of the cluster "+k.cluster.ID()+" was found in a pod of "+k.name, "check that --bootstrap names the same cluster; docs/your-cluster.md says what a pod needs")
	}
	for _, b := range brokers {
		if k.brokers[b.ID] == nil {
			k.logf("broker %d was found in no pod of %s: it is left alone", b.ID, k.name)
		}
	}
	return nil
}

// logDirs are a broker's data folders by its settings; none if it does not say.
func (k *onKubernetes) logDirs(ctx context.Context, id int32) []string {
	client, err := k.cluster.Client()
	if err != nil {
		return nil
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	found, _ := kadm.NewClient(client).DescribeBrokerConfigs(ctx, id)
	values := map[string]string{}
	for _, of := range found {
		for _, c := range of.Configs {
			values[c.Key] = c.MaybeValue()
		}
	}
	values["log.dirs"] = cmp.Or(values["log.dirs"], values["log.dir"])
	if values["log.dirs"] == "" {
		return nil
	}
	return strings.FieldsFunc(values["log.dirs"]+","+values["metadata.log.dir"], func(r rune) bool { return r == ',' || r == ' ' })
}

// refusals say why a broker cannot have a kind of fault.
func (k *onKubernetes) refusals(ctx context.Context, atOnce int) map[int32]map[string]error {
	ofAll, ids := map[string]error{}, slices.Sorted(maps.Keys(k.brokers))
	if atOnce > 1 {
		ofAll[chaos.Stop] = errors.New("a disruption budget could let only some of the pods go")
	}
	if len(k.cluster.Brokers()) <= atOnce {
		ofAll[chaos.Partition] = errors.New("no broker would be on the other side")
	}
	for kind, needed := range kubernetes.ToInject {
		if lacks := k.lacks(needed); len(lacks) > 0 {
			ofAll[kind] = fmt.Errorf("permissions are missing: %s", lacks)
		}
	}
	refusals, noProgram := map[int32]map[string]error{}, map[string]error{}
	for _, id := range ids {
		refusals[id] = maps.Clone(ofAll)
		b := k.brokers[id]
		if _, tried := noProgram[b.Architecture()]; !tried && ofAll[chaos.Partition] == nil {
			_, noProgram[b.Architecture()] = b.Program(ctx, k.logf)
		}
		if err := noProgram[b.Architecture()]; err != nil {
			refusals[id][chaos.Partition] = fmt.Errorf("there is no build of soak for its node: %w", err)
		}
	}
	eachPod(len(ids), func(i int) {
		for _, kind := range kubernetes.Kinds() {
			if of := refusals[ids[i]]; of[kind] == nil {
				of[kind] = k.brokers[ids[i]].Refusal(ctx, kind)
			}
		}
	})
	return refusals
}

// leftOut has a line for each reason.
func (k *onKubernetes) leftOut(refusals map[int32]map[string]error) (lines []string) {
	var reasons []string
	kinds, names := map[string][]string{}, map[string][]string{}
	for _, kind := range kubernetes.Kinds() {
		for _, id := range slices.Sorted(maps.Keys(refusals)) {
			if refusals[id][kind] == nil {
				continue
			}
			why, name := refusals[id][kind].Error(), k.brokers[id].Pod.Name()
			reasons, kinds[why], names[why] = once(reasons, why), once(kinds[why], kind), once(names[why], name)
		}
	}
	for _, why := range reasons {
		lines = append(lines, fmt.Sprintf("no %s for %s: %s", strings.Join(kinds[why], " or "), strings.Join(names[why], ", "), why))
	}
	return lines
}

func once(list []string, word string) []string {
	if slices.Contains(list, word) {
		return list
	}
	return append(list, word)
}

// lasting says what the faults leave behind, and what the pods' return depends on.
func (k *onKubernetes) lasting(can map[int32][]string) (lines []string) {
	for _, kind := range kubernetes.Kinds() {
		for _, id := range slices.Sorted(maps.Keys(can)) {
			if !slices.Contains(can[id], kind) {
				continue
			}
			switch {
			case kind == chaos.Kill:
				lines = once(lines, "a kill raises the pod's restart count, and Kubernetes delays repeated restarts by up to five minutes")
			case kind == chaos.Stop:
				lines = once(lines, "an evicted pod comes back with its volumes and another address, perhaps on another node")
			case kind == chaos.Partition:
				lines = once(lines, "a network partition leaves the entry of an ended ephemeral container in the pod, until the pod is replaced")
			case k.brokers[id].Probed():
				lines = once(lines, "a liveness probe may restart a paused broker; that fault then does not count")
			}
			for _, risk := range k.brokers[id].Risks(kind) {
				lines = once(lines, risk)
			}
		}
	}
	return lines
}

func (k *onKubernetes) alone() (names []string) {
	for _, p := range slices.Concat(k.set.Pods, k.set.Others) {
		if !slices.ContainsFunc(slices.Collect(maps.Values(k.brokers)), func(b *kubernetes.Broker) bool { return b.Pod == p }) {
			names = append(names, p.Name())
		}
	}
	return append(names, k.set.Beside...)
}

func (k *onKubernetes) Undo() undo.List {
	l := undo.List{Kubernetes: undo.NewNamespace(k.set.Kubectl.Context, k.set.Kubectl.Namespace)}
	for _, id := range slices.Sorted(maps.Keys(k.brokers)) {
		b := k.brokers[id]
		l.Brokers = append(l.Brokers, undo.Broker{ID: id, Target: undo.Kubernetes, Pod: b.Pod.Name(), Name: b.Container()})
	}
	return l
}

func (k *onKubernetes) Injector(_ context.Context, r Run) (attached.Hand, error) {
	in := kubernetes.NewInjector(kubernetes.Config{Run: r.ID, Set: k.set, Brokers: k.brokers, Answers: r.Answers, Logf: r.Logf})
	return &podsHand{in, k.forwards}, nil
}

// podsHand also reports the gaps of the port forwards, so that nobody blames the cluster for them.
type podsHand struct {
	*kubernetes.Injector
	forwards *kubernetes.Forwards
}

func (h *podsHand) ReportTo(sink servers.Sink) {
	h.forwards.OnGap(func(length time.Duration) {
		sink.Event(history.Event{Body: &history.Stall{What: history.StallForward, Nanos: int64(length)}})
	})
}

func (h *podsHand) Close(ctx context.Context) error {
	h.forwards.OnGap(nil)
	return h.Injector.Close(ctx)
}
