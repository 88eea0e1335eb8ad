package results

import "path/filepath"

// MakeLatest points latest at this folder, as if its run had just begun on this machine.
func (f *Folder) MakeLatest() error { return pointLatest(filepath.Dir(f.path), f.Name()) }
