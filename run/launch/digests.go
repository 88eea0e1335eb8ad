package launch

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"

	"soak/chaos"
	"soak/chaos/docker"
	"soak/chaos/profiles"
)

// Digests tell whether two setups test the same.
type Digests struct {
	Profile  string // its file
	Release  string // the image; or names and sizes of the program and of the files that it needs
	Settings string // the user's, as the nodes get them
}

// Digests describes a placed setup with a profile.
func (s *Setup) Digests(ctx context.Context) (d Digests, err error) {
	text, builtIn := profiles.Source(s.Profile)
	if !builtIn {
		file, err := os.ReadFile(s.Profile)
		if err != nil {
			return d, fmt.Errorf("reading the profile: %w", err)
		}
		text = string(file)
	}
	d.Profile = digest(text)
	if s.settings != nil {
		d.Settings = digest(fmt.Sprint(s.settings.Taken))
	}
	release := sha256.New()
	for p, image := s.server, s.Image; p != nil && err == nil; p = p.Next {
		if p != s.server {
			image = p.Image
		}
		if s.Driver == "docker" {
			var id string
			id, err = docker.ImageID(ctx, image)
			fmt.Fprintln(release, id)
		} else {
			err = listRelease(release, *p)
		}
	}
	d.Release = hex.EncodeToString(release.Sum(nil)[:digestBytes])
	return d, err
}

const digestBytes = 12

func digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:digestBytes])
}

// listRelease writes a line for each file.
func listRelease(w io.Writer, p chaos.Profile) error {
	paths, err := p.FillAll(p.Needs, chaos.NodeView{})
	if err != nil {
		return err
	}
	if len(paths) == 0 {
		paths = programOf(p)
	}
	eachFile(paths, func(file string, size int64) { fmt.Fprintln(w, filepath.Base(file), size) })
	return nil
}

// programOf is the file that starts a node. If there is none, the run says what is missing.
func programOf(p chaos.Profile) []string {
	if name, err := p.Fill(p.Command[0], chaos.NodeView{}); err == nil {
		if program, err := exec.LookPath(name); err == nil {
			return []string{program}
		}
	}
	return nil
}

// eachFile goes one folder deep: jars lie side by side, and a server's own folder may hold data
// that changes.
func eachFile(paths []string, do func(file string, size int64)) {
	for _, path := range paths {
		files := []string{path}
		entries, _ := os.ReadDir(path) // a file has none
		for _, e := range entries {
			files = append(files, filepath.Join(path, e.Name()))
		}
		for _, file := range files {
			if info, err := os.Stat(file); err == nil && info.Mode()&fs.ModeType == 0 {
				do(file, info.Size())
			}
		}
	}
}
