package process

//lint:file-ignore SA1019 procfs advises netlink for speed, which would be one more dependency.

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"strings"

	"github.com/prometheus/procfs"
)

// States of a TCP socket, as Linux numbers them.
const (
	tcpEstablished = 1
	tcpListening   = 10
)

// tcpSocket is a row of Linux's tables of TCP sockets.
type tcpSocket struct {
	local, remote netip.AddrPort
	state         uint64
	inode         uint64 // 0 if no process has it open
}

// tcpSockets lists the TCP sockets of this machine. Java's are in the table of IPv6, even if they
// have IPv4 addresses; those addresses are returned as IPv4.
func tcpSockets() ([]tcpSocket, error) {
	proc, err := procfs.NewDefaultFS()
	if err != nil {
		return nil, err
	}
	v4, err := proc.NetTCP()
	if err != nil {
		return nil, err
	}
	v6, err := proc.NetTCP6()
	if err != nil && !os.IsNotExist(err) { // a kernel without IPv6 lacks the table
		return nil, err
	}
	var sockets []tcpSocket
	for _, row := range append(v4, v6...) {
		sockets = append(sockets, tcpSocket{
			local:  addrPort(row.LocalAddr, row.LocalPort),
			remote: addrPort(row.RemAddr, row.RemPort),
			state:  row.St,
			inode:  row.Inode,
		})
	}
	return sockets, nil
}

func addrPort(ip net.IP, port uint64) netip.AddrPort {
	addr, _ := netip.AddrFromSlice(ip) // procfs gives 4 or 16 bytes
	return netip.AddrPortFrom(addr.Unmap(), uint16(port))
}

// socketName is what the link in /proc/PID/fd reads for a socket.
func socketName(inode uint64) string { return fmt.Sprintf("socket:[%d]", inode) }

// socketsOf returns the names of the sockets that a process has open; none if it has ended.
func socketsOf(pid int) map[string]bool {
	process, err := procfs.NewProc(pid)
	if err != nil {
		return nil
	}
	targets, _ := process.FileDescriptorTargets() // it may have ended meanwhile
	open := map[string]bool{}
	for _, target := range targets {
		if strings.HasPrefix(target, "socket:") {
			open[target] = true
		}
	}
	return open
}
