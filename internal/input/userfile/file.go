// Package userfile reads the files and fills the templates that users name, within limits: a wrong
// path or a runaway loop must end in an error, and not take the machine's memory.
//
//	src, err := userfile.ReadFile(path, 1<<20)
//	text, err := userfile.Text(src)
//
// It is the one place where the bytes of such a file become text.
// It knows no format. Each caller chooses the size of its files; docs/command-line.md lists them.
package userfile

import (
	"fmt"
	"io"
	"io/fs"
	"os"
)

// ReadFile is os.ReadFile for at most so many bytes. It counts what it reads, because pipes and
// devices have no size. Each error is a *fs.PathError.
func ReadFile(path string, most int64) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, most+1))
	if int64(len(data)) > most {
		return nil, &fs.PathError{Op: "read", Path: path, Err: fmt.Errorf("it has more than %d bytes", most)}
	}
	return data, err
}
