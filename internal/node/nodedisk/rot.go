package nodedisk

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
)

// Rot says in which files a bit may flip.
type Rot struct {
	Files []string `json:"files"` // patterns
	Spare []string `json:"spare"` // files and folders that are left alone
	// Checked limits it to what Apache Kafka verifies after a crash: the newest file of each log,
	// and in a file of record batches the bytes under their checksums. Kafka serves other damage as
	// it is.
	Checked bool `json:"checked"`
}

// Flip is a bit that was flipped. The zero value is none.
type Flip struct {
	File string `json:"file"`
	Byte int64  `json:"byte"`
	Bit  uint8  `json:"bit"`
	// Around is a checksum of the bytes up to the damaged one. It tells whether the damage is still
	// there, or the server has written something else in its place.
	Around uint32 `json:"around"`
}

// part is a range of bytes in a file.
type part struct {
	file     string
	from, to int64
}

// flip flips one bit. Each byte that it may hit is as likely as any other.
func (r Rot) flip(dir string, seed uint64) (Flip, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return Flip{}, err
	}
	defer root.Close()
	list := matchingFiles
	if r.Checked {
		list = newestFiles
	}
	names, err := list(root.FS(), r.Files, r.Spare)
	if err != nil {
		return Flip{}, err
	}
	random := rand.New(rand.NewPCG(seed, 0))
	var chosen part
	var total int64
	consider := func(p part) { // reservoir sampling: a log may have millions of batches
		if total += p.to - p.from; p.to > p.from && random.Int64N(total) < p.to-p.from {
			chosen = p
		}
	}
	for _, name := range names {
		if err := r.eachPart(root, name, consider); err != nil {
			return Flip{}, fmt.Errorf("reading %q: %w", name, err)
		}
	}
	if total == 0 {
		return Flip{}, nil
	}
	x := Flip{File: chosen.file, Byte: chosen.from + random.Int64N(chosen.to-chosen.from), Bit: uint8(random.IntN(8))}
	f, err := root.OpenFile(x.File, os.O_RDWR, 0)
	if err != nil {
		return Flip{}, err
	}
	defer f.Close()
	if err := x.toggle(f); err != nil {
		return Flip{}, err
	}
	x.Around, err = x.checksum(f)
	return x, err
}

// eachPart visits the parts of a file that may be hit. The zeros at the end of a preallocated file
// hold no data.
func (r Rot) eachPart(root *os.Root, name string, visit func(part)) error {
	f, err := root.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	if r.Checked && eachBatch(f, info.Size(), func(from, to int64) { visit(part{name, from, to}) }) {
		return nil
	}
	end, err := beforeZeros(f, 0, writtenLength(f, info.Size()))
	visit(part{name, 0, end})
	return err
}

// eachBatch visits the checksum of each record batch at the start of a file, with the bytes that it
// covers. It reports whether there was a batch.
func eachBatch(f io.ReaderAt, size int64, visit func(from, to int64)) bool {
	const lengthAt, lengthEnd, magicAt, checksumAt, header = 8, 12, 16, 17, 61
	var head [header]byte
	for at := int64(0); ; {
		_, err := f.ReadAt(head[:], at)
		end := at + lengthEnd + int64(binary.BigEndian.Uint32(head[lengthAt:]))
		if err != nil || head[magicAt] != 2 || end < at+header || end > size {
			return at > 0
		}
		visit(at+checksumAt, end)
		at = end
	}
}

// restore flips the bit back, and reports whether the damage was still there.
func (x Flip) restore(dir string) (bool, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return false, err
	}
	defer root.Close()
	f, err := root.OpenFile(x.File, os.O_RDWR, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	} else if err != nil {
		return false, err
	}
	defer f.Close()
	switch sum, err := x.checksum(f); {
	case errors.Is(err, io.EOF):
		return false, nil
	case err != nil || sum != x.Around:
		return false, err
	}
	return true, x.toggle(f)
}

func (x Flip) toggle(f *os.File) error {
	var b [1]byte
	if _, err := f.ReadAt(b[:], x.Byte); err != nil {
		return err
	}
	b[0] ^= 1 << x.Bit
	_, err := f.WriteAt(b[:], x.Byte)
	return err
}

func (x Flip) checksum(f *os.File) (uint32, error) {
	const most = 4096
	from := max(0, x.Byte-most)
	around := make([]byte, x.Byte+1-from)
	_, err := f.ReadAt(around, from)
	return crc32.ChecksumIEEE(around), err
}
