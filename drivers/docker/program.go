package docker

import (
	"context"
	"errors"
	"path"

	"soak/drivers/nodeprogram"
)

// ShippedBroker is the name of the broker that a release archive holds beside soak, for engines of
// an architecture.
func ShippedBroker(arch string) string { return nodeprogram.ShippedBroker(arch) }

// NoProgramError says that there is no program which could run in a container.
type NoProgramError struct {
	Arch string // of the engine
	Why  error
}

func (e *NoProgramError) Error() string { return e.Why.Error() }
func (e *NoProgramError) Unwrap() error { return e.Why }

// findProgram gives its callers the released type of error.
func findProgram(ctx context.Context, arch string, logf func(string, ...any)) (*nodeprogram.Program, error) {
	p, err := nodeprogram.Find(ctx, arch, logf)
	if missing, is := errors.AsType[*nodeprogram.MissingError](err); is {
		return nil, (*NoProgramError)(missing)
	}
	return p, err
}

// filesOf are a program's files in a folder of a container; "": its root.
func filesOf(p *nodeprogram.Program, folder string) []imageFile {
	var files []imageFile
	for _, f := range p.Files {
		files = append(files, imageFile{name: path.Join("/", folder, f.Name)[1:], content: f.Content, source: f.Source})
	}
	return files
}
