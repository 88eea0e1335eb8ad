package process

import (
	"encoding/binary"
	"net/netip"
	"time"

	"golang.org/x/sys/unix"
)

// Layout of the question for one socket (inet_diag_req_v2) and of its answer (inet_diag_msg), each
// behind a header of netlink.
const (
	diagHeader  = 16
	diagRequest = diagHeader + 56
	diagRemote  = diagHeader + 6 // the remote port of the socket in the answer
	diagInode   = diagHeader + 68
	diagAnswer  = diagHeader + 72
)

// askInode asks the kernel for the inode of the socket from. It spares reading the list of all sockets,
// which takes milliseconds.
func askInode(from, to netip.AddrPort) (uint64, error) {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return 0, err
	}
	defer unix.Close(fd)
	wait := unix.NsecToTimeval(int64(time.Second))
	if err := unix.SetsockoptTimeval(fd, unix.SOL_SOCKET, unix.SO_RCVTIMEO, &wait); err != nil {
		return 0, err
	}
	host, net := binary.NativeEndian, binary.BigEndian
	q := make([]byte, 0, diagRequest)
	q = host.AppendUint32(q, diagRequest)
	q = host.AppendUint16(q, unix.SOCK_DIAG_BY_FAMILY)
	q = host.AppendUint16(q, unix.NLM_F_REQUEST)
	q = append(q, make([]byte, 8)...)                   // sequence and sender
	q = append(q, unix.AF_INET, unix.IPPROTO_TCP, 0, 0) // those of IPv6 with mapped addresses too
	q = host.AppendUint32(q, ^uint32(0))                // in any state
	q = net.AppendUint16(net.AppendUint16(q, from.Port()), to.Port())
	for _, a := range []netip.AddrPort{from, to} {
		ip := a.Addr().Unmap().As4()
		q = append(append(q, ip[:]...), make([]byte, 12)...)
	}
	q = host.AppendUint32(q, 0)          // on any interface
	q = host.AppendUint64(q, ^uint64(0)) // without a cookie
	if err := unix.Sendto(fd, q, 0, &unix.SockaddrNetlink{Family: unix.AF_NETLINK}); err != nil {
		return 0, err
	}
	a := make([]byte, 4096)
	n, _, err := unix.Recvfrom(fd, a, 0)
	if err != nil {
		return 0, err
	}
	if n < diagAnswer || host.Uint16(a[4:]) != unix.SOCK_DIAG_BY_FAMILY || net.Uint16(a[diagRemote:]) != to.Port() {
		return 0, errNoAnswer
	}
	return uint64(host.Uint32(a[diagInode:])), nil
}
