package docker

import (
	"path"

	"soak/drivers/nodeprogram"
)

// filesOf are a program's files in a folder of a container; "": its root.
func filesOf(p *nodeprogram.Program, folder string) []imageFile {
	var files []imageFile
	for _, f := range p.Files {
		files = append(files, imageFile{name: path.Join("/", folder, f.Name)[1:], content: f.Content, source: f.Source})
	}
	return files
}
