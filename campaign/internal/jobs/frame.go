package jobs

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"fmt"
	"hash/crc32"
	"io"
	"iter"
	"strconv"
)

// A frame is one compressed message in a pod's log. It takes one or more lines:
//
//	@soak KIND PART PARTS CHECKSUM BASE64
//
// Other lines may stand between them. A frame that lacks a part, or whose checksum is wrong, is
// dropped.
type frame struct {
	kind kind
	data []byte
}

type kind string

// The kinds of frame, in the order in which a pod writes them.
const (
	helloFrame  kind = "hello"  // a Build
	fileFrame   kind = "file"   // the bytes of the next record's file
	recordFrame kind = "record" // a record
	endFrame    kind = "end"    // an ending
)

const (
	frameMark = "@soak"
	// partBytes keeps a line below 16 KiB. Container runtimes split longer ones.
	partBytes = 6 << 10
	// mostMessage bounds what a frame unpacks to.
	mostMessage = 16 << 20
)

func pack(data []byte) []byte {
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	_, _ = z.Write(data) // a buffer takes all
	_ = z.Close()
	return packed.Bytes()
}

func unpack(packed []byte) ([]byte, error) {
	z, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		return nil, err
	}
	data, err := io.ReadAll(io.LimitReader(z, mostMessage+1))
	if len(data) > mostMessage {
		return nil, fmt.Errorf("it unpacks to more than %d bytes", mostMessage)
	}
	return data, err
}

func (f frame) write(w io.Writer) error {
	packed := pack(f.data)
	sum, parts := checksum(f.kind, packed), max(1, (len(packed)+partBytes-1)/partBytes)
	for i := range parts {
		part := packed[i*partBytes : min(len(packed), (i+1)*partBytes)]
		if _, err := fmt.Fprintln(w, frameMark, f.kind, i+1, parts, sum, base64.StdEncoding.EncodeToString(part)); err != nil {
			return err
		}
	}
	return nil
}

func checksum(k kind, packed []byte) string {
	return fmt.Sprintf("%08x", crc32.Update(crc32.ChecksumIEEE([]byte(k)), crc32.IEEETable, packed))
}

// frames are the intact frames of a log, which may begin and end anywhere.
func frames(log []byte) iter.Seq[frame] {
	return func(yield func(frame) bool) {
		var packed []byte
		for line := range bytes.Lines(log) {
			words := bytes.SplitN(bytes.TrimRight(line, "\r\n"), []byte(" "), 6)
			if len(words) != 6 || string(words[0]) != frameMark {
				continue
			}
			part, _ := strconv.Atoi(string(words[2]))
			if part == 1 {
				packed = packed[:0]
			}
			packed, _ = base64.StdEncoding.AppendDecode(packed, words[5]) // the checksum finds damage
			k := kind(words[1])
			if !bytes.Equal(words[2], words[3]) {
				continue
			}
			if checksum(k, packed) == string(words[4]) {
				if data, err := unpack(packed); err == nil && !yield(frame{k, data}) {
					return
				}
			}
			packed = packed[:0]
		}
	}
}

// lastWords is the last error that a log has in plain text, or else its last line.
func lastWords(log []byte) string {
	var last, failed []byte
	for line := range bytes.Lines(log) {
		if line = bytes.TrimSpace(line); len(line) == 0 || bytes.HasPrefix(line, []byte(frameMark)) {
			continue
		}
		last = line
		for _, start := range []string{"error: ", "panic: ", "fatal error: "} {
			if bytes.HasPrefix(line, []byte(start)) {
				failed = bytes.TrimPrefix(line, []byte("error: "))
			}
		}
	}
	if failed != nil {
		last = failed
	}
	return string(last[:min(len(last), 300)])
}
