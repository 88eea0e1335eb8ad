package configfile

import (
	"os"
	"path/filepath"
	"strings"

	"soak/internal/text/english"
	"soak/workloads/connect/properties"
)

// filesIn chooses the files of a folder: the one that Compose would start with, or else the
// Kubernetes resources, or else the files of settings. It also says what it has left out.
func (r Reader) filesIn(folder string) (paths []string, note string, err error) {
	p, err := newProject(filepath.Join(folder, "compose.yaml"), r.Lookup, nil)
	if err != nil {
		return nil, "", err
	}
	if paths = p.unasked(); paths != nil {
		if filepath.Dir(paths[0]) == filepath.Clean(folder) {
			paths = paths[:1] // its project finds the others
		}
		return paths, "", nil
	}
	entries, err := os.ReadDir(folder)
	if err != nil {
		return nil, "", problem("", "", "reading the settings: %v", err)
	}
	if len(entries) > mostNodes {
		return nil, "", problem(folder, "give the brokers' files", "it has more than %d files", mostNodes)
	}
	var manifests, plain, left []string
	for _, e := range entries {
		f := inputFile{path: filepath.Join(folder, e.Name())}
		if strings.HasPrefix(e.Name(), ".") {
			continue
		}
		if info, err := os.Stat(f.path); err == nil && info.Mode().IsRegular() {
			f.raw, _ = properties.ReadFile(f.path) // what cannot be read is named as left out
		}
		text := decode(f.raw)
		switch {
		case hasYAMLName(f.path) && resourceKind.MatchString(text):
			manifests = append(manifests, f.path)
		case plainFile.MatchString(e.Name()) && (isSettingsFile(e.Name(), text) || safetySettingIn(text) != ""),
			filepath.Ext(f.path) == ".env" && hasVariable.MatchString(text):
			plain = append(plain, f.path)
		default:
			left = append(left, e.Name())
		}
	}
	if paths = plain; manifests != nil {
		paths = manifests
		for _, path := range plain {
			left = append(left, filepath.Base(path))
		}
	}
	if paths == nil && isFile(filepath.Join(folder, "Chart.yaml")) {
		return nil, "", problem(folder, helmHint, "this is a Helm chart, which --config does not read")
	}
	if paths == nil {
		return nil, "", problem(folder, "give the brokers' files, each with --config", "this folder has no Compose file, Kubernetes resource or server.properties")
	}
	if left != nil {
		note = "of the folder " + folder + ", these are not read: " + english.Some(left, 5)
	}
	return paths, note, nil
}
