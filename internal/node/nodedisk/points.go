package nodedisk

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// Call is what a system call does to a file, in whichever of its forms.
type Call string

// The calls. Links count as Create, and reserving space as Write.
const (
	Create   Call = "create"
	Mkdir    Call = "mkdir"
	Write    Call = "write"
	Truncate Call = "truncate"
	Sync     Call = "sync"
	Rename   Call = "rename"
	Unlink   Call = "unlink"
	Rmdir    Call = "rmdir"
)

// Calls lists them in the order of a file's life.
func Calls() []Call { return []Call{Mkdir, Create, Write, Truncate, Sync, Rename, Unlink, Rmdir} }

// Point is a call on a file, or on a class of files. Paths are relative to the data folder.
type Point struct {
	Call Call   `json:"call"`
	File string `json:"file"`
}

var (
	id        = regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|[0-9A-Za-z]{8,}`)
	number    = regexp.MustCompile(`[0-9]+`)
	partition = regexp.MustCompile(`^.+-<n>(\.<id>|$)`)
)

// classOf is a path without its numbers, ids and names of topics. A folder that is one of the
// literal paths keeps its name: a raft log is another thing than a topic.
func classOf(file string, literal []string) string {
	names := strings.Split(file, "/")
	class := make([]string, len(names))
	for i, name := range names {
		if slices.Contains(literal, path.Join(names[:i+1]...)) {
			class[i] = name
			continue
		}
		name = number.ReplaceAllString(id.ReplaceAllStringFunc(name, blankID), "<n>")
		class[i] = partition.ReplaceAllString(name, "<topic>-<n>$1")
	}
	return strings.Join(class, "/")
}

// blankID leaves plain words and plain numbers.
func blankID(word string) string {
	if strings.ContainsFunc(word, unicode.IsDigit) && strings.ContainsFunc(word, unicode.IsLetter) {
		return "<id>"
	}
	return word
}

// Matches reports whether a file or a class fits a pattern of the shell. One without a slash fits
// the last name of a path, and an empty one fits all.
func Matches(pattern, file string) bool {
	if !strings.Contains(pattern, "/") {
		file = path.Base(file)
	}
	fits, _ := path.Match(pattern, file) // a bad pattern fits nothing
	return fits || pattern == ""
}
