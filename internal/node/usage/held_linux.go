package usage

import (
	"bytes"
	"cmp"
	"fmt"
	"iter"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// maxFamily bounds the processes that are added up. A server has one, or a script and its child.
const maxFamily = 16

// Of measures a process of the same user from /proc. Clients connect to its clientPort.
func Of(pid, clientPort int) (Held, error) { return OfMany(pid, clientPort, 0) }

// OfMany is Of for processes that are measured at the same moment. Each waits so long for the
// others, and then they share one reading of the kernel's tables.
func OfMany(pid, clientPort int, wait time.Duration) (Held, error) {
	t := tally{files: map[string]bool{}, sockets: map[string]string{}}
	if err := t.add(pid); err != nil {
		return Held{}, err
	}
	for _, child := range family(pid)[1:] {
		_ = t.add(child) // it may end at any time
	}
	listed, tables := time.Now(), t.tables()
	time.Sleep(wait)
	for _, table := range tables {
		t.connections(socketTable(pid, table, listed), clientPort)
	}
	// The tables leave out a connection that was reset, or that both sides have ended.
	for inode, descriptor := range t.sockets {
		protocol := protocolOf(descriptor)
		if target, _ := os.Readlink(descriptor); target != "socket:["+inode+"]" { // closed meanwhile
			t.Sockets--
			t.Descriptors--
		} else if strings.Contains(protocol, "TCP") {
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

// family is a process, and then those that descend from it.
func family(pid int) []int {
	all := []int{pid}
	for i := 0; i < min(len(all), maxFamily); i++ {
		all = append(all, children(all[i])...)
	}
	return all[:min(len(all), 1+maxFamily)]
}

// children are those that any thread of a process has started.
func children(pid int) (pids []int) {
	for _, text := range ofEachThread(pid, "children") { // some kernels lack it
		for _, word := range strings.Fields(text) {
			if child, err := strconv.Atoi(word); err == nil {
				pids = append(pids, child)
			}
		}
	}
	return pids
}

// ofEachThread yields each thread's id with the beginning of one of its files in /proc. Java has a
// hundred threads, so this spares the system calls and the long paths that os.ReadFile would take.
func ofEachThread(pid int, file string) iter.Seq2[string, string] {
	return func(yield func(thread, text string) bool) {
		dir, err := os.Open(procPath(pid, "task"))
		if err != nil {
			return // a process may end at any time
		}
		defer dir.Close()
		threads, _ := dir.Readdirnames(0)
		var buffer [4096]byte
		for _, thread := range threads {
			fd, err := syscall.Openat(int(dir.Fd()), thread+"/"+file, syscall.O_RDONLY|syscall.O_CLOEXEC, 0)
			if err != nil {
				continue
			}
			n, err := syscall.Read(fd, buffer[:])
			_ = syscall.Close(fd) // it was only read
			if err == nil && !yield(thread, string(buffer[:n])) {
				return
			}
		}
	}
}

// protocolOf is TCP, TCPv6, MPTCP or another name; "" if it is unknown.
func protocolOf(descriptor string) string {
	var name [16]byte
	n, err := syscall.Getxattr(descriptor, "system.sockprotoname", name[:])
	if err != nil {
		return ""
	}
	return strings.TrimRight(string(name[:n]), "\x00")
}

// tables are those that may have one of the sockets.
func (t *tally) tables() (names []string) {
	var v4, v6 bool
	for _, descriptor := range t.sockets {
		protocol := protocolOf(descriptor)
		either := protocol == "" || strings.HasPrefix(protocol, "MPTCP")
		v4, v6 = v4 || either || protocol == "TCP", v6 || either || protocol == "TCPv6"
	}
	if v4 {
		names = append(names, "tcp")
	}
	if v6 {
		names = append(names, "tcp6")
	}
	return names
}

// connections looks the sockets up in a table.
func (t *tally) connections(table []tcpSocket, clientPort int) {
	for _, s := range table {
		if t.sockets[s.inode] == "" {
			continue
		}
		delete(t.sockets, s.inode)
		switch s.state {
		case tcpListening, tcpConnecting, tcpAccepting:
		case tcpEstablished:
			if int(s.port) == clientPort {
				t.ClientSockets++
			}
		default:
			t.ClosedSockets++
		}
	}
}
