//go:build amd64 || arm64

package nodedisk

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

const (
	// idMark has a file's inode and its fileID. A copy with attributes has another inode.
	idMark = "user.soak.id"
	// symlinkID and its target are the id of a symbolic link, which can have no attributes.
	symlinkID = "symlink to "
)

// idOf reads the id of the file that a path leads to; "" if it has none.
func idOf(path string, inode uint64) (fileID, error) {
	var value [64]byte
	n, err := unix.Getxattr(path, idMark, value[:])
	if errors.Is(err, unix.ENODATA) {
		return "", nil
	}
	if err != nil {
		return "", os.NewSyscallError("getxattr", err)
	}
	id, own := strings.CutPrefix(string(value[:n]), fmt.Sprint(inode, " "))
	if !own {
		return "", nil
	}
	return fileID(id), nil
}

// idAt is the id of what stands at a name; "" if there is none.
func idAt(path string) fileID {
	var stat unix.Stat_t
	if unix.Lstat(path, &stat) != nil {
		return ""
	}
	if stat.Mode&unix.S_IFMT == unix.S_IFLNK {
		target, _ := os.Readlink(path) // if it is gone, no change has this id
		return fileID(symlinkID + target)
	}
	id, _ := idOf(path, stat.Ino) // the recorder has refused a file that it cannot read
	return id
}

// identify is idOf, but gives the file an id if it has none.
func identify(path string, inode uint64) (fileID, error) {
	id, err := idOf(path, inode)
	if id != "" || err != nil {
		return id, err
	}
	id = fileID(rand.Text()[:12])
	return id, setMark(path, idMark, markOf(path, id))
}

func markOf(path string, id fileID) []byte {
	var stat unix.Stat_t
	_ = unix.Stat(path, &stat) // setting the mark meets the same error
	return fmt.Append(nil, stat.Ino, " ", string(id))
}
