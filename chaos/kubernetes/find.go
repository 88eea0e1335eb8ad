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

	"soak/internal/kubectl"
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
		if kind, owner := p.controller(); kind == "StatefulSet" {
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
		}
	}
	if len(s.Pods) == 0 {
		delete(known, "")
		return nil, &NotFoundError{Namespace: k.Namespace, Name: name, Known: slices.Sorted(maps.Keys(known))}
	}
	return s, nil
}

func (s *Set) String() string { return s.Kubectl.Namespace + "/" + s.Name }

// At is the pod that a host names, by its address or as POD.SERVICE.NAMESPACE.svc; nil if none.
func (s *Set) At(host string) *Pod {
	first, rest, _ := strings.Cut(host, ".")
	second, _, _ := strings.Cut(rest, ".")
	namespace, inside := namespaceOf(host)
	if inside && namespace != s.Kubectl.Namespace {
		return nil
	}
	for _, p := range s.Pods {
		if p.hasAddress(host) || first == p.Name() && (inside || rest == "" || second == p.Spec.Subdomain || rest == s.Kubectl.Namespace) {
			return p
		}
	}
	return nil
}

// IsService reports whether a host is SERVICE.NAMESPACE.svc in the pods' namespace.
func (s *Set) IsService(host string) bool {
	namespace, is := namespaceOf(host)
	return is && namespace == s.Kubectl.Namespace && s.At(host) == nil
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
var notForClients = regexp.MustCompile(`ctrl|controller|raft|repl|agent|metric|jmx|prom|admin|rpc|http|schema`)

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
