package nodeprogram

import (
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"
)

// libraryFolder is where a node image has the host's C libraries. The environment tells the loader,
// as the image has no configuration for it.
const libraryFolder = "lib/soak"

// withLibraries makes a program of this machine fit for an empty image. A plain `go install` links
// with the C library, so its files come along.
func withLibraries(ctx context.Context, path string) (*Program, error) {
	p := &Program{Files: []File{{Name: strings.TrimPrefix(Path, "/"), Source: path}}}
	loader, err := interpreter(path, runtime.GOARCH)
	if err != nil || loader == "" {
		return p, err
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	list, err := exec.CommandContext(ctx, loader, "--list", path).Output()
	if err != nil {
		return nil, fmt.Errorf("%s does not list the libraries of this program: %w", loader, err)
	}
	needed := map[string]string{strings.TrimPrefix(loader, "/"): loader}
	for name, file := range libraries(string(list)) {
		if file != loader {
			needed[libraryFolder+"/"+name] = file
		}
	}
	for _, name := range slices.Sorted(maps.Keys(needed)) {
		content, err := os.ReadFile(needed[name])
		if err != nil {
			return nil, fmt.Errorf("reading a library of this program: %w", err)
		}
		p.Files = append(p.Files, File{Name: name, Content: content})
	}
	// Go's own resolver: the C library's would load further libraries when it is first asked.
	// Podman's import takes only one variable from each ENV.
	p.Config = []string{"ENV LD_LIBRARY_PATH=/" + libraryFolder, "ENV GODEBUG=netdns=go"}
	return p, nil
}

// libraries reads a loader's lines, such as "libc.so.6 => /lib/libc.so.6 (0x7f…)", as files by
// name. It leaves out the kernel's own library, and the loader itself.
func libraries(list string) map[string]string {
	files := map[string]string{}
	for line := range strings.Lines(list) {
		name, rest, ok := strings.Cut(strings.TrimSpace(line), " => ")
		file, _, _ := strings.Cut(rest, " (0x")
		if ok && filepath.IsAbs(file) && name == filepath.Base(name) {
			files[name] = file
		}
	}
	return files
}
