package configfile

import (
	"path"
	"slices"
	"strings"
)

// Folder is one in which a node keeps data.
type Folder struct {
	Key, Path string
	Origin    string // as Node.Origin
}

// Folders lists the node's folders for data, also a default one. If the files do not show where all
// of them are, known is false.
func (n Node) Folders() (folders []Folder, known bool) {
	const metadata = "metadata.log.dir"
	keys := []string{"log.dirs", metadata}
	if n.Outline(keys[0]) == "" {
		keys[0] = "log.dir"
	}
	known = true
	// A dedicated controller has no data but the metadata log.
	needsDefault := n.Outline(keys[0]) == "" && (n.Broker() || n.Outline(metadata) == "")
	if needsDefault && n.defaultFolder.text == "" {
		known = false
	} else if needsDefault {
		folders = append(folders, Folder{Key: "log.dirs", Path: n.defaultFolder.text, Origin: n.defaultFolder.file})
	}
	for _, key := range keys {
		for dir := range strings.SplitSeq(n.Outline(key), ",") {
			switch dir = strings.TrimSpace(dir); {
			case isReference(dir):
				known = false
			case dir != "":
				folders = append(folders, Folder{Key: key, Path: dir, Origin: n.Origin[key]})
			}
		}
	}
	return folders, known
}

// isReference reports whether a variable or a template has yet to fill in a part of a text.
func isReference(text string) bool { return strings.ContainsAny(text, "${") }

// Unmounted are the Folders that are known to be on no lasting volume of the node's container.
func (n Node) Unmounted() []Folder {
	folders, _ := n.Folders()
	return slices.DeleteFunc(folders, func(f Folder) bool { return !path.IsAbs(f.Path) || f.isOn(n.volumes) })
}

// persists reports whether all of the node's data is known to be on lasting volumes.
func (n Node) persists() bool {
	folders, known := n.Folders()
	return known && !slices.ContainsFunc(folders, func(f Folder) bool { return !f.isOn(n.volumes) })
}

// isOn reports whether the folder may be on one of the volumes that are mounted at these targets.
func (f Folder) isOn(targets []string) bool {
	return slices.ContainsFunc(targets, func(target string) bool {
		return strings.Contains(target, "$") || isBelow(f.Path, target)
	})
}

// isBelow reports whether a path is a folder itself, or lies in it.
func isBelow(name, folder string) bool {
	return strings.HasPrefix(path.Clean(name)+"/", strings.TrimSuffix(folder, "/")+"/")
}
