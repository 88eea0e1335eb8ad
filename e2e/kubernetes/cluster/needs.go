package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
)

// Missing says why no cluster can start on this machine; nil if one can.
func Missing(ctx context.Context) error {
	if runtime.GOOS != "linux" || os.Geteuid() != 0 {
		return errors.New("a Kubernetes for tests needs root on Linux")
	}
	var missing []string
	for _, program := range []string{"etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler",
		"kubelet", "kubectl", "containerd", "ctr", "runc", "docker", "ip", "tini"} {
		if _, err := exec.LookPath(program); err != nil {
			missing = append(missing, program)
		}
	}
	if cniPlugins() == "" {
		missing = append(missing, "the CNI plugins")
	}
	if len(missing) > 0 {
		return fmt.Errorf("not found: %s; e2e/kubernetes/README.md says how to install them", strings.Join(missing, ", "))
	}
	if _, err := output(exec.CommandContext(ctx, "docker", "version")); err != nil {
		return fmt.Errorf("images are built by a Docker engine, and none answers: %w", err)
	}
	return nil
}

// cniPlugins is the folder of the network plugins; "" if there is none.
func cniPlugins() string {
	for _, dir := range []string{"/usr/lib/cni", "/opt/cni/bin"} {
		if _, err := os.Stat(filepath.Join(dir, "bridge")); err == nil {
			return dir
		}
	}
	return ""
}
