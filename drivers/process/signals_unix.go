//go:build unix

package process

import (
	"os"
	"syscall"
	"time"
)

func pause(p *os.Process) error     { return signalGroup(p, syscall.SIGSTOP) }
func resume(p *os.Process) error    { return signalGroup(p, syscall.SIGCONT) }
func terminate(p *os.Process) error { return p.Signal(syscall.SIGTERM) }

// signalGroup also reaches a server that a launcher has started as its child. Each node leads a
// process group of its own.
func signalGroup(p *os.Process, s syscall.Signal) error {
	if err := p.Signal(s); err != nil {
		return err
	}
	_ = syscall.Kill(-p.Pid, s) // the leader has got it
	return nil
}

// endGroup ends what a node's process has left behind, such as a launcher's server. With a grace
// above 0, that may first shut down in order.
func endGroup(leader int, grace time.Duration) {
	const reaping, poll = 2 * time.Second, 10 * time.Millisecond
	send := func(s syscall.Signal, patience time.Duration) {
		err := syscall.Kill(-leader, s)
		for end := time.Now().Add(patience); err == nil && time.Now().Before(end); time.Sleep(poll) {
			err = syscall.Kill(-leader, 0)
		}
	}
	if grace > 0 {
		send(syscall.SIGTERM, grace)
	}
	send(syscall.SIGKILL, reaping)
}

// exitOf reads how a process ended: its code, or -1 and the signal's name.
func exitOf(s *os.ProcessState) (code int, signal string) {
	if w, ok := s.Sys().(syscall.WaitStatus); ok && w.Signaled() {
		return -1, w.Signal().String()
	}
	return s.ExitCode(), ""
}
