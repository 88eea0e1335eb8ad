package yamlfile

import (
	"bytes"
	"encoding/binary"
	"unicode/utf16"
	"unicode/utf8"
)

const saveAsUTF8 = "save the file as UTF-8"

// Decode returns the text of a file in UTF-8 or marked UTF-16.
func Decode(src []byte) (string, error) {
	var f file
	text := f.decode(src)
	return string(text), f.err
}

// decode gives a file's text in UTF-8, without a byte order mark. Windows' own tools also write
// UTF-16, marked as such.
func (f *file) decode(src []byte) []byte {
	if rest, ok := bytes.CutPrefix(src, []byte("\xef\xbb\xbf")); ok {
		src = rest
	}
	for mark, order := range map[string]binary.ByteOrder{"\xff\xfe": binary.LittleEndian, "\xfe\xff": binary.BigEndian} {
		rest, ok := bytes.CutPrefix(src, []byte(mark))
		if !ok {
			continue
		}
		if len(rest)%2 != 0 {
			f.fail(1, 1, saveAsUTF8, "the file is cut off: UTF-16 has an even number of bytes")
			return nil
		}
		units := make([]uint16, len(rest)/2)
		for i := range units {
			units[i] = order.Uint16(rest[2*i:])
		}
		return []byte(string(utf16.Decode(units)))
	}
	if bytes.IndexByte(src, 0) >= 0 {
		f.fail(1, 1, saveAsUTF8, "this is no text in UTF-8")
		return nil
	}
	line, col := 1, 1
	for i := 0; i < len(src); {
		r, n := utf8.DecodeRune(src[i:])
		switch {
		case r == utf8.RuneError && n <= 1:
			f.fail(line, col, saveAsUTF8+": it seems to be in another encoding, such as Windows-1252", "a character is not in UTF-8")
			return nil
		case r == '\n':
			line, col = line+1, 1
		default:
			col++
		}
		i += n
	}
	return src
}
