// Package yamlfile reads and writes the YAML files that people edit: scenarios and gates. It knows
// files with a byte order mark, in UTF-16, with Windows line ends, with anchors and merge keys.
// What a file may say is the caller's: see Object.
//
// The YAML library parses the text. Its decoder is not used: it takes 010 for 8 and 1.7 for 1,
// and its errors quote values, which may be passwords.
package yamlfile

import (
	"fmt"
	"regexp"
)

// Error is what is wrong with a file, and where. Line and Col count from 1; Line is 0 where no line
// is at fault, and File is "" where it is no file's.
type Error struct {
	File      string
	Line, Col int
	Msg       string
	Hint      string
}

func (e *Error) Error() string {
	switch {
	case e.File == "":
		return e.Msg
	case e.Line == 0:
		return e.File + ": " + e.Msg
	}
	return fmt.Sprintf("%s:%d:%d: %s", e.File, e.Line, e.Col, e.Msg)
}

// Advice returns the hint.
func (e *Error) Advice() string { return e.Hint }

// file is what is being read. It keeps the first error: whoever reads goes on after it, with fields
// as if the file lacked them.
type file struct {
	name  string
	lines [][]rune
	err   error

	foreign bool // it is another tool's file, whose tags are ignored
	repeats bool // it may have a key twice

	size, aliased int // bytes of all values so far, and of those that aliases stand for
}

// invisible are characters that look like a space, or like nothing, and that YAML takes for
// letters. They come with text that is copied from web pages and chats.
const invisible = `[\x{a0}\x{2000}-\x{200d}\x{202f}\x{205f}\x{2060}\x{3000}\x{feff}]`

var (
	// misplaced matches up to such a character in the indentation, in a key, or around a word.
	misplaced = regexp.MustCompile(`^[ \t-]*(?:[^#]*?[{,] *)??[\w.-]* *(?:: *[\w.-]*)?` + invisible)
	oddKey    = regexp.MustCompile(`^` + invisible + `|:` + invisible + `|` + invisible + `$`)
)

// fail records an error. A misplaced invisible character in its line is named as the cause.
func (f *file) fail(line, col int, hint, msg string) {
	if f.err != nil {
		return
	}
	if upTo := []rune(misplaced.FindString(string(f.line(line)))); len(upTo) > 0 {
		col, hint = len(upTo), "replace it with an ordinary space, or delete it"
		msg = fmt.Sprintf("an invisible character (%U) stands here, which YAML does not take for a space: %s", upTo[col-1], msg)
	}
	f.err = &Error{File: f.name, Line: line, Col: col, Msg: msg, Hint: hint}
}

// line returns the line with a number, or nil if the file has none.
func (f *file) line(number int) []rune {
	if number < 1 || number > len(f.lines) {
		return nil
	}
	return f.lines[number-1]
}
