package process

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// This file finds the process at the other end of a connection on this machine. Linux lists the
// inodes of all sockets with their addresses, and the same inodes among the open files of a process.

// socketTables are the lists of TCP connections. Java's sockets are in the second one, with IPv4
// addresses in the form of IPv6.
var socketTables = []string{"/proc/net/tcp", "/proc/net/tcp6"}

// callersHidden is why nobody can be found here, "" if they can.
func callersHidden() string {
	if _, err := os.Stat(socketTables[0]); err != nil {
		return "the nodes connect to each other directly: only where Linux's /proc says whose a connection is can they be told apart"
	}
	return ""
}

// callers finds whose a connection is. It remembers which open files of a process were no sockets at the
// last look, and looks at them last: of a Kafka node's, nine in ten are logs and libraries.
type callers struct {
	mu    sync.Mutex
	files map[int]map[string]bool // names in /proc/PID/fd, by process
}

// callerTries is how often a socket is looked for. The kernel writes its list in pieces, and an entry
// can slip through between two of them.
const callerTries = 3

// of finds which of some processes has the socket from, which is connected to the socket to. It answers
// 0 for a process that is none of them. There is no caller any more if open is false.
func (c *callers) of(from, to netip.AddrPort, pids []int) (pid int, open bool, err error) {
	inode, err := askInode(from, to)
	for try := 0; err != nil && try < callerTries; try++ {
		if try > 0 {
			time.Sleep(time.Millisecond)
		}
		var listErr error
		if inode, listErr = inodeOf(from, to); listErr != nil {
			return 0, false, listErr
		}
		if inode != 0 {
			break
		}
	}
	if inode == 0 {
		return 0, false, nil
	}
	want := fmt.Sprintf("socket:[%d]", inode)
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.files, func(pid int, _ map[string]bool) bool { return !slices.Contains(pids, pid) }) // it has ended
	// The files of all processes come last. A broker gives a new connection up after 500 ms, and on
	// a busy machine it takes longer to look at the thousands of files of the other nodes.
	for _, files := range []bool{false, true} {
		for _, pid := range pids {
			if c.holds(pid, want, files) {
				return pid, true, nil
			}
		}
	}
	return 0, true, nil
}

// inodeOf finds the inode of the socket from, 0 if no process has it open.
func inodeOf(from, to netip.AddrPort) (uint64, error) {
	pairs := [][]byte{socketPair(from, to, ""), socketPair(from, to, mapped)}
	for i, table := range socketTables {
		list, err := os.ReadFile(table)
		if os.IsNotExist(err) && i > 0 {
			continue // a kernel without IPv6
		}
		if err != nil {
			return 0, fmt.Errorf("finding whose connection it is: %w", err)
		}
		at := bytes.Index(list, pairs[i])
		if at < 0 {
			continue
		}
		line, _, _ := bytes.Cut(list[at:], []byte("\n"))
		const inodeColumn = 8 // from the local address on
		columns := bytes.Fields(line)
		if len(columns) <= inodeColumn {
			return 0, fmt.Errorf("finding whose connection it is: %s has the line %q", table, line)
		}
		return strconv.ParseUint(string(columns[inodeColumn]), 10, 64)
	}
	return 0, nil
}

// mapped begins an IPv4 address in the form of IPv6, as the kernel writes it.
var mapped = fmt.Sprintf("%016X%08X", 0, binary.NativeEndian.Uint32([]byte{0, 0, 0xff, 0xff}))

// socketPair is how the kernel writes the two addresses of a connection.
func socketPair(from, to netip.AddrPort, prefix string) []byte {
	address := func(a netip.AddrPort) string {
		ip := a.Addr().Unmap().As4()
		return fmt.Sprintf("%s%08X:%04X", prefix, binary.NativeEndian.Uint32(ip[:]), a.Port())
	}
	return []byte(" " + address(from) + " " + address(to) + " ")
}

// holds reports whether a process has a socket open, either among what were files at the last look
// or among the rest. One that has ended has none. The caller holds c.mu.
func (c *callers) holds(pid int, socket string, files bool) bool {
	dir := filepath.Join("/proc", strconv.Itoa(pid), "fd")
	open, err := os.Open(dir)
	if err != nil {
		return false
	}
	defer open.Close()
	names, _ := open.Readdirnames(-1) // what was read before an error counts
	before, now := c.files[pid], map[string]bool{}
	found := false
	for _, name := range names {
		if found || before[name] != files {
			now[name] = before[name]
			continue
		}
		is, err := os.Readlink(filepath.Join(dir, name))
		now[name] = err == nil && !strings.HasPrefix(is, "socket:")
		found = err == nil && is == socket
	}
	if c.files == nil {
		c.files = map[int]map[string]bool{}
	}
	c.files[pid] = now
	return found
}
