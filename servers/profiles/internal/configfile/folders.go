package configfile

import (
	"path"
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
	// The script of an image sets log.dirs, and then Kafka ignores log.dir.
	byImage := n.defaultFolder.text != "" && n.defaultFolder.file != KafkaDefault
	if n.Outline(keys[0]) == "" && !byImage {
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

// isBelow reports whether a path is a folder itself, or lies in it.
func isBelow(name, folder string) bool {
	return strings.HasPrefix(path.Clean(name)+"/", strings.TrimSuffix(folder, "/")+"/")
}
