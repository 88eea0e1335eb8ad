package cluster

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
)

// These exist only in the node's network namespace.
const (
	nodeName     = "node"
	nodeAddress  = "10.244.0.1"
	podRange     = "10.244.0.0/16"
	apiAddress   = "10.96.0.1"
	serviceRange = "10.96.0.0/16"
)

// runNode runs Kubernetes in the new namespaces. It returns when one of the programs ends.
func runNode(dir folder) error {
	if err := furnish(dir); err != nil {
		return err
	}
	api, err := dir.apiClient()
	if err != nil {
		return err
	}
	socket, err := net.Listen("unix", dir.path(apiSocket))
	if err != nil {
		return err
	}
	newRelay(socket, "tcp", "127.0.0.1:443")
	dns, err := net.ListenPacket("udp", nodeAddress+":53")
	if err != nil {
		return err
	}

	failed := make(chan error)
	start := func(program string, args ...string) {
		go func() { failed <- runProgram(dir, program, args) }()
	}
	go func() { failed <- serveDNS(dns, api.endpoints) }()
	start("containerd", "--config="+dir.path("containerd.toml"))
	start("etcd", "--data-dir=/run/etcd") // in memory, so that a busy disk does not stall it
	start("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--secure-port=443",
		"--advertise-address="+nodeAddress, "--service-cluster-ip-range="+serviceRange,
		"--tls-cert-file="+dir.path(certificateFile), "--tls-private-key-file="+dir.path(keyFile),
		"--token-auth-file="+dir.path("tokens.csv"), "--authorization-mode=RBAC",
		"--service-account-issuer=https://kubernetes.default.svc",
		"--service-account-key-file="+dir.path(keyFile), "--service-account-signing-key-file="+dir.path(keyFile),
		"--kubelet-preferred-address-types=InternalIP", "--allow-privileged")
	go func() {
		// The others give up if the API server takes long. Start limits the wait.
		ctx := context.Background()
		_ = retry(ctx, func() error { return api.ready(ctx) })
		kubeconfig := "--kubeconfig=" + dir.path("node.kubeconfig")
		start("kube-scheduler", kubeconfig, "--leader-elect=false", "--secure-port=0")
		start("kube-controller-manager", kubeconfig, "--leader-elect=false", "--secure-port=0",
			"--root-ca-file="+dir.path(certificateFile), "--service-account-private-key-file="+dir.path(keyFile),
			"--flex-volume-plugin-dir=/var/lib/volume-plugins",
			"--node-monitor-grace-period=1h") // a stalled machine is no lost node
		start("kubelet", kubeconfig, "--config="+dir.path("kubelet.yaml"),
			"--hostname-override="+nodeName, "--node-ip="+nodeAddress)
	}()
	return <-failed
}

// runProgram runs a program that should never end.
func runProgram(dir folder, program string, args []string) error {
	log, err := os.Create(dir.path("log/" + program + ".log"))
	if err != nil {
		return err
	}
	defer log.Close()
	cmd := exec.Command(program, args...)
	cmd.Env = []string{"PATH=" + os.Getenv("PATH")} // no proxy, and no settings of another etcd
	cmd.Stdout, cmd.Stderr = log, log
	err = cmd.Run()
	return fmt.Errorf("%s ended (%v):\n%s", program, err, tail(log.Name()))
}
