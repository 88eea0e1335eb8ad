// Package nodeprogram finds a build of Soak that runs in any Linux container: as the reference
// broker, as a sidecar, or beside somebody's server.
package nodeprogram

import (
	"context"
	"debug/buildinfo"
	"debug/elf"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"soak/internal/version"
)

// nodePackage holds the broker and the sidecar. Soak itself holds both as well.
const nodePackage = "soak/cmd/broker"

const soakPackage = "soak/cmd/soak"

// machines maps GOARCH to what an ELF header says.
var machines = map[string]elf.Machine{"amd64": elf.EM_X86_64, "arm64": elf.EM_AARCH64}

// Program is what a node image is made of.
type Program struct {
	Files  []File   // with Path among them
	Config []string // what the image needs to run it, in the words of a Dockerfile
}

// Path is where a node image has the program.
const Path = "/soak"

// File is one file of a Program.
type File struct {
	Name    string // without the leading slash
	Content []byte
	Source  string // if set, the file of this machine that has the content; Soak is 60 MB
}

// Read returns the file's content.
func (f File) Read() ([]byte, error) {
	if f.Source != "" {
		return os.ReadFile(f.Source)
	}
	return f.Content, nil
}

// Start is the command that runs the program in somebody's image, once its files are in a folder.
func (p *Program) Start(folder string) []string {
	for _, f := range p.Files {
		if isLoader := "/"+f.Name != Path && !strings.HasPrefix(f.Name, libraryFolder+"/"); isLoader {
			// The image has another C library, or none. Its programs must not see ours.
			return []string{path.Join(folder, f.Name), "--library-path", path.Join(folder, libraryFolder), folder + Path}
		}
	}
	return []string{folder + Path}
}

// ShippedBroker names the broker that a release archive holds beside soak.
func ShippedBroker(arch string) string { return "soak-broker-linux-" + arch }

// Find gives the program for an architecture. Best is this very program, which needs neither Go nor
// the source. On macOS or in somebody's test it cannot run in a container. Then the broker of a
// release archive serves, or one that the go command compiles.
func Find(ctx context.Context, arch string, logf func(string, ...any)) (*Program, error) {
	if _, known := machines[arch]; !known {
		return nil, fmt.Errorf("the architecture is %q, want amd64 or arm64", arch)
	}
	self, err := os.Executable()
	if err != nil {
		return nil, fmt.Errorf("finding this program: %w", err)
	}
	info, _ := debug.ReadBuildInfo()
	why := serves(self, info, arch)
	if why == nil {
		p, err := withLibraries(ctx, self)
		if err == nil {
			return p, nil
		}
		why = err
	}
	shipped, err := besides(self, arch)
	if shipped != nil || err != nil {
		return shipped, err
	}
	logf("compiling %s for linux/%s, since %v", nodePackage, arch, why)
	b, err := compile(ctx, arch)
	if err != nil {
		return nil, &MissingError{Arch: arch, Why: fmt.Errorf("%w; compiling %s failed: %w", why, nodePackage, err)}
	}
	return static(b), nil
}

// MissingError says that there is no program which could run in a container.
type MissingError struct {
	Arch string // of the engine
	Why  error
}

func (e *MissingError) Error() string { return e.Why.Error() }
func (e *MissingError) Unwrap() error { return e.Why }

// static is the image's program if it is one file.
func static(binary []byte) *Program {
	return &Program{Files: []File{{Name: strings.TrimPrefix(Path, "/"), Content: binary}}}
}

// serves says why a program cannot run in a node image. It must be soak or the broker, built for
// Linux and this architecture.
func serves(path string, info *debug.BuildInfo, arch string) error {
	if info == nil || info.Path != soakPackage && info.Path != nodePackage {
		return fmt.Errorf("%s is not soak", filepath.Base(path))
	}
	_, err := interpreter(path, arch)
	return err
}

// interpreter is the loader that a linux program of an architecture asks for; "" if it is static.
func interpreter(path, arch string) (string, error) {
	f, err := elf.Open(path)
	var format *elf.FormatError
	if errors.As(err, &format) || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return "", fmt.Errorf("%s is no linux program", filepath.Base(path))
	}
	if err != nil {
		return "", fmt.Errorf("reading %s: %w", path, err)
	}
	defer f.Close()
	if f.Machine != machines[arch] {
		return "", fmt.Errorf("%s is built for %v, not for %s", filepath.Base(path), f.Machine, arch)
	}
	for _, p := range f.Progs {
		if p.Type == elf.PT_INTERP {
			name, err := io.ReadAll(io.LimitReader(p.Open(), 4096))
			if err != nil {
				return "", fmt.Errorf("reading %s: %w", path, err)
			}
			return strings.TrimRight(string(name), "\x00"), nil
		}
	}
	return "", nil
}

// besides gives the broker that lies beside a program, nil if there is none. It refuses one of
// another build, whose flags and reports may differ.
func besides(self, arch string) (*Program, error) {
	if real, err := filepath.EvalSymlinks(self); err == nil {
		self = real
	}
	path := filepath.Join(filepath.Dir(self), ShippedBroker(arch))
	b, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("reading the broker for containers: %w", err)
	}
	loader, err := interpreter(path, arch)
	switch {
	case err != nil:
		return nil, err
	case loader != "":
		return nil, fmt.Errorf("%s is linked dynamically; take the one of the release archive", path)
	}
	if theirs, ours := revision(path), version.Get().Commit; theirs != "" && ours != version.Unknown && theirs != ours {
		return nil, fmt.Errorf("%s is of another build (%.12s) than soak (%.12s); take both from one archive", path, theirs, ours)
	}
	return static(b), nil
}

// revision is the commit that a program was built from, "" where it does not say.
func revision(path string) string {
	info, err := buildinfo.ReadFile(path)
	if err != nil {
		return ""
	}
	for _, s := range info.Settings {
		if s.Key == "vcs.revision" {
			return s.Value
		}
	}
	return ""
}

// Lacking says why Find is sure to fail for every architecture; nil if it may work. It is quick, as
// it compiles nothing. It judges only the command soak: a test must not change its driver unasked.
func Lacking() error {
	self, err := os.Executable()
	info, _ := debug.ReadBuildInfo()
	if err != nil || info == nil || info.Path != soakPackage {
		return nil
	}
	return lacking(self, info)
}

func lacking(self string, info *debug.BuildInfo) error {
	for arch := range machines {
		shipped, err := besides(self, arch)
		if shipped != nil || err != nil || serves(self, info, arch) == nil {
			return nil
		}
	}
	if _, found := sourceFolder(context.Background(), builtIn()); found {
		return nil
	}
	return fmt.Errorf("containers need %s of the release archive beside this program, or Go and Soak's source", ShippedBroker(runtime.GOARCH))
}

// builtIn is the folder that had this package when it was compiled; "" after -trimpath.
func builtIn() string {
	_, file, _, _ := runtime.Caller(0)
	if !filepath.IsAbs(file) {
		return ""
	}
	return filepath.Dir(file)
}

// sourceFolder is where the go command finds the broker. That is the current folder, "", in this
// module or in one that depends on it. After go install, it may be the clone of that time.
func sourceFolder(ctx context.Context, clone string) (folder string, found bool) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for _, folder := range slices.Compact([]string{"", clone}) {
		list := exec.CommandContext(ctx, "go", "list", "-find", nodePackage)
		list.Dir = folder
		if list.Run() == nil || ctx.Err() != nil { // a slow go command gets the benefit of the doubt
			return folder, true
		}
	}
	return "", false
}

// compile builds the broker for Linux.
func compile(ctx context.Context, arch string) ([]byte, error) {
	dir, err := os.MkdirTemp("", "soak-node-")
	if err != nil {
		return nil, fmt.Errorf("making a folder to compile in: %w", err)
	}
	defer os.RemoveAll(dir)
	out := filepath.Join(dir, "soak")
	// Without version control data, a commit that changes no source gives the same image.
	// -trimpath would help too, but compiles everything a second time.
	cmd := exec.CommandContext(ctx, "go", "build", "-buildvcs=false", "-ldflags=-s -w", "-o", out, nodePackage)
	cmd.Dir, _ = sourceFolder(ctx, builtIn()) // without one, the go command says what is missing
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS=linux", "GOARCH="+arch)
	said, err := cmd.CombinedOutput()
	if err != nil {
		return nil, fmt.Errorf("%w: %s", err, strings.TrimSpace(string(said)))
	}
	return os.ReadFile(out)
}
