// Package jsonlines keeps a file of JSON lines that only grows, and whose writer may be killed at
// any moment. The journals of campaigns use it. It knows nothing of what the lines mean.
//
//	lines, err := jsonlines.Resume(f, func(n int, line []byte) error { … })
//	err = jsonlines.Append(f, entry)
package jsonlines

import (
	"bufio"
	"encoding/json"
	"errors"
	"io"
	"os"
)

// Resume passes each complete line to each, numbered from 1, and returns their number. Then it
// removes an incomplete last line, and leaves f at its end. An error of each leaves the file as it
// is.
func Resume(f *os.File, each func(n int, line []byte) error) (lines int, err error) {
	r, size := bufio.NewReaderSize(f, 1<<16), int64(0)
	for {
		line, err := r.ReadBytes('\n')
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return 0, err
		}
		lines++
		if err := each(lines, line); err != nil {
			return 0, err
		}
		size += int64(len(line))
	}
	if err := f.Truncate(size); err != nil {
		return 0, err
	}
	_, err = f.Seek(size, io.SeekStart)
	return lines, err
}

// Append writes a value as one line, with one call. After an error nothing more may be appended.
func Append[T any](w io.Writer, value T) error {
	line, err := json.Marshal(value)
	if err == nil {
		_, err = w.Write(append(line, '\n'))
	}
	return err
}
