package yamlfile

import (
	"bytes"
	"fmt"
	"regexp"
	"unicode/utf8"
)

// invisible are characters that look like a space, or like nothing, and that YAML takes for
// letters. They come with text that is copied from web pages and chats.
const invisible = `[\x{a0}\x{2000}-\x{200d}\x{202f}\x{205f}\x{2060}\x{3000}\x{feff}]`

var (
	// misplaced matches up to such a character in the indentation, in a key, or around a one-word
	// value.
	misplaced = regexp.MustCompile(`^[ \t-]*(?:[^#]*?[{,] *)??[\w.-]* *(?:: *[\w.-]*)?` + invisible)
	oddKey    = regexp.MustCompile(`^` + invisible + `|:` + invisible + `|` + invisible + `$`)
)

// invisibleIn returns an error that names the first misplaced invisible character in a range of
// lines, or nil if there is none.
func (f *file) invisibleIn(first, last int) *Error {
	number := 0
	for line := range bytes.Lines(f.text) {
		if number++; number < first || number > last {
			continue
		}
		if upTo := misplaced.Find(line); upTo != nil {
			r, _ := utf8.DecodeLastRune(upTo)
			return &Error{
				File: f.name, Line: number, Col: utf8.RuneCount(upTo),
				Msg:  fmt.Sprintf("%s (%U) stands here, which YAML does not take for a space", characterName(r), r),
				Hint: "replace it with an ordinary space, or delete it",
			}
		}
	}
	return nil
}

func characterName(r rune) string {
	switch r {
	case '\u00a0', '\u2007', '\u202f':
		return "a no-break space"
	case '\u200b', '\u200c', '\u200d', '\u2060', '\ufeff':
		return "a zero-width character"
	}
	return "a typographic space"
}
