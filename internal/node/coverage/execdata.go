package coverage

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
)

// This file has JaCoCo's format of execution data, which its files and its TCP protocol share.

// The blocks of that format.
const (
	blockHeader  = 0x01
	blockSession = 0x10
	blockClass   = 0x11
	blockDone    = 0x20 // ends the response to a command
	blockDump    = 0x40
)

// mostProbes is far above what the 64 KiB of a class's methods can have.
const mostProbes = 1 << 24

var (
	execHeader = []byte{blockHeader, 0xC0, 0xC0, 0x10, 0x07}
	// dumpCommand asks for all probes, and does not reset them.
	dumpCommand = []byte{blockDump, 1, 0}
)

// classProbes has a bit for each probe of a class. It is set once that has been executed.
type classProbes struct {
	name  string
	count uint64
	bits  []byte
}

// execData has the probes by the class's id, which is a checksum of its code.
type execData map[uint64]classProbes

// add keeps the union.
func (d execData) add(other execData) {
	for id, class := range other {
		known, isKnown := d[id]
		if !isKnown || known.count != class.count {
			d[id] = class
			continue
		}
		for i, bits := range class.bits {
			known.bits[i] |= bits
		}
	}
}

func (d execData) encode() []byte {
	out := slices.Clone(execHeader)
	for _, id := range slices.Sorted(maps.Keys(d)) {
		class := d[id]
		out = append(out, blockClass)
		out = binary.BigEndian.AppendUint64(out, id)
		out = binary.BigEndian.AppendUint16(out, uint16(len(class.name)))
		out = append(out, class.name...)
		out = binary.AppendUvarint(out, class.count)
		out = append(out, class.bits...)
	}
	return out
}

// readExec reads to the end of a response, or to io.EOF. With an error it returns the whole classes
// before that, as a node may be killed at any byte.
func readExec(from *bufio.Reader) (execData, error) {
	data := execData{}
	for {
		block, err := from.ReadByte()
		if err != nil {
			return data, err
		}
		switch block {
		case blockDone:
			return data, nil
		case blockHeader:
			_, err = from.Discard(len(execHeader) - 1)
		case blockSession:
			err = skipSession(from)
		case blockClass:
			err = data.readClass(from)
		default:
			err = fmt.Errorf("unknown block %#x in JaCoCo's data", block)
		}
		if err != nil {
			return data, err
		}
	}
}

func skipSession(from *bufio.Reader) error {
	const twoTimes = 16
	if _, err := readJavaString(from); err != nil {
		return err
	}
	_, err := from.Discard(twoTimes)
	return err
}

func (d execData) readClass(from *bufio.Reader) error {
	var id uint64
	if err := binary.Read(from, binary.BigEndian, &id); err != nil {
		return err
	}
	name, err := readJavaString(from)
	if err != nil {
		return err
	}
	count, err := binary.ReadUvarint(from)
	if err != nil {
		return err
	}
	if count > mostProbes {
		return errors.New("a class of JaCoCo's data has too many probes")
	}
	bits := make([]byte, (count+7)/8)
	if _, err := io.ReadFull(from, bits); err != nil {
		return err
	}
	d.add(execData{id: {name, count, bits}})
	return nil
}

func readJavaString(from *bufio.Reader) (string, error) {
	var length uint16
	if err := binary.Read(from, binary.BigEndian, &length); err != nil {
		return "", err
	}
	text := make([]byte, length)
	_, err := io.ReadFull(from, text)
	return string(text), err
}
