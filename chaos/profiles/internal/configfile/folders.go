package configfile

import (
	"path"
	"slices"
	"strings"
)

// Unmounted are the folders for data that the node's settings name, as KEY=FOLDER. It leaves out
// those on a lasting volume of its container, and those whose place is not known.
func (n Node) Unmounted() (settings []string) {
	keys := []string{"log.dirs", "metadata.log.dir"}
	if n.Settings[keys[0]] == "" {
		keys[0] = "log.dir"
	}
	for _, key := range keys {
		for dir := range strings.SplitSeq(n.Settings[key], ",") {
			dir = strings.TrimSpace(dir)
			known := path.IsAbs(dir) && !strings.Contains(dir, "$") && n.Unresolved[key] == nil
			if known && !slices.ContainsFunc(n.volumes, func(target string) bool { return mayHold(target, dir) }) {
				settings = append(settings, key+"="+dir)
			}
		}
	}
	return settings
}

// mayHold reports whether a folder may be on the volume that is mounted at target.
func mayHold(target, dir string) bool {
	return strings.Contains(target, "$") || strings.HasPrefix(path.Clean(dir)+"/", strings.TrimSuffix(target, "/")+"/")
}

// targetOf a mount of Compose, which may be SOURCE:TARGET:MODE.
func targetOf(mount string) string {
	if i := strings.LastIndex(mount, ":/"); i >= 0 {
		mount, _, _ = strings.Cut(mount[i+1:], ":")
	}
	return mount
}
