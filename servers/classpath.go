package servers

import (
	"archive/zip"
	"os"
	"path/filepath"
	"slices"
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

// hasClass reports whether such a list has a class on this machine, in a jar whose name begins with
// the prefix. That tells releases apart, however their vendors number them.
func hasClass(home, list, prefix, class string) bool {
	for _, entry := range classPathEntries(home, list) {
		jars := []string{entry}
		files, _ := os.ReadDir(entry) // Java skips what it cannot read, too
		for _, f := range files {
			jars = append(jars, filepath.Join(entry, f.Name()))
		}
		for _, jar := range jars {
			if strings.HasPrefix(filepath.Base(jar), prefix) && jarHas(jar, class) {
				return true
			}
		}
	}
	return false
}

// HasClass reports whether the jars of a profile of Kafka are on this machine, and have a class.
func (p *Profile) HasClass(class string) bool {
	return hasClass(p.Set["home"], p.Set["classpath"], "", class)
}

// ClassPath lists the jars and folders of jars that the variables home and classpath name.
func (p Profile) ClassPath() []string { return classPathEntries(p.Set["home"], p.Set["classpath"]) }

func jarHas(jar, class string) bool {
	r, err := zip.OpenReader(jar)
	if err != nil {
		return false
	}
	defer r.Close()
	name := strings.ReplaceAll(class, ".", "/") + ".class"
	return slices.ContainsFunc(r.File, func(f *zip.File) bool { return f.Name == name })
}
