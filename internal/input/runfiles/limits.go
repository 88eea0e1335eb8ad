// Package runfiles guards the readers of run, gate and campaign folders, which may come from
// somebody else. It has the size limit of each file, and the mark of an imported folder.
//
//	text, err := runfiles.Read(filepath.Join(dir, "verdict.json"))
//	ask := runfiles.Imported(dir)
//
// It knows no format, and starts nothing. docs/command-line.md lists the limits.
package runfiles

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"

	"soak/internal/text/hinted"
)

const mib = 1 << 20

// MaxLine bounds a line of a campaign's journal. The file grows with each seed, so it has no limit.
const MaxLine = 64 * mib

// other is the limit of a file that is read whole, and that the table does not name.
const other = 16 * mib

// limits are by the file's name. Lowering one would lock stored runs out. Records and logs grow
// with the run, and are read line by line: package history bounds the lines. It cannot import this
// package, so it repeats the limits of run.json and faults.jsonl, and a test compares them.
var limits = []struct {
	patterns []string
	most     int64
}{
	{[]string{"undo.json", "undo.txt", "profile.yaml", "against.yaml", "server.properties"}, other},
	{[]string{"sample", "sample-[0-9]*", "invalid", "invalid-[0-9]*"}, other},
	{[]string{"run.json", "survey.json", "rates.jsonl"}, 64 * mib},
	{[]string{"schedule.yaml", "scenario.yaml", "shrunk.yaml"}, 64 * mib},
	// A verdict has up to 1,000 violations of each checker, with their evidence. runs.jsonl has
	// room for some 400,000 runs.
	{[]string{"verdict.json", "gate.json", "runs.jsonl", "rounds.jsonl"}, 256 * mib},
	{[]string{"faults.jsonl", "faults.jsonl.zst"}, 512 * mib},
	{[]string{"*.html", "*.svg", "*.png", "junit.xml", "summary.md"}, 512 * mib},
}

func limitOf(name string) (most int64, listed bool) {
	base := strings.ToLower(filepath.Base(name)) // macOS ignores the case
	for _, row := range limits {
		for _, pattern := range row.patterns {
			if matches, _ := path.Match(pattern, base); matches { // the patterns are well-formed
				return row.most, true
			}
		}
	}
	return other, false
}

// Check refuses a member of an archive that is larger than a file of its name may be.
func Check(name string, size int64) error {
	if most, listed := limitOf(name); listed && size > most {
		return tooLarge(name, size, most)
	}
	return nil
}

func tooLarge(name string, size, most int64) error {
	return &hinted.Problem{
		Msg:  fmt.Sprintf("%s has %d bytes, and such a file has at most %d MiB", name, size, most/mib),
		Hint: "it is damaged or was changed; get it again from where it came from",
	}
}

// Read is os.ReadFile within the file's limit. It refuses a pipe or a device, which may never end.
func Read(name string) ([]byte, error) {
	info, err := os.Stat(name)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, &hinted.Problem{Msg: name + " is no regular file", Hint: "restore the file"}
	}
	if most, _ := limitOf(name); info.Size() > most {
		return nil, tooLarge(name, info.Size(), most)
	}
	return os.ReadFile(name)
}
