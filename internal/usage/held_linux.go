package usage

import (
	"bufio"
	"bytes"
	"cmp"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"syscall"
)

// maxFamily bounds the processes that are added up. A server has one, or a script and its child.
const maxFamily = 16

// Of measures a process of the same user from /proc. Clients connect to its clientPort.
func Of(pid, clientPort int) (Held, error) {
	t := tally{files: map[string]bool{}, sockets: map[string]string{}}
	if err := t.add(pid); err != nil {
		return Held{}, err
	}
	family := children(pid)
	for i := 0; i < min(len(family), maxFamily); i++ {
		if t.add(family[i]) == nil { // a child may end at any time
			family = append(family, children(family[i])...)
		}
	}
	for _, table := range []string{"tcp", "tcp6"} {
		if f, err := os.Open(procPath(pid, "net/"+table)); err == nil { // IPv6 may be switched off
			t.connections(f, clientPort)
			f.Close()
		}
	}
	// The tables leave out a connection that was reset, or that both sides have ended. Its protocol
	// is TCP, TCPv6 or MPTCP.
	for inode, descriptor := range t.sockets {
		var protocol [16]byte
		n, err := syscall.Getxattr(descriptor, "system.sockprotoname", protocol[:])
		if target, _ := os.Readlink(descriptor); target != "socket:["+inode+"]" { // closed meanwhile
			t.Sockets--
			t.Descriptors--
		} else if err == nil && strings.Contains(string(protocol[:n]), "TCP") {
			t.ClosedSockets++
		}
	}
	t.Files = int64(len(t.files))
	return t.Held, nil
}

// Become takes the user and group of a process, which may read its descriptors. It needs the
// capabilities SETUID and SETGID.
func Become(pid int) error {
	s, err := status(pid)
	if err != nil {
		return err
	}
	if err := cmp.Or(syscall.Setgid(int(s["Gid"])), syscall.Setuid(int(s["Uid"]))); err != nil {
		return fmt.Errorf("becoming user %d: %w", s["Uid"], err)
	}
	return nil
}

// tally is a measurement under way.
type tally struct {
	Held
	most    int // descriptors of one process
	files   map[string]bool
	sockets map[string]string // not yet found in a table: a descriptor's path, by inode
}

func procPath(pid int, name string) string { return "/proc/" + strconv.Itoa(pid) + "/" + name }

// add counts one process.
func (t *tally) add(pid int) error {
	s, err := status(pid)
	if err != nil {
		return err
	}
	dir := procPath(pid, "fd/")
	descriptors, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	t.Memory += s["VmRSS"] << 10
	t.Threads += s["Threads"]
	maps, _ := os.ReadFile(procPath(pid, "maps")) // without them, the rest still counts
	t.Mappings += int64(bytes.Count(maps, []byte("\n")))
	if len(descriptors) >= t.most {
		t.most = len(descriptors)
		t.FileLimit, _ = FileLimits(pid)
	}
	for _, d := range descriptors {
		target, err := os.Readlink(dir + d.Name())
		if os.IsPermission(err) {
			return err
		}
		if err != nil {
			continue // it was closed meanwhile
		}
		t.Descriptors++
		if inode, ok := strings.CutPrefix(target, "socket:["); ok {
			t.Sockets++
			t.sockets[strings.TrimSuffix(inode, "]")] = dir + d.Name()
		} else if strings.HasPrefix(target, "/") && !strings.HasSuffix(target, " (deleted)") {
			t.files[target] = true
		}
	}
	return nil
}

// status is the first number in each line of a process's status file.
func status(pid int) (map[string]int64, error) {
	text, err := os.ReadFile(procPath(pid, "status"))
	numbers := map[string]int64{}
	for line := range strings.Lines(string(text)) {
		if f := strings.Fields(line); len(f) > 1 {
			numbers[strings.TrimSuffix(f[0], ":")], _ = strconv.ParseInt(f[1], 10, 64) // 0 for words
		}
	}
	return numbers, err
}

// children are those that any thread of a process has started.
func children(pid int) (pids []int) {
	threads, _ := os.ReadDir(procPath(pid, "task"))
	for _, thread := range threads {
		text, _ := os.ReadFile(procPath(pid, "task/"+thread.Name()+"/children")) // some kernels lack it
		for _, word := range strings.Fields(string(text)) {
			if child, err := strconv.Atoi(word); err == nil {
				pids = append(pids, child)
			}
		}
	}
	return pids
}

// States in the kernel's tables of TCP sockets.
const (
	tcpEstablished = "01"
	tcpConnecting  = "02"
	tcpAccepting   = "03"
	tcpListening   = "0A"
)

// connections looks the sockets up in a table like /proc/net/tcp. It stops once all are found,
// because the kernel walks the sockets of the whole machine to write it.
func (t *tally) connections(table io.Reader, clientPort int) {
	const local, state, inode = 1, 3, 9 // columns
	port := fmt.Sprintf(":%04X", clientPort)
	for lines := bufio.NewScanner(table); len(t.sockets) > 0 && lines.Scan(); {
		f := strings.Fields(lines.Text())
		if len(f) <= inode || t.sockets[f[inode]] == "" {
			continue
		}
		delete(t.sockets, f[inode])
		switch f[state] {
		case tcpListening, tcpConnecting, tcpAccepting:
		case tcpEstablished:
			if strings.HasSuffix(f[local], port) {
				t.ClientSockets++
			}
		default:
			t.ClosedSockets++
		}
	}
}
