package usage

//lint:file-ignore SA1019 procfs advises netlink, which cannot read another network namespace.

import (
	"encoding/binary"
	"errors"
	"os"
	"strconv"
	"sync"
	"syscall"
	"time"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

// tcpState is as the kernel numbers it.
type tcpState uint8

const (
	tcpEstablished tcpState = 1
	tcpConnecting  tcpState = 2
	tcpAccepting   tcpState = 3
	tcpTimeWait    tcpState = 6
	tcpListening   tcpState = 10
	tcpClosing     tcpState = 11 // the last one that /proc shows
)

// tcpSocket is a row of the kernel's table.
type tcpSocket struct {
	inode string
	state tcpState
	port  uint16 // its own
}

// readings are the last ones of the tables. The kernel walks the sockets of the whole machine for
// each.
var readings = struct {
	sync.Mutex
	last map[string]reading
}{last: map[string]reading{}}

type reading struct {
	network string // its namespace
	began   time.Time
	sockets []tcpSocket
}

// socketTable is a table of a process's network that was read after some time. An older one would
// lack new sockets, which would then count as closed.
func socketTable(pid int, name string, after time.Time) []tcpSocket {
	network, err := os.Readlink(procPath(pid, "ns/net"))
	readings.Lock()
	defer readings.Unlock()
	if r := readings.last[name]; err == nil && r.network == network && r.began.After(after) {
		return r.sockets
	}
	r := reading{network: network, began: time.Now()}
	if own, err := os.Readlink("/proc/thread-self/ns/net"); err == nil && own == network {
		r.sockets, _ = askSockets(name) // not every kernel answers
	}
	if r.sockets == nil {
		r.sockets, err = readSockets(pid, name)
		if err != nil { // IPv6 may be switched off
			return nil
		}
	}
	readings.last[name] = r
	return r.sockets
}

// readSockets reads the table "tcp" or "tcp6" of a process's network from /proc.
func readSockets(pid int, name string) ([]tcpSocket, error) {
	proc, err := procfs.NewFS(procPath(pid, ""))
	if err != nil {
		return nil, err
	}
	read := proc.NetTCP
	if name == "tcp6" {
		read = proc.NetTCP6
	}
	rows, err := read()
	var sockets []tcpSocket
	for _, row := range rows {
		inode := strconv.FormatUint(row.Inode, 10)
		sockets = append(sockets, tcpSocket{inode, tcpState(row.St), uint16(row.LocalPort)})
	}
	return sockets, err
}

// askSockets gets a table of Soak's own network through sock_diag(7). That is much faster than
// /proc, which also formats each connection that has ended in the last minute.
func askSockets(name string) (sockets []tcpSocket, err error) {
	const stateAt, portAt, inodeAt, rowSize = 1, 4, 68, 72 // in struct inet_diag_msg
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return nil, err
	}
	defer unix.Close(fd)
	if err := unix.Sendto(fd, socketsRequest(name), 0, &unix.SockaddrNetlink{Family: unix.AF_NETLINK}); err != nil {
		return nil, err
	}
	for buffer := make([]byte, 32<<10); ; { // each read has the kernel queue the next part
		n, err := unix.Read(fd, buffer)
		if err != nil {
			return nil, err
		}
		messages, err := syscall.ParseNetlinkMessage(buffer[:n])
		if err != nil {
			return nil, err
		}
		for _, m := range messages {
			if m.Header.Type == unix.NLMSG_DONE && len(m.Data) >= 4 && binary.NativeEndian.Uint32(m.Data) == 0 {
				return sockets, nil
			}
			if m.Header.Type != unix.SOCK_DIAG_BY_FAMILY || len(m.Data) < rowSize {
				return nil, errors.New("the kernel does not list its sockets")
			}
			inode := strconv.FormatUint(uint64(binary.NativeEndian.Uint32(m.Data[inodeAt:])), 10)
			sockets = append(sockets, tcpSocket{inode, tcpState(m.Data[stateAt]), binary.BigEndian.Uint16(m.Data[portAt:])})
		}
	}
}

// socketsRequest is a struct inet_diag_req_v2 behind a header of netlink.
func socketsRequest(name string) []byte {
	const size, states = unix.SizeofNlMsghdr + 56, (1<<(tcpClosing+1) - 1) &^ (1 << tcpTimeWait)
	request, host := make([]byte, size), binary.NativeEndian
	host.PutUint32(request, size)
	host.PutUint16(request[4:], unix.SOCK_DIAG_BY_FAMILY)
	host.PutUint16(request[6:], unix.NLM_F_REQUEST|unix.NLM_F_DUMP)
	body := request[unix.SizeofNlMsghdr:]
	if body[0], body[1] = unix.AF_INET, unix.IPPROTO_TCP; name == "tcp6" {
		body[0] = unix.AF_INET6
	}
	host.PutUint32(body[4:], states)
	return request
}
