package history

import (
	"fmt"
	"io"
	"os"
	"strings"
)

// This file bounds what is read of a folder, which may come from somebody else.

// These two are also in the table of internal/input/runfiles, which this package cannot import.
const (
	maxRunFile    = 64 << 20
	maxFaultsFile = 512 << 20
)

// Records shrink some tens of times. A small file that unpacks without end would stall each
// command that measures the stored runs.
const (
	unpackedAlways = 1 << 30
	maxExpansion   = 1000
)

func readRunFile(path string) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() || info.Size() > maxRunFile {
		return nil, fmt.Errorf("%s is no regular file of at most %d MiB", path, maxRunFile>>20)
	}
	return os.ReadFile(path)
}

// capped fails once a file of records has given more than its name and its size on disk allow.
func capped(r io.Reader, name string, size int64) io.Reader {
	if strings.TrimSuffix(name, Compressed) == FaultsFile { // its readers keep all faults in memory
		return &cappedReader{from: r, most: maxFaultsFile}
	}
	return &cappedReader{from: r, most: unpackedAlways + maxExpansion*size}
}

type cappedReader struct {
	from       io.Reader
	read, most int64
}

func (r *cappedReader) Read(p []byte) (int, error) {
	n, err := r.from.Read(p)
	if r.read += int64(n); r.read > r.most {
		return 0, fmt.Errorf("the file holds more than %d MiB", r.most>>20)
	}
	return n, err
}
