package shard

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"soak/history"
	"soak/internal/text/hinted"
)

// Stored is a shard on this machine.
type Stored struct {
	Manifest
	Dir string // that has its manifest
}

// ReadDetails decodes them.
func (s Stored) ReadDetails(into any) error {
	return Damaged(filepath.Join(s.Dir, File), json.Unmarshal(s.Details, into))
}

// Set is shards of one gate or campaign. Some may be missing, and some there twice.
type Set struct {
	Shards []Stored // by number and folder; at least one
	Empty  []string // the folders without any shard
}

// deepest is how far below a named folder a manifest may lie: PARTS/part-2/gates/TIME-ID-NAME.
const deepest = 3

// Find reads the shards in or below some folders. Their order does not matter.
func Find(folders []string) (*Set, error) {
	s := &Set{}
	for _, folder := range folders {
		if info, err := os.Stat(folder); err != nil || !info.IsDir() {
			return nil, &hinted.Problem{Msg: folder + " is no folder", Hint: "name the folders that the shards had as --out; unpack a zip file first"}
		}
		had := len(s.Shards)
		if err := s.search(filepath.Clean(folder), deepest); err != nil {
			return nil, err
		}
		if len(s.Shards) == had {
			s.Empty = append(s.Empty, folder)
		}
	}
	if len(s.Shards) == 0 {
		return nil, &hinted.Problem{Msg: "there is no shard in " + some(s.Empty), Hint: "soak gate and soak campaign make one with --shard 1/4 --out part-1"}
	}
	slices.SortFunc(s.Shards, func(a, b Stored) int {
		return cmp.Or(cmp.Compare(a.Part.Number, b.Part.Number), cmp.Compare(a.Dir, b.Dir))
	})
	s.Shards = slices.CompactFunc(s.Shards, func(a, b Stored) bool { return a.Dir == b.Dir })
	for _, other := range s.Shards[1:] {
		if what := s.Shards[0].differsIn(other.Manifest); what != "" {
			return nil, Differ(s.Shards[0], other, what)
		}
	}
	return s, nil
}

// search follows no links, and enters no run folder.
func (s *Set) search(dir string, depth int) error {
	m, err := read(dir)
	if err == nil {
		s.Shards = append(s.Shards, Stored{m, dir})
		return nil
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if _, err := os.Lstat(filepath.Join(dir, history.RunFile)); err == nil || depth == 0 {
		return nil
	}
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if err == nil && e.IsDir() && e.Name() != "latest" { // a download makes a copy of that link
			err = s.search(filepath.Join(dir, e.Name()), depth-1)
		}
	}
	return err
}

func (m Manifest) differsIn(other Manifest) string {
	switch {
	case m.Kind != other.Kind:
		return fmt.Sprintf("their kind: a %s and a %s", m.Kind, other.Kind)
	case m.Part.Of != other.Part.Of:
		return fmt.Sprintf("the number of shards: %d and %d", m.Part.Of, other.Part.Of)
	case maps.Equal(m.Plan, other.Plan):
		return ""
	}
	var different []string
	for _, plan := range []map[string]string{m.Plan, other.Plan} {
		for what := range plan {
			if m.Plan[what] != other.Plan[what] {
				different = append(different, what)
			}
		}
	}
	slices.Sort(different)
	return some(slices.Compact(different))
}

// Differ refuses two shards that are not of one gate or campaign.
func Differ(a, b Stored, in string) error {
	return &hinted.Problem{
		Msg:  fmt.Sprintf("the shards %s and %s differ in %s", a.Dir, b.Dir, in),
		Hint: "give all shards the same command, files and builds, and remove the folders of earlier ones",
	}
}

// Lacking names the shards that are missing or unfinished; "" if there is none.
func (s *Set) Lacking() string {
	of := s.Shards[0].Part.Of
	finished := map[int]bool{}
	for _, x := range s.Shards {
		finished[x.Part.Number] = finished[x.Part.Number] || x.Finished
	}
	var missing, unfinished, words []string
	for number := 1; number <= of; number++ {
		if done, there := finished[number]; !there {
			missing = append(missing, strconv.Itoa(number))
		} else if !done {
			unfinished = append(unfinished, strconv.Itoa(number))
		}
	}
	say := func(numbers []string, state string) {
		if len(numbers) == 1 {
			words = append(words, fmt.Sprintf("shard %s of %d is %s", numbers[0], of, state))
		} else if len(numbers) > 1 {
			words = append(words, fmt.Sprintf("of %d shards, %s are %s", of, some(numbers), state))
		}
	}
	say(missing, "missing")
	say(unfinished, "unfinished")
	return strings.Join(words, "; ")
}

// some lists the first few.
func some(all []string) string {
	const most = 6
	switch n := len(all); {
	case n > most:
		return fmt.Sprintf("%s and %d more", strings.Join(all[:most], ", "), n-most)
	case n > 1:
		return strings.Join(all[:n-1], ", ") + " and " + all[n-1]
	}
	return strings.Join(all, "")
}

// CheckTarget refuses to merge into the folder of a shard, whose files would be taken for the
// whole's.
func CheckTarget(dir string) error {
	if _, err := os.Lstat(filepath.Join(dir, File)); err == nil {
		return &hinted.Problem{Msg: dir + " is the folder of a shard", Hint: "name another with --out DIR"}
	}
	return nil
}
