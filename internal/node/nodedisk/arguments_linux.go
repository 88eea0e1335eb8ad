//go:build amd64 || arm64

package nodedisk

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"soak/internal/node/vfs"
)

// link is the path in /proc that leads to a call's descriptor, or to its working directory.
func (n *notification) link(of name) string {
	if of.descriptor == none || int32(n.argument(of.descriptor)) == unix.AT_FDCWD {
		return fmt.Sprintf("/proc/%d/cwd", n.thread)
	}
	return fmt.Sprintf("/proc/%d/fd/%d", n.thread, int32(n.argument(of.descriptor)))
}

// memory reads from the caller's memory. The mapping may end earlier.
func (n *notification) memory(address uint64, length int) []byte {
	memory, err := os.Open(fmt.Sprintf("/proc/%d/mem", n.thread))
	if err != nil {
		return nil // see denied
	}
	defer memory.Close()
	buffer := make([]byte, length)
	read, _ := memory.ReadAt(buffer, int64(address))
	return buffer[:read]
}

// text reads a string from the caller's memory.
func (n *notification) text(address uint64) string {
	text, _, _ := bytes.Cut(n.memory(address, unix.PathMax), []byte{0})
	return string(text)
}

// word reads a number from the caller's memory, 0 if there is none.
func (n *notification) word(address uint64) uint64 {
	var word [8]byte
	copy(word[:], n.memory(address, len(word)))
	return binary.NativeEndian.Uint64(word[:])
}

// denied says why the caller's paths cannot be read, nil if they can.
func (n *notification) denied() error {
	memory, err := os.Open(fmt.Sprintf("/proc/%d/mem", n.thread))
	if errors.Is(err, fs.ErrPermission) {
		return errors.New("reading /proc/PID/mem is denied, so no creation, rename or removal is seen; kernel.yama.ptrace_scope must be 0 or 1")
	}
	if err == nil {
		memory.Close()
	}
	return nil
}

func (n *notification) flags(x change) uint64 {
	if x.flags == none {
		return uint64(x.impliedFlags)
	}
	if n.number == unix.SYS_OPENAT2 { // they begin its struct open_how
		return n.word(n.argument(x.flags))
	}
	return n.argument(x.flags)
}

// followsSource reports whether a link is made to what a symbolic link leads to, as for O_TMPFILE.
func (n *notification) followsSource() bool {
	return n.number == unix.SYS_LINKAT && n.arguments[4]&unix.AT_SYMLINK_FOLLOW != 0
}

// mappedFile is where mmap has its descriptor.
var mappedFile = name{descriptor: 5}

func (n *notification) mapsForWriting() bool {
	return n.number == unix.SYS_MMAP && n.arguments[2]&unix.PROT_WRITE != 0 && n.arguments[3]&unix.MAP_ANONYMOUS == 0
}

// maxTransfer is the most that Linux writes in one call.
const maxTransfer = 1 << 31

// written is what a write is about to change in a file of a size, without the old bytes.
func (n *notification) written(x change, size int64) vfs.FileChange {
	at, flags := n.descriptorState(x.file)
	switch {
	case x.offset == none:
	case x.indirect && n.argument(x.offset) != 0:
		at = int64(n.word(n.argument(x.offset)))
	case !x.indirect && int64(n.argument(x.offset)) >= 0:
		at = int64(n.argument(x.offset))
	}
	var ofCall uint64
	if n.number == unix.SYS_PWRITEV2 {
		ofCall = n.arguments[5]
	}
	appends := flags&unix.O_APPEND != 0 || ofCall&unix.RWF_APPEND != 0
	if appends && n.number != unix.SYS_FALLOCATE {
		at = size
	}
	at = max(at, 0)
	return vfs.FileChange{
		Off:     at,
		End:     at + int64(min(n.count(x), maxTransfer)),
		Size:    size,
		Durable: flags&unix.O_DSYNC != 0 || ofCall&(unix.RWF_SYNC|unix.RWF_DSYNC) != 0,
	}
}

// count is how many bytes a write asks for.
func (n *notification) count(x change) (total uint64) {
	if x.count != none {
		return n.argument(x.count)
	}
	const iovecBytes, maxIovecs = 16, 1024
	vectors := n.memory(n.arguments[1], iovecBytes*int(min(n.arguments[2], maxIovecs)))
	for ; len(vectors) >= iovecBytes; vectors = vectors[iovecBytes:] {
		total += binary.NativeEndian.Uint64(vectors[8:])
	}
	return total
}

// descriptorState reads the position and the flags of a descriptor. One that is closed has none.
// Package os would take twice the system calls, and each write waits for these.
func (n *notification) descriptorState(of name) (position, flags int64) {
	fd, err := unix.Open(fmt.Sprintf("/proc/%d/fdinfo/%d", n.thread, int32(n.argument(of.descriptor))), unix.O_CLOEXEC, 0)
	if err != nil {
		return 0, 0
	}
	defer unix.Close(fd)
	var state [64]byte
	_, _ = unix.Read(fd, state[:])            // without words it counts as closed
	words := strings.Fields(string(state[:])) // "pos: 12 flags: 0102001 …"
	if len(words) < 4 {
		return 0, 0
	}
	position, _ = strconv.ParseInt(words[1], 10, 64)
	flags, _ = strconv.ParseInt(words[3], 8, 64)
	return position, flags
}

// extends reports whether a write begins at or behind the end of its file.
func (n *notification) extends(x change) bool {
	info, err := os.Stat(n.link(x.file))
	return err == nil && n.written(x, info.Size()).Off >= info.Size()
}
