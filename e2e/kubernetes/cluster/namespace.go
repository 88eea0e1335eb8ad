package cluster

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"
)

// Namespace belongs to one test. Its methods fail the test on an error.
type Namespace struct {
	Name  string
	Admin *Access // has this namespace as its default

	t       testing.TB
	cluster *Cluster
}

// Namespace makes a namespace that is deleted when the test ends. If the test failed, its pods and
// events are logged first.
func (c *Cluster) Namespace(t testing.TB) *Namespace {
	t.Helper()
	n := &Namespace{Name: "test-" + randomName(), t: t, cluster: c}
	n.must(c.CreateNamespace(t.Context(), n.Name))
	token, err := os.ReadFile(c.dir.path(tokenFile))
	n.must(err)
	n.Admin = n.access(string(token))
	t.Cleanup(n.delete)
	return n
}

// CreateNamespace makes a namespace unless it exists, and returns when it takes pods.
func (c *Cluster) CreateNamespace(ctx context.Context, name string) error {
	if err := c.Apply(ctx, fmt.Sprintf("apiVersion: v1\nkind: Namespace\nmetadata: {name: %q}", name)); err != nil {
		return err
	}
	return c.awaitServiceAccount(ctx, name)
}

func (c *Cluster) awaitServiceAccount(ctx context.Context, namespace string) error {
	_, err := c.Kubectl(ctx, "wait", "--namespace", namespace, "--for=create", "serviceaccount/default", "--timeout=2m")
	return err
}

func randomName() string { return strings.ToLower(rand.Text()[:8]) }

// Kubectl runs kubectl as administrator in the namespace, and returns its trimmed output.
func (n *Namespace) Kubectl(args ...string) string {
	n.t.Helper()
	out, err := n.Admin.Kubectl(n.t.Context(), args...)
	n.must(err)
	return strings.TrimSpace(out)
}

// Apply creates or changes the objects of a manifest in the namespace.
func (n *Namespace) Apply(manifest string) {
	n.t.Helper()
	n.must(n.Admin.Apply(n.t.Context(), manifest))
}

// Enforce has Pod Security admission refuse new pods and ephemeral containers beyond a level:
// "baseline" or "restricted".
func (n *Namespace) Enforce(level string) {
	n.t.Helper()
	n.Kubectl("label", "--overwrite", "namespace", n.Name, "pod-security.kubernetes.io/enforce="+level)
}

// WithRole applies a manifest, and returns the access of a new service account that is bound to
// the Roles in it and to nothing else. The manifest names no namespace.
func (n *Namespace) WithRole(manifest string) *Access {
	n.t.Helper()
	cmd := n.Admin.Command(n.t.Context(), "apply", "--filename=-", "--output=name")
	cmd.Stdin = strings.NewReader(manifest)
	applied, err := output(cmd)
	n.must(err)
	account, bound := "user-"+randomName(), false
	n.Kubectl("create", "serviceaccount", account)
	for object := range strings.FieldsSeq(applied) {
		if role, ok := strings.CutPrefix(object, "role.rbac.authorization.k8s.io/"); ok {
			n.Kubectl("create", "rolebinding", account+"-"+role, "--role", role, "--serviceaccount", n.Name+":"+account)
			bound = true
		}
	}
	if !bound {
		n.t.Fatalf("the manifest has no Role, only:\n%s", applied)
	}
	return n.ServiceAccount(account)
}

// ServiceAccount returns the access of a service account that exists in the namespace.
func (n *Namespace) ServiceAccount(name string) *Access {
	n.t.Helper()
	return n.access(n.Kubectl("create", "token", name, "--duration=24h"))
}

func (n *Namespace) access(token string) *Access {
	n.t.Helper()
	a, err := newAccess(n.cluster.dir, token, n.Name)
	n.must(err)
	n.t.Cleanup(a.Close)
	return a
}

func (n *Namespace) must(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

func (n *Namespace) delete() {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	if n.t.Failed() {
		state, err := n.cluster.Kubectl(ctx, "get", "pods,events", "--namespace", n.Name)
		n.t.Logf("namespace %s (%v):\n%s", n.Name, err, state)
	}
	// Brokers that all stop at once would use their whole grace period, and slow the next test.
	for _, args := range [][]string{
		{"delete", "namespace", n.Name, "--wait=false"},
		{"delete", "pods", "--all", "--namespace", n.Name, "--grace-period=1", "--wait=false"},
	} {
		if _, err := n.cluster.Kubectl(ctx, args...); err != nil {
			n.t.Error(err)
		}
	}
}
