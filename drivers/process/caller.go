package process

import (
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// This file finds the process at the other end of a connection on this machine. Linux lists the
// inodes of all sockets with their addresses, and the same inodes among the open files of a process.

// callersHidden is why nobody can be found here, "" if they can.
func callersHidden() string {
	if _, err := os.Stat("/proc/net/tcp"); err != nil {
		return "the nodes connect to each other directly: only where Linux's /proc says whose a connection is can they be told apart"
	}
	return ""
}

// callers finds whose a connection is. A Kafka node may have thousands of files open, and gives a
// new connection up after 500 ms. If a search took that long, its retries would queue up behind it,
// and the nodes would be cut off by no fault. So a search looks first where a new socket should be,
// and ends once the caller is gone.
type callers struct {
	mu    sync.Mutex
	files map[int]map[int]int // by process and descriptor: looks that are left until it counts as a file
	looks int                 // at descriptors, so far

	answered bool // the kernel has found a socket for askInode
}

var errNoAnswer = errors.New("the kernel has no such socket, or cannot look for one")

// callerTries is how often a socket is looked for. The kernel writes its list in pieces, and an entry
// can slip through between two of them.
const callerTries = 3

// of finds which of some processes has the socket from, which is connected to the socket to. It answers
// 0 for a process that is none of them. There is no caller any more if open is false.
func (c *callers) of(from, to netip.AddrPort, pids []int) (pid int, open bool, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.files, func(pid int, _ map[int]int) bool { return !slices.Contains(pids, pid) }) // it has ended
	for _, holds := range []func(int, string) bool{c.holdsLikely, c.holdsAnywhere} {
		inode, err := c.inode(from, to)
		if inode == 0 {
			return 0, false, err
		}
		for _, pid := range pids {
			if holds(pid, socketName(inode)) {
				return pid, true, nil
			}
		}
	}
	inode, err := c.inode(from, to) // a node may have closed it during the search
	return 0, inode != 0, err
}

// inode is 0 for a socket that no process has open. The slow list is for kernels that never answer.
func (c *callers) inode(from, to netip.AddrPort) (uint64, error) {
	inode, err := askInode(from, to)
	c.answered = c.answered || err == nil
	if c.answered && (err == nil || errors.Is(err, errNoAnswer)) {
		return inode, nil
	}
	for try := 0; inode == 0 && try < callerTries; try++ {
		if try > 0 {
			time.Sleep(time.Millisecond)
		}
		var listErr error
		if inode, listErr = inodeOf(from, to); listErr != nil {
			return 0, listErr
		}
	}
	return inode, nil
}

// inodeOf finds the inode of the socket from, 0 if no process has it open.
func inodeOf(from, to netip.AddrPort) (uint64, error) {
	sockets, err := tcpSockets()
	if err != nil {
		return 0, fmt.Errorf("finding whose connection it is: %w", err)
	}
	from = netip.AddrPortFrom(from.Addr().Unmap(), from.Port())
	to = netip.AddrPortFrom(to.Addr().Unmap(), to.Port())
	for _, socket := range sockets {
		if socket.local == from && socket.remote == to {
			return socket.inode, nil
		}
	}
	return 0, nil
}

// holdsLikely looks at a process's descriptors that were sockets, or free. A new socket gets the
// lowest free one, so there are few free ones below it.
func (c *callers) holdsLikely(pid int, socket string) bool {
	const mostFree = 64
	for fd, free := 0, 0; free < mostFree; fd++ {
		if left, known := c.files[pid][fd]; known && left == 0 {
			continue
		}
		switch c.look(pid, fd) {
		case socket:
			return true
		case "":
			free++
		}
	}
	return false
}

// holdsAnywhere looks at all of them: a socket may have the number of a file that was closed.
func (c *callers) holdsAnywhere(pid int, socket string) bool {
	dir, err := os.Open(fmt.Sprintf("/proc/%d/fd", pid))
	if err != nil {
		return false // it has ended
	}
	defer dir.Close()
	names, _ := dir.Readdirnames(-1) // what was read before an error counts
	open := map[int]bool{}
	for _, name := range names {
		fd, _ := strconv.Atoi(name)
		open[fd] = true
	}
	maps.DeleteFunc(c.files[pid], func(fd, _ int) bool { return !open[fd] })
	return slices.ContainsFunc(slices.Sorted(maps.Keys(open)), func(fd int) bool { return c.look(pid, fd) == socket })
}

// doubts is how often a descriptor that was free, or a socket, must be seen as a file before a
// search skips it. Temporary files and new sockets take turns at the same few numbers.
const doubts = 16

// look says what a descriptor is, "" if it is free. The caller holds c.mu.
func (c *callers) look(pid, fd int) string {
	if c.files == nil {
		c.files = map[int]map[int]int{}
	}
	if c.files[pid] == nil {
		c.files[pid] = map[int]int{}
	}
	c.looks++
	is, _ := os.Readlink(fmt.Sprintf("/proc/%d/fd/%d", pid, fd))
	if is == "" || strings.HasPrefix(is, "socket:") {
		c.files[pid][fd] = doubts
	} else {
		c.files[pid][fd] = max(0, c.files[pid][fd]-1)
	}
	return is
}
