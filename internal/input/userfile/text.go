package userfile

import (
	"errors"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Text decodes a file that is in UTF-8, unless a byte order mark says otherwise. It also returns
// the text after an error, with the broken bytes in it.
func Text(src []byte) (string, error) { return decode(src, encoding.Nop) }

// Latin1Text is Text for Java's properties, which are in ISO-8859-1 if they have no mark.
func Latin1Text(src []byte) (string, error) { return decode(src, charmap.ISO8859_1) }

func decode(src []byte, unmarked encoding.Encoding) (string, error) {
	text, _, err := transform.String(unicode.BOMOverride(unmarked.NewDecoder()), string(src))
	switch {
	case strings.Contains(text, "\x00"):
		return text, errors.New("this is no text in UTF-8: it has zero bytes, like UTF-16 without a byte order mark")
	case !utf8.ValidString(text):
		return text, errors.New("a character is not in UTF-8")
	case strings.HasSuffix(text, "\ufffd"): // the decoder's replacement for half a character
		return text, errors.New("the file is cut off within a character")
	}
	return text, err
}

// UnixLines replaces the line ends of Windows and of old Macs by line feeds.
var UnixLines = strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace
