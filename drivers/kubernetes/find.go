package kubernetes

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"soak/drivers/kubectl"
)

// Labels that Strimzi gives its pods.
const (
	strimziCluster = "strimzi.io/cluster"
	strimziName    = "strimzi.io/name"
	strimziBroker  = "strimzi.io/broker-role"
)

// Set is the pods of a StatefulSet, or of a Strimzi cluster.
type Set struct {
	Kubectl kubectl.Client
	Name    string
	Pods    []*Pod   // that may hold a broker
	Others  []*Pod   // of the same cluster: controllers, operators, exporters
	Beside  []string // names of the namespace's other pods

	rest []*Pod // those of Beside that a broker may advertise
}

// NotFoundError says that a namespace has no such pods.
type NotFoundError struct {
	Namespace, Name string
	Known           []string // StatefulSets and Strimzi clusters that have pods there
}

func (e *NotFoundError) Error() string {
	return fmt.Sprintf("the namespace %s has no pod of a StatefulSet or Strimzi cluster %s", e.Namespace, e.Name)
}

// Find lists the pods of name in the namespace of k.
func Find(ctx context.Context, k kubectl.Client, name string) (*Set, error) {
	var all kubectl.List[*Pod]
	if err := k.JSON(ctx, nil, &all, "get", "pods"); err != nil {
		return nil, err
	}
	return sorted(k, name, all.Items)
}

func sorted(k kubectl.Client, name string, all []*Pod) (*Set, error) {
	s, known := &Set{Kubectl: k, Name: name}, map[string]bool{}
	for _, p := range all {
		labels, set := p.Metadata.Labels, ""
		if kind, owner := p.controller(); kind == statefulSet {
			set = owner
		}
		known[cmp.Or(labels[strimziCluster], set)] = true
		switch ofStrimzi := labels[strimziCluster] == name; {
		case ofStrimzi && labels[strimziName] == name+"-kafka" && labels[strimziBroker] != "false", !ofStrimzi && set == name:
			s.Pods = append(s.Pods, p)
		case ofStrimzi:
			s.Others = append(s.Others, p)
		default:
			s.Beside = append(s.Beside, p.Name())
			// A node's address also leads to node ports, and that of an ended pod is given away.
			if !p.Spec.HostNetwork && p.Status.Phase != "Succeeded" && p.Status.Phase != "Failed" {
				s.rest = append(s.rest, p)
			}
		}
	}
	if len(s.Pods) == 0 {
		delete(known, "")
		return nil, &NotFoundError{Namespace: k.Namespace, Name: name, Known: slices.Sorted(maps.Keys(known))}
	}
	return s, nil
}

func (s *Set) String() string { return s.Kubectl.Namespace + "/" + s.Name }

// At is the pod of the set that a host names: by its address, as POD.SERVICE.NAMESPACE.svc, or as
// Strimzi's Service of one broker. It is nil if there is none.
func (s *Set) At(host string) *Pod { return s.among(s.Pods, host) }

// reached is as At, for all pods of the namespace: a cluster may be in several StatefulSets.
func (s *Set) reached(host string) *Pod { return cmp.Or(s.At(host), s.among(s.rest, host)) }

func (s *Set) among(pods []*Pod, host string) *Pod {
	first, rest, _ := strings.Cut(host, ".")
	second, _, _ := strings.Cut(rest, ".")
	namespace, inside := namespaceOf(host)
	if inside && namespace != s.Kubectl.Namespace {
		return nil
	}
	local := inside || rest == "" || rest == s.Kubectl.Namespace
	for _, p := range pods {
		if p.hasAddress(host) || first == p.Name() && (local || second == p.Spec.Subdomain) || local && s.servedBy(p, first) {
			return p
		}
	}
	return nil
}

// brokerService matches CLUSTER-POOL-LISTENER-ID, which Strimzi makes for the pod CLUSTER-POOL-ID.
var brokerService = regexp.MustCompile(`^(.+)-[a-z0-9]+(-\d+)$`)

func (s *Set) servedBy(p *Pod, service string) bool {
	if p.Metadata.Labels[strimziCluster] != s.Name || s.Name == "" {
		return false
	}
	m := brokerService.FindStringSubmatch(service)
	isPod := func(other *Pod) bool { return other.Name() == service }
	return m != nil && p.Name() == m[1]+m[2] && !slices.ContainsFunc(s.rest, isPod)
}

// likely are the pods that clients may be sent to at a port: those of the set, and those of the
// same Helm release and chart.
func (s *Set) likely(port int) []*Pod {
	pods := slices.Clone(s.Pods)
	for _, p := range s.rest {
		same := func(label string) bool {
			return p.Metadata.Labels[label] != "" && p.Metadata.Labels[label] == s.Pods[0].Metadata.Labels[label]
		}
		if same("app.kubernetes.io/instance") && same("app.kubernetes.io/name") && p.declares(port) {
			pods = append(pods, p)
		}
	}
	return pods
}

// IsService reports whether a host is SERVICE.NAMESPACE.svc in the pods' namespace, and leads to
// no single pod.
func (s *Set) IsService(host string) bool {
	namespace, is := namespaceOf(host)
	return is && namespace == s.Kubectl.Namespace && s.reached(host) == nil
}

// namespaceOf reads the namespace from the name of a Service, or of a pod behind one.
func namespaceOf(host string) (namespace string, is bool) {
	labels := strings.Split(host, ".")
	if i := slices.Index(labels, "svc"); i >= 2 {
		return labels[i-1], true
	}
	return "", false
}

// notForClients matches the names that Strimzi and the common charts give other ports.
var notForClients = regexp.MustCompile(`ctrl|ctlr|controller|raft|repl|inter-?broker|^kafka-internal$|agent|metric|jmx|prom|admin|rpc|http|schema`)

// usualPort is tried first, and where pods declare no port.
const usualPort = 9092

// Ports are those at which clients may be served, the most likely first.
func (s *Set) Ports() []int {
	var ports []int
	for _, c := range s.Pods[0].Spec.Containers {
		for _, p := range c.Ports {
			if !notForClients.MatchString(p.Name) && !slices.Contains(ports, p.ContainerPort) {
				ports = append(ports, p.ContainerPort)
			}
		}
	}
	if i := slices.Index(ports, usualPort); i > 0 || len(ports) == 0 {
		ports = slices.Insert(slices.DeleteFunc(ports, func(p int) bool { return p == usualPort }), 0, usualPort)
	}
	return ports
}

// Addresses name a port of each running pod, as its certificate most likely does.
func (s *Set) Addresses(port int) []string {
	var all []string
	for _, p := range s.Pods {
		host := p.Name()
		if p.Spec.Subdomain != "" {
			host += "." + p.Spec.Subdomain + "." + s.Kubectl.Namespace + ".svc"
		}
		if p.Running() {
			all = append(all, net.JoinHostPort(host, strconv.Itoa(port)))
		}
	}
	return all
}
