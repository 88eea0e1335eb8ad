package cluster

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"syscall"
)

// keep runs the node until standard input ends, and then removes what the node has left.
func keep(dir folder) error {
	runtime.LockOSThread() // the node gets SIGKILL when the thread that started it ends
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP)
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin) // an error ends it, too
		stop <- syscall.SIGTERM
	}()
	err := runUntil(dir, stop)
	removeCgroups(dir)
	return errors.Join(err, os.RemoveAll(string(dir)))
}

func runUntil(dir folder, stop <-chan os.Signal) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	// tini is process 1, because containerd's shims become its children and must be reaped.
	node := exec.Command("tini", "--", self)
	node.Env = append(os.Environ(), nodeVariable+"="+string(dir))
	node.Stderr = os.Stderr
	node.SysProcAttr = nodeAttributes()
	if err := node.Start(); err != nil {
		return fmt.Errorf("starting the node in namespaces of its own: %w", err)
	}
	ended := make(chan error, 1)
	go func() { ended <- node.Wait() }()
	select {
	case err := <-ended:
		return fmt.Errorf("the node ended: %w", err)
	case <-stop:
		// The kernel ends all processes of the namespace, and its mounts, before Wait returns.
		err := node.Process.Kill()
		<-ended
		return err
	}
}

// removeCgroups removes the control groups of the containers, which no namespace holds.
func removeCgroups(dir folder) {
	tasks, _ := os.ReadDir(dir.path("containerd/io.containerd.runtime.v2.task/k8s.io"))
	parents, _ := filepath.Glob("/sys/fs/cgroup/*/k8s.io")            // version 1
	for _, parent := range append(parents, "/sys/fs/cgroup/k8s.io") { // version 2
		for _, task := range tasks {
			_ = syscall.Rmdir(filepath.Join(parent, task.Name())) // not each hierarchy has it
		}
		_ = syscall.Rmdir(parent) // stays if another cluster has containers
	}
}
