package vfs

import (
	"maps"
	"slices"
	"strings"
)

// Peek gives the bytes of a directory's files with a suffix, in the order of their names. It takes
// no time and meets no fault. The caller must neither change nor keep them.
func (s *Sim) Peek(dir, suffix string) (files [][]byte) {
	d, err := s.find(dir)
	if err != nil {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(d.kids)) {
		if f := d.kids[name]; !f.dir && strings.HasSuffix(name, suffix) {
			files = append(files, f.data)
		}
	}
	return files
}
