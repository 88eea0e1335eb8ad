//go:build amd64 || arm64

package nodedisk

import (
	"fmt"
	"os"
	"reflect"
	"runtime"
	"sync"
	"unsafe"

	"golang.org/x/sys/unix"
)

// effect is what a system call makes durable.
type effect int

const (
	unknownFiles effect = iota // only a recorder can tell what
	unseenWrites               // nobody can: it opens a way to write and sync without calls
	ofDescriptor               // the file of its first argument
	ofMapping                  // the files that are mapped at its first two arguments
)

// call is a system call by which a server can make data durable.
type call struct {
	number uint32
	name   string
	effect effect
	// If flags is not 0, the call syncs only with one of them in this argument.
	argument, flags uint32
}

// calls lack sync_file_range: it writes no metadata and flushes no disk's cache, so it promises
// nothing after a power loss.
func calls() []call {
	all := []call{
		{number: unix.SYS_FSYNC, name: "fsync", effect: ofDescriptor},
		{number: unix.SYS_FDATASYNC, name: "fdatasync", effect: ofDescriptor},
		{number: unix.SYS_MSYNC, name: "msync", effect: ofMapping, argument: 2, flags: unix.MS_SYNC},
		{number: unix.SYS_SYNC, name: "sync"},
		{number: unix.SYS_SYNCFS, name: "syncfs"},
		{number: unix.SYS_IO_SETUP, name: "asynchronous I/O", effect: unseenWrites},
		{number: unix.SYS_IO_URING_SETUP, name: "io_uring", effect: unseenWrites},
		{number: unix.SYS_OPENAT2, name: "openat2"},
		{number: unix.SYS_OPENAT, name: "O_SYNC or O_DSYNC", argument: 2, flags: unix.O_DSYNC},
		{number: unix.SYS_PWRITEV2, name: "RWF_SYNC or RWF_DSYNC", argument: 5, flags: unix.RWF_SYNC | unix.RWF_DSYNC},
	}
	if runtime.GOARCH == "amd64" {
		const open = 2 // arm64 has no such call, so package unix has no name for it there
		all = append(all, call{number: open, name: "O_SYNC or O_DSYNC", argument: 1, flags: unix.O_DSYNC})
	}
	return all
}

// ownArch is this program's architecture, as seccomp names it.
func ownArch() uint32 {
	if runtime.GOARCH == "amd64" {
		return unix.AUDIT_ARCH_X86_64
	}
	return unix.AUDIT_ARCH_AARCH64
}

// notification is struct seccomp_notif of seccomp_unotify(2), and response is seccomp_notif_resp.
type notification struct {
	id           uint64
	thread, _    uint32
	number, arch uint32
	_            uint64
	arguments    [6]uint64
}

type response struct {
	id    uint64
	_     int64
	errno int32 // negative
	flags uint32
}

// filter has the kernel report the calls, the changes, and every call of another architecture. It
// refuses none.
func filter(changes []change, records bool) []unix.SockFilter {
	const number, arch, callerHigh, arguments = 0, 4, 12, 16 // offsets in struct seccomp_data
	load := func(offset uint32) unix.SockFilter {
		return unix.SockFilter{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, K: offset}
	}
	jump := func(test uint16, value uint32, yes, no uint8) unix.SockFilter {
		return unix.SockFilter{Code: unix.BPF_JMP | test | unix.BPF_K, K: value, Jt: yes, Jf: no}
	}
	report := unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_USER_NOTIF}
	pass := unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ALLOW}
	program := []unix.SockFilter{load(arch), jump(unix.BPF_JEQ, ownArch(), 1, 0), report, load(number)}
	on := func(number uint32, then ...unix.SockFilter) {
		program = append(append(program, jump(unix.BPF_JEQ, number, 0, uint8(len(then)))), then...)
	}
	ifSet := func(argument, flags uint32) []unix.SockFilter {
		return []unix.SockFilter{load(arguments + 8*argument), jump(unix.BPF_JSET, flags, 0, 1), report, pass}
	}
	for _, c := range changes {
		switch {
		case c.number == unix.SYS_WRITE && records:
			// A power loss must undo eight bytes too, and a daemon may have a data file as descriptor 0, 1
			// or 2. So only the wake-ups and the output of this program pass, and of others at its
			// addresses. Those are written in Go, which never leaves these descriptors free.
			ownCode := uint32(reflect.ValueOf(filter).Pointer() >> 32)
			on(c.number,
				load(callerHigh), jump(unix.BPF_JEQ, ownCode, 0, 6),
				load(arguments), jump(unix.BPF_JEQ, 0, 4, 0), jump(unix.BPF_JGT, 2, 0, 4),
				jump(unix.BPF_JEQ, ownEventFD(), 0, 2),
				load(arguments+8*2), jump(unix.BPF_JEQ, 8, 1, 0),
				report, pass)
		case c.number == unix.SYS_WRITE:
			// Standard streams are no data. Eight bytes wake an event loop: also that of Go's runtime,
			// on the filtered thread, which the watch could not answer while the runtime waits for it.
			on(c.number, load(arguments), jump(unix.BPF_JGT, 2, 0, 3), load(arguments+8*2), jump(unix.BPF_JEQ, 8, 1, 0), report, pass)
		case c.call == Create && c.flags != none && c.number != unix.SYS_OPENAT2:
			on(c.number, ifSet(uint32(c.flags-1), unix.O_CREAT|unix.O_TRUNC|unix.O_DSYNC)...)
		default:
			on(c.number, report)
		}
	}
	if changes != nil {
		on(unix.SYS_MMAP, ifSet(3, unix.MAP_SHARED)...)
	}
	for _, c := range calls() {
		if c.flags != 0 {
			on(c.number, ifSet(c.argument, c.flags)...)
		} else {
			on(c.number, report)
		}
	}
	return append(program, pass)
}

// ownEventFD is the descriptor by which Go's runtime wakes its poller. It is this program's first.
var ownEventFD = sync.OnceValue(func() uint32 {
	const descriptors = 1024
	for fd := range uint32(descriptors) {
		if is, _ := os.Readlink(fmt.Sprintf("/proc/self/fd/%d", fd)); is == "anon_inode:[eventfd]" {
			return fd
		}
	}
	return 0
})

// install puts the filter on the calling thread, for good, and returns where its reports come.
func install(changes []change, records bool) (listener int, err error) {
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil { // else it takes root
		return 0, fmt.Errorf("prctl: %w", err)
	}
	program := filter(changes, records)
	set := func(flags uintptr) (fd uintptr, errno unix.Errno) {
		fd, _, errno = unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, unix.SECCOMP_FILTER_FLAG_NEW_LISTENER|flags,
			uintptr(unsafe.Pointer(&unix.SockFprog{Len: uint16(len(program)), Filter: &program[0]})))
		return fd, errno
	}
	// With this flag of Linux 5.19, no signal interrupts a call that the watch has received.
	fd, errno := set(unix.SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV)
	if errno == unix.EINVAL {
		fd, errno = set(0)
	}
	if errno != 0 {
		return 0, fmt.Errorf("the kernel refuses a seccomp listener: %w", errno)
	}
	return int(fd), nil
}

func ioctl[T notification | response | uint64](listener int, request uintptr, argument *T) error {
	for {
		switch _, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(listener), request, uintptr(unsafe.Pointer(argument))); errno {
		case 0:
			return nil
		case unix.EINTR:
		default:
			return errno
		}
	}
}
