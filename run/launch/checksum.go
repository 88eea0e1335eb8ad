package launch

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"os"
	"slices"
	"strings"

	"soak/chaos"
	"soak/chaos/docker"
)

// Checksum tells one build of the server from another: it is the id of the image, or the SHA-256 of
// the program and of the files that it needs. The reference broker is a part of Soak's own program.
// An upgrade has the checksum of its last release. It is "" if the files or the image are missing.
func (s *Setup) Checksum(ctx context.Context) string {
	server, image := s.server, s.Image
	for server != nil && server.Next != nil {
		server, image = server.Next, server.Next.Image
	}
	switch {
	case s.Driver == "docker" && image != "":
		id, _ := docker.ImageID(ctx, image) // the run says what is missing
		return strings.TrimPrefix(id, "sha256:")
	case server == nil:
		own, _ := os.Executable() // without it there is no file to read
		return checksumOf([]string{own})
	}
	needs, _ := server.FillAll(server.Needs, chaos.NodeView{}) // the run says what is wrong
	return checksumOf(slices.Compact(append(programOf(*server), needs...)))
}

// checksumOf one file is what sha256sum prints.
func checksumOf(paths []string) string {
	sum, read := sha256.New(), false
	eachFile(paths, func(path string, size int64) {
		file, err := os.Open(path)
		if err != nil {
			return
		}
		defer file.Close()
		_, err = io.CopyN(sum, file, min(size, mostSummed))
		read = read || err == nil
	})
	if !read {
		return ""
	}
	return hex.EncodeToString(sum.Sum(nil))
}

// mostSummed keeps a file of data beside the program from delaying each run.
const mostSummed = 1 << 30
