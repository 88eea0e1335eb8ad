package shard

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"soak/history"
	"soak/internal/input/runfiles"
	"soak/internal/text/hinted"
)

// File is the manifest's name, beside gate.json or campaign.jsonl.
const File = "shard.json"

const format = 1

// Kind says what was split.
type Kind string

// The kinds.
const (
	Gate      Kind = "gate"
	Simulated Kind = "simulated campaign"
	Real      Kind = "campaign on a profile"
	Hunt      Kind = "hunt"
	Suite     Kind = "suite"
)

// Manifest says what a shard was asked to do.
type Manifest struct {
	Format int  `json:"format"` // set by Write
	Kind   Kind `json:"kind"`
	Part   Part `json:"shard"`
	// Plan has all that the shards must have in common. Its keys complete the words "they differ
	// in". No value depends on where a machine keeps its files.
	Plan     map[string]string `json:"plan"`
	Finished bool              `json:"finished"` // it has ended by itself
	// Journal names the file beside it that has a campaign's results. Write sets its size: a journal
	// that was cut in transit still reads well, and may lack a violation.
	Journal      string `json:"journal,omitempty"`
	JournalBytes int64  `json:"journal_bytes,omitempty"`
	// Details are what else the merge of this kind needs.
	Details json.RawMessage `json:"details,omitempty"`
}

// Sum is a value for Manifest.Plan. It takes anything that JSON can hold.
func Sum(values ...any) string {
	const bytes = 12
	text, err := json.Marshal(values)
	if err != nil {
		panic(fmt.Sprintf("shard.Sum: %v", err))
	}
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:bytes])
}

// Extent is the key of Manifest.Plan for how much a campaign was asked to do.
const Extent = "--from, --seeds or --time"

// ExtentOf is its value. The time counts only if nothing else ends the campaign: a shard that it
// has cut short lacks seeds, and can be continued.
func ExtentOf(from, seeds uint64, limit time.Duration) string {
	if seeds > 0 {
		return fmt.Sprintf("%d seeds from %d", seeds, from)
	}
	return fmt.Sprintf("%s from %d", limit, from)
}

// Write stores the manifest with its details in a folder. The whole has none.
func (m Manifest) Write(dir string, details any) (err error) {
	if m.Part.Whole() {
		return nil
	}
	m.Format, m.JournalBytes = format, m.journalSize(dir)
	var text []byte
	if m.Details, err = json.Marshal(details); err == nil {
		text, err = json.MarshalIndent(m, "", "  ")
	}
	if err == nil {
		err = history.WriteFileAtomic(filepath.Join(dir, File), append(text, '\n'))
	}
	if err != nil {
		return fmt.Errorf("writing %s: %w", filepath.Join(dir, File), err)
	}
	return nil
}

// journalSize is 0 without the file.
func (m Manifest) journalSize(dir string) int64 {
	info, err := os.Stat(filepath.Join(dir, filepath.Base(m.Journal)))
	if err != nil || !info.Mode().IsRegular() {
		return 0
	}
	return info.Size()
}

func read(dir string) (m Manifest, err error) {
	path := filepath.Join(dir, File)
	text, err := runfiles.Read(path)
	if err != nil {
		return m, err
	}
	if err = json.Unmarshal(text, &m); err == nil && m.Format > format {
		return m, &hinted.Problem{Msg: fmt.Sprintf("%s has format %d", path, m.Format), Hint: "use the version of soak that wrote it, or a newer one"}
	}
	if err == nil {
		err = m.Part.check()
	}
	if err == nil && !slices.Contains([]Kind{Gate, Simulated, Real, Hunt, Suite}, m.Kind) {
		err = fmt.Errorf("%q is no kind of shard", m.Kind)
	}
	m.Finished = m.Finished && m.journalSize(dir) >= m.JournalBytes
	return m, Damaged(path, err)
}

// Damaged says that a file of a shard cannot be read. It is nil without a cause.
func Damaged(path string, cause error) error {
	if cause == nil {
		return nil
	}
	return &hinted.Problem{Msg: "reading " + path, Err: cause, Hint: "fetch the shard's whole folder again, or run that shard again"}
}
