package chaos

import (
	"path/filepath"
	"strings"
)

// classPathEntries returns the jars and folders of jars in a list with colons. Relative ones are
// under home. A folder may end in /*, as Java writes it.
func classPathEntries(home, list string) []string {
	entries := strings.Split(list, ":")
	for i, entry := range entries {
		if entries[i] = strings.TrimSuffix(entry, "/*"); !filepath.IsAbs(entry) {
			entries[i] = filepath.Join(home, entries[i])
		}
	}
	return entries
}

// classPath returns such a list as Java's -cp takes it. Java skips entries that do not exist.
func classPath(home, list string) string {
	entries := classPathEntries(home, list)
	for i, entry := range entries {
		if !strings.HasSuffix(entry, ".jar") {
			entries[i] += "/*"
		}
	}
	return strings.Join(entries, ":")
}
