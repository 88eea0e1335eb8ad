package cluster

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
)

// keeperAttributes keep Ctrl-C and the end of a terminal from the keeper.
func keeperAttributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setsid: true} }

func nodeAttributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{
		Cloneflags: syscall.CLONE_NEWNET | syscall.CLONE_NEWNS | syscall.CLONE_NEWPID,
		Pdeathsig:  syscall.SIGKILL,
	}
}

// kernelSettings are those that the kubelet would write for the whole machine. It finds files with
// the wanted values instead.
var kernelSettings = map[string]string{
	"vm/overcommit_memory":      "1",
	"vm/panic_on_oom":           "0",
	"kernel/panic":              "10",
	"kernel/panic_on_oops":      "1",
	"kernel/keys/root_maxkeys":  "1000000",
	"kernel/keys/root_maxbytes": "25000000",
}

// furnish makes the mounts and the network of the node's new namespaces.
func furnish(dir folder) error {
	if os.Getppid() != 1 || os.Getpid() > 100 {
		return errors.New(nodeVariable + " is set, but this is no new pid namespace; unset it")
	}
	type mount struct {
		from, to, kind string
		flags          uintptr
	}
	mounts := []mount{
		{"", "/", "", syscall.MS_REC | syscall.MS_PRIVATE}, // first, so that none reaches the machine
		{"proc", "/proc", "proc", 0},
		{"tmpfs", "/run", "tmpfs", 0},
		// The kubelet and the network plugins have fixed paths in these two.
		{dir.path("lib"), "/var/lib", "", syscall.MS_BIND},
		{dir.path("log"), "/var/log", "", syscall.MS_BIND},
	}
	for name, value := range kernelSettings {
		file := dir.path(filepath.Base(name))
		if err := os.WriteFile(file, []byte(value+"\n"), 0o644); err != nil {
			return err
		}
		mounts = append(mounts, mount{file, "/proc/sys/" + name, "", syscall.MS_BIND})
	}
	for _, m := range append(mounts, mount{"", "/", "", syscall.MS_REC | syscall.MS_SHARED}) {
		if err := syscall.Mount(m.from, m.to, m.kind, m.flags, ""); err != nil {
			return fmt.Errorf("mounting %s: %w", m.to, err)
		}
	}
	// The bridge has a fixed MAC address, or it would change as pods come and go. The address of
	// the Service "kubernetes" is the node's own, so pods need no kube-proxy.
	ip := exec.Command("ip", "-batch", "-")
	ip.Stdin = strings.NewReader(`link set lo up
link add cni0 address 02:00:00:00:00:01 type bridge
address add ` + nodeAddress + `/16 dev cni0
address add ` + apiAddress + `/32 dev lo
link set cni0 up
`)
	_, err := output(ip)
	return err
}
