package platform

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"soak/drivers/kubectl"
	"soak/drivers/kubernetes"
	"soak/results"
	"soak/workloads/connect"
)

// Kubernetes is the pods of NAMESPACE/NAME, a StatefulSet or a Strimzi cluster. An empty context is
// kubectl's current one.
func Kubernetes(name, kubeContext string, logf Logf) Platform {
	return &onKubernetes{name: name, context: kubeContext, logf: logf}
}

type onKubernetes struct {
	name, context string
	logf          Logf

	set      *kubernetes.Set
	missing  kubectl.Permissions
	forwards *kubernetes.Forwards
	cluster  *connect.Cluster
	brokers  map[int32]*kubernetes.Broker
}

// SplitKubernetes reads NAMESPACE/NAME. The namespace is never taken from the context: a command
// that breaks something must mean the same in every shell.
func SplitKubernetes(word string) (namespace, name string, err error) {
	namespace, name, _ = strings.Cut(word, "/")
	if !kubectl.IsName(namespace) || !kubectl.IsName(name) {
		return "", "", problem(fmt.Sprintf("--kubernetes %q is not NAMESPACE/NAME", word), "name a StatefulSet or a Strimzi cluster, as staging/shop")
	}
	return namespace, name, nil
}

func (k *onKubernetes) String() string { return "pods of " + k.name }

func (k *onKubernetes) Close() {
	if k.forwards != nil {
		k.forwards.Close()
	}
}

func (k *onKubernetes) Discover(ctx context.Context) error {
	namespace, name, err := SplitKubernetes(k.name)
	if err != nil {
		return err
	}
	client, err := kubectl.Open(ctx, k.context, namespace)
	if errors.Is(err, kubectl.ErrMissing) {
		return problem(err.Error(), "install it: soak reaches Kubernetes as your kubectl does")
	}
	if err != nil {
		return problem(err.Error(), "choose one with --context NAME, or set KUBECONFIG")
	}
	wanted := slices.Concat(kubernetes.ToReach, kubernetes.ToBreak)
	for _, kind := range kubernetes.Kinds() {
		wanted = append(wanted, kubernetes.ToInject[kind]...)
	}
	if k.missing, err = client.Missing(ctx, wanted); err != nil {
		return problem("Kubernetes cannot be reached: "+err.Error(), "check that this works: "+client.Line("get", "pods"))
	}
	if len(k.lacks(kubernetes.ToReach)) > 0 {
		return k.forbidden(namespace)
	}
	k.set, err = kubernetes.Find(ctx, client, name)
	if none, is := errors.AsType[*kubernetes.NotFoundError](err); is {
		hint := client.Line("get", "pods") + " shows what runs"
		if len(none.Known) > 0 {
			hint = "it has: " + strings.Join(none.Known, ", ")
		}
		return problem(err.Error(), hint)
	}
	if err != nil {
		return &results.Problem{Msg: "listing the " + k.String(), Err: err, Hint: "try again"}
	}
	k.logf("Kubernetes: %s", cmp.Or(client.Context, "the service account of this pod"))
	k.forwards = kubernetes.NewForwards(k.set)
	return nil
}

// lacks are the missing ones among some permissions.
func (k *onKubernetes) lacks(some kubectl.Permissions) kubectl.Permissions {
	return slices.DeleteFunc(slices.Clone(some), func(p kubectl.Permission) bool { return !slices.Contains(k.missing, p) })
}

func (k *onKubernetes) forbidden(namespace string) error {
	return problem(fmt.Sprintf("permissions are missing in the namespace %s: %s", namespace, k.missing), "docs/your-cluster.md has the least Role, and what each rule is for")
}

// Dial tries the pods' ports in turn, unless the user has named a listener.
func (k *onKubernetes) Dial(ctx context.Context, e *Endpoint) (_ *connect.Cluster, err error) {
	e.Tunnel = k.forwards.Dial
	ports, named := k.set.Ports(), e.Bootstrap
	if port, is := k.listener(named); is {
		ports, named = []int{port}, nil
	}
	inside := k.set.Kubectl.Context == "" // there, the cluster's names mean what its brokers mean
	k.forwards.Direct = len(named)+len(e.Map) > 0 || inside && len(e.Bootstrap) > 0
	if len(named) > 0 {
		if _, port := k.forwards.Route(named[0]); port != 0 {
			_ = k.forwards.Open(ctx, port) // else dialling says why
		}
		k.cluster, err = e.Open(ctx, k.logf)
		return k.cluster, err
	}
	var first error
	for _, port := range ports {
		if err := k.forwards.Open(ctx, port); err != nil {
			return nil, problem("no port forward opens: "+err.Error(), k.set.Kubectl.Line("get", "pods")+" shows what runs")
		}
		try := *e
		try.Bootstrap = k.set.Addresses(port)
		if k.cluster, err = try.Open(ctx, func(string, ...any) {}); err == nil {
			for _, line := range brokerLines(k.cluster.Brokers()) {
				k.logf("%s, by port forward", line)
			}
			return k.cluster, nil
		}
		if refused := notLetIn(err, e.Config); refused != nil {
			if len(ports) > 1 {
				refused.Hint = strings.TrimPrefix(refused.Hint+"; --bootstrap POD:PORT chooses another listener", "; ")
			}
			return nil, refused
		}
		first = cmp.Or(first, err)
	}
	if failed, is := errors.AsType[*connect.Problem](first); is && failed.Away {
		failed.Hint = fmt.Sprintf("soak tried the ports %v of the pods; name a listener with --bootstrap POD:PORT, or an address that works from here", ports)
	}
	return nil, first
}

// turnedAway matches what package connect says of a login or certificate that is wrong or missing.
var turnedAway = regexp.MustCompile(`refused|wants a`)

// notLetIn returns the problem of a listener that does not let the user in, or nil. No further port
// is tried then: one that asks for nothing may be meant for the brokers alone. A listener that only
// speaks another protocol than the user's settings is passed over.
func notLetIn(err error, config string) *connect.Problem {
	p, is := errors.AsType[*connect.Problem](err)
	if is && !p.Away && (config == "" || turnedAway.MatchString(p.Msg)) {
		return p
	}
	return nil
}

// listener reads the port of a bootstrap Service in the pods' namespace. Its name works only
// inside, so the pods stand in for it.
func (k *onKubernetes) listener(bootstrap []string) (port int, is bool) {
	if len(bootstrap) != 1 {
		return 0, false
	}
	host, digits, _ := net.SplitHostPort(bootstrap[0])
	port, err := strconv.Atoi(digits)
	return port, err == nil && k.set.IsService(host)
}
