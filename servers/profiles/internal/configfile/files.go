package configfile

import (
	"fmt"
	"slices"

	"soak/internal/input/userfile"
	"soak/workloads/connect/properties"
)

// Files are the files of one --config. They are read once, however often they are judged, as a pipe
// gives its text only once.
type Files struct {
	// List names files or folders, with commas between them.
	List string
	// Paths are the files that it leads to, and Texts their contents. The first Read fills both.
	Paths []string
	Texts map[string][]byte
	// Edits are made to the nodes after they are read.
	Edits []Edit
	// MayBeBroken accepts files with which Kafka does not start, such as those before a repair.
	MayBeBroken bool

	notes []string
}

// Edit sets or removes a setting of the node with this index.
type Edit struct {
	Node       int
	Key, Value string
	Removes    bool
}

// load reads the files, unless that has been done.
func (r Reader) load(f *Files) error {
	if f.Texts != nil {
		return nil
	}
	paths, notes, err := r.expand(f.List)
	if err != nil {
		return err
	}
	texts := map[string][]byte{}
	f.Paths = nil
	for _, path := range paths {
		if slices.ContainsFunc(f.Paths, func(other string) bool { return absolute(other) == absolute(path) }) {
			continue
		}
		if texts[path], err = readSettings(path); err != nil {
			return problem("", "--config FILE takes properties, KAFKA_* variables, a Compose file, or the output of kafka-configs", "reading the settings: %v", err)
		}
		f.Paths = append(f.Paths, path)
	}
	f.Texts, f.notes = texts, notes
	return nil
}

// readSettings reads a file, and refuses one that is no text. Its settings would be overlooked.
func readSettings(path string) ([]byte, error) {
	raw, err := properties.ReadFile(path)
	if _, noText := userfile.Latin1Text(raw); noText != nil {
		return nil, fmt.Errorf("%s: %w", path, noText)
	}
	return raw, err
}

func (n *Node) edit(e Edit) {
	if e.Removes {
		delete(n.Settings, e.Key)
		delete(n.Unresolved, e.Key)
		return
	}
	n.set(e.Key, value{text: e.Value, file: n.Name})
}
