package launch

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"soak/drivers/docker"
	"soak/internal/input/localfile"
	"soak/internal/input/runspec"
	"soak/servers"
)

// Checksum tells one build of the server from another: it is the id of the image, or the SHA-256 of
// the programs and of the files that they need. The reference broker is a part of Soak's own
// program. An upgrade has the checksum of its last release. It is "" if the files or the image are
// missing.
func (s *Setup) Checksum(ctx context.Context) string {
	server, image := s.server, s.Image
	for server != nil && server.Next != nil {
		server, image = server.Next, server.Next.Image
	}
	build, _ := s.buildOf(ctx, server, image) // the run says what is missing
	return build
}

// buildOf identifies one release by its content. server is nil for the reference broker.
func (s *Setup) buildOf(ctx context.Context, server *servers.Profile, image string) (string, error) {
	switch {
	case s.Driver == "docker" && image != "":
		id, err := docker.ImageID(ctx, image)
		return strings.TrimPrefix(id, "sha256:"), err
	case server == nil, s.Driver == "docker": // the image that Soak makes has its own program
		return runspec.OwnChecksum(), nil
	}
	needs, err := server.FillAll(server.Needs, servers.NodeView{})
	return checksumOf(slices.Concat(programsOf(*server), needs)), err
}

// programsOf is the file that starts a node, and then the code that its command names: a script
// behind its interpreter, a jar, or a program behind a wrapper. Other files may be logs, which
// change.
func programsOf(p servers.Profile) (files []string) {
	wrapped := false
	for i, template := range p.Command {
		word, err := p.Fill(template, servers.NodeView{})
		switch {
		case err != nil: // it needs a node's values, but may name a program beside them
			word = template
		case i == 0:
			if program, err := exec.LookPath(word); err == nil {
				files, wrapped = append(files, program), slices.Contains(wrappers, filepath.Base(program))
			}
			continue
		case isCode(word) || i == 1 && localfile.IsRegular(word):
			files = append(files, word)
			continue
		}
		files = append(files, codeIn(word, wrapped)...)
	}
	return files
}

// codeIn finds the files in a shell command or a class path. A wrapper looks for programs in PATH.
func codeIn(text string, wrapped bool) (files []string) {
	for _, path := range strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(" \t\n\"':;=", r) }) {
		if strings.HasSuffix(path, "/*") {
			jars, _ := filepath.Glob(path + ".jar") // a bad pattern names none
			files = append(files, jars...)
		} else if isCode(path) {
			files = append(files, path)
		} else if program, err := exec.LookPath(path); wrapped && err == nil {
			files = append(files, program)
		}
	}
	return files
}

var (
	wrappers       = []string{"sh", "bash", "env", "nice", "nohup", "prlimit", "stdbuf", "taskset", "timeout", "tini"}
	codeExtensions = []string{".jar", ".sh", ".py", ".js", ".mjs", ".ts", ".rb", ".pl", ".dll"}
)

func isCode(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular() && (info.Mode()&0o111 != 0 || slices.Contains(codeExtensions, filepath.Ext(path)))
}

// checksumOf one file is what sha256sum prints.
func checksumOf(paths []string) string {
	sum, read := sha256.New(), false
	for _, path := range filesIn(paths) {
		file, err := os.Open(path)
		if err != nil {
			continue
		}
		_, err = io.Copy(sum, io.LimitReader(file, mostSummed))
		read = read || err == nil
		file.Close()
	}
	if !read {
		return ""
	}
	return hex.EncodeToString(sum.Sum(nil))
}

// mostSummed keeps a file of data beside the program from delaying each run.
const mostSummed = 1 << 30

// filesIn names each file once, where it comes last. It goes one folder deep: jars lie side by
// side, and a server's own folder may hold data that changes.
func filesIn(paths []string) (files []string) {
	add := func(path string) {
		if localfile.IsRegular(path) {
			files = append(slices.DeleteFunc(files, func(earlier string) bool { return earlier == path }), path)
		}
	}
	for _, path := range paths {
		add(filepath.Clean(path))
		entries, _ := os.ReadDir(path) // a file has none
		for _, e := range entries {
			add(filepath.Join(path, e.Name()))
		}
	}
	return files
}
