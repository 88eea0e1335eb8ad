package huntreport

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"soak/history"
	"soak/history/kafkabugs"
	"soak/internal/input/runfiles"
	"soak/internal/input/shard"
	"soak/results"
	"soak/results/listing"
	"soak/results/observe"
	"soak/results/track"
)

// Stored is the last hunt that has run in a folder.
type Stored struct {
	*Result
	Dir string
}

// Read reads the hunt in a folder.
func Read(dir string) (*Stored, error) {
	s := &Stored{Result: new(Result), Dir: dir}
	text, err := runfiles.Read(filepath.Join(dir, File))
	if err == nil {
		err = json.Unmarshal([]byte(kafkabugs.WithCurrentIDs(string(text))), s.Result)
	}
	if err != nil {
		return nil, &results.Problem{Msg: "reading the hunt in " + dir, Err: err, Hint: "name the folder of a hunt, such as results/hunt-kafka"}
	}
	s.Convert()
	return s, nil
}

// Convert completes a result that was read from JSON, of any release.
func (r *Result) Convert() { r.Failures = convertRows(r.Failures) }

// convertRows completes the rows of a stored result. Older releases have stored a harm instead of
// each rank, a special number for "any version", "rare" for "set aside", and rows under rows.
func convertRows(rows []Failure) []Failure {
	const olderAnyVersion, olderSetAside = -1, "rare"
	converted := []Failure{}
	convert := func(f *Finding) {
		f.Rank = observe.StoredRank(f.Rank, f.Harm)
		if slices.Contains(f.Versions, olderAnyVersion) {
			f.Versions, f.AnyVersion = nil, true
		}
		if f.Comparison == olderSetAside {
			f.Comparison = track.SetAside
		}
	}
	for i := range rows {
		row := &rows[i]
		row.Rank = observe.StoredRank(row.Rank, row.Harm)
		// The JSON has the rank of the row's first finding only if it differs from the row's.
		row.Finding.Rank = cmp.Or(row.OwnRank, row.Rank)
		convert(&row.Finding)
		for k := range row.Also {
			convert(&row.Also[k])
		}
		if row.Section() == SectionSetAside {
			row.Heading = SectionSetAside
		}
		followers := convertRows(row.MayFollow)
		for k := range followers {
			followers[k].Heading = row.Heading
		}
		row.MayFollow = nil
		converted = append(append(converted, *row), followers...)
	}
	return converted
}

// List returns the readable hunts under parent, the newest first. It goes by their own times,
// because a copy loses those of the files.
func List(parent string) (all []*Stored) {
	entries, _ := os.ReadDir(filepath.Clean(parent)) // a missing folder has no hunt
	for _, entry := range entries {
		if s, err := Read(filepath.Join(parent, entry.Name())); err == nil {
			all = append(all, s)
		}
	}
	slices.SortStableFunc(all, func(a, b *Stored) int { return b.Ended().Compare(a.Ended()) })
	return all
}

// Ended is when the hunt last wrote its result.
func (s *Stored) Ended() time.Time {
	return s.Started.Add(time.Duration(s.Seconds * float64(time.Second)))
}

// FirstRun names the first run folder that these rows have, and the failure in it. Both are "" if
// they have none.
func FirstRun(rows []Failure) (folder, id string) {
	for _, row := range rows {
		for _, f := range row.findings() {
			if f.Folder != "" {
				return f.Folder, f.ID
			}
		}
	}
	return "", ""
}

// Run opens one of the hunt's run folders by its name.
func (s *Stored) Run(folder string) (*results.Folder, error) {
	name := filepath.Base(folder)
	f, err := results.Open("", filepath.Join(s.Dir, name))
	if err != nil {
		return nil, &results.Problem{Msg: fmt.Sprintf("the hunt's run %s is not in %s", name, s.Dir), Hint: "it was removed, or not copied with the hunt"}
	}
	return f, nil
}

const notBegun = "this hunt did not begin: "

// MarkNotBegun notes in a hunt's folder that a new hunt could not begin, and why, so that nobody
// takes the former verdict for its result. hunt.json keeps its failures, for soak accept. A shard's
// manifest is removed, or a merge would count the former result.
func MarkNotBegun(dir, why string) error {
	sentence := notBegun + why
	err := os.Remove(filepath.Join(dir, shard.File))
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return errors.Join(err, results.WriteNotBegun(dir, results.ReportFile, sentence), withdrawVerdict(dir, sentence))
}

// withdrawVerdict makes the verdict in hunt.json inconclusive, with this sentence. It leaves all
// other keys as they are, since any release may have written them.
func withdrawVerdict(dir, sentence string) error {
	path := filepath.Join(dir, File)
	text, err := runfiles.Read(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	var keys map[string]json.RawMessage
	_ = json.Unmarshal(text, &keys) // a damaged file has no keys, and so no verdict
	if keys == nil {
		return nil
	}
	keys["verdict"], _ = json.Marshal(listing.Inconclusive) // strings cannot fail
	keys["sentence"], _ = json.Marshal(sentence + "; any failures here are those of the hunt before")
	if text, err = json.MarshalIndent(keys, "", "  "); err != nil {
		return err
	}
	if err := history.WriteFileAtomic(path, text); err != nil { // a full disk has no room for both
		return os.Rename(path, path+".withdrawn")
	}
	return nil
}
