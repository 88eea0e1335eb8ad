package cluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// Context is the name of the one context in each kubeconfig.
const Context = "test"

// Access is one user's way to the API server. Breaking its relay disturbs no other Access.
type Access struct {
	Kubeconfig string // the file's path
	Relay      *Relay
}

func newAccess(dir folder, token, namespace string) (*Access, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("opening a relay to the API server: %w", err)
	}
	a := &Access{Relay: newRelay(listener, "unix", dir.path(apiSocket))}
	home, err := os.MkdirTemp(string(dir), "access-")
	if err == nil {
		a.Kubeconfig = filepath.Join(home, "kubeconfig")
		err = os.WriteFile(a.Kubeconfig, []byte(dir.kubeconfig(listener.Addr().String(), token, namespace)), 0o600)
	}
	if err != nil {
		a.Close()
		return nil, fmt.Errorf("writing a kubeconfig: %w", err)
	}
	return a, nil
}

func (f folder) kubeconfig(server, token, namespace string) string {
	return fmt.Sprintf(`apiVersion: v1
kind: Config
clusters: [{name: %[1]s, cluster: {server: "https://%[2]s", certificate-authority: %[3]q}}]
users: [{name: %[1]s, user: {token: %[4]q}}]
contexts: [{name: %[1]s, context: {cluster: %[1]s, user: %[1]s, namespace: %[5]q}}]
current-context: %[1]s
`, Context, server, f.path(certificateFile), token, namespace)
}

// Close closes the relay.
func (a *Access) Close() { a.Relay.close() }

// Env are the variables that give kubectl this access, and keep its cache out of the home folder.
func (a *Access) Env() []string {
	return []string{"KUBECONFIG=" + a.Kubeconfig, "KUBECACHEDIR=" + filepath.Join(filepath.Dir(a.Kubeconfig), "cache")}
}

// Command is kubectl with this access, not yet started.
func (a *Access) Command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "kubectl", args...)
	cmd.Env = append(os.Environ(), a.Env()...)
	return cmd
}

// Kubectl runs kubectl, and returns its standard output. An error holds its standard error.
func (a *Access) Kubectl(ctx context.Context, args ...string) (string, error) {
	return output(a.Command(ctx, args...))
}

// Apply creates or changes the objects of a manifest. args are further arguments of kubectl.
func (a *Access) Apply(ctx context.Context, manifest string, args ...string) error {
	if strings.TrimSpace(manifest) == "" {
		return errors.New("applying a manifest: it is empty")
	}
	cmd := a.Command(ctx, append([]string{"apply", "--filename=-"}, args...)...)
	cmd.Stdin = strings.NewReader(manifest)
	_, err := output(cmd)
	return err
}
