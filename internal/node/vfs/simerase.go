package vfs

import "slices"

// Erase removes all in a directory but the names to keep, at once and for good, as a disk that is
// replaced. It returns how many files and bytes went. No file may be open: call it after Crash.
func (s *Sim) Erase(dir string, keep []string) (files int, bytes int64) {
	d, err := s.find(dir)
	if err != nil {
		return 0, 0
	}
	for name, kid := range d.kids { // in any order: only sums come of it
		if slices.Contains(keep, name) {
			continue
		}
		kid.walk(name, func(_ string, n *simNode) {
			if !n.dir {
				files, bytes = files+1, bytes+int64(len(n.data))
			}
		})
		delete(d.kids, name)
		d.names = slices.DeleteFunc(d.names, func(e simName) bool { return e.name == name }) // or a power loss could bring it back
	}
	return files, bytes
}
