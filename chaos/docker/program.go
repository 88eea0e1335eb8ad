package docker

import (
	"path"

	"soak/internal/nodeprogram"
)

// ShippedBroker is the name of the broker that a release archive holds beside soak, for engines of
// an architecture.
func ShippedBroker(arch string) string { return nodeprogram.ShippedBroker(arch) }

// NoProgramError says that there is no program which could run in a container.
type NoProgramError = nodeprogram.MissingError

// filesOf are a program's files in a folder of a container; "": its root.
func filesOf(p *nodeprogram.Program, folder string) []imageFile {
	var files []imageFile
	for _, f := range p.Files {
		files = append(files, imageFile{name: path.Join("/", folder, f.Name)[1:], content: f.Content})
	}
	return files
}
