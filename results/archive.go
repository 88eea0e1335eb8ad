package results

import (
	"archive/tar"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"

	"github.com/klauspost/compress/zstd"

	"soak/results/again"
)

// An export is a tar archive, compressed by zstd. Its first entry is a manifest that names every
// file with its size and hash; the files follow in the manifest's order, under the run folder's
// name. Only regular files are in it.

// ManifestFile is the name of an export's first entry.
const ManifestFile = "soak-export.json"

// exportFormat is the version of exports.
const exportFormat = 1

// Bounds of what an import believes.
const (
	maxManifest = 16 << 20
	maxFiles    = 100_000
)

// Manifest says what an export holds.
type Manifest struct {
	Format   int            `json:"format"`
	Folder   string         `json:"folder"` // name of the run folder
	Run      string         `json:"run"`    // its id
	Scenario string         `json:"scenario"`
	Driver   string         `json:"driver"`
	Seed     uint64         `json:"seed,string"`
	Bugs     []string       `json:"bugs,omitempty"`
	Version  string         `json:"version"`           // of soak that made the run
	Verdict  string         `json:"verdict,omitempty"` // as stored
	Sentence string         `json:"sentence,omitempty"`
	Files    []ManifestItem `json:"files"`
}

// ManifestItem is one file.
type ManifestItem struct {
	Name   string `json:"name"` // within the folder, with slashes
	Size   int64  `json:"size"`
	SHA256 string `json:"sha256"`
}

// Export writes a run as one file, and gives what it holds. The same folder gives the same bytes.
func Export(f *Folder, w io.Writer) (*Manifest, error) {
	m, err := f.manifest()
	if err != nil {
		return nil, err
	}
	head, err := json.MarshalIndent(m, "", "  ")
	if err != nil {
		return nil, fmt.Errorf("exporting: %w", err)
	}
	z, err := zstd.NewWriter(w, zstd.WithEncoderConcurrency(1))
	if err != nil {
		return nil, fmt.Errorf("exporting: %w", err)
	}
	t := tar.NewWriter(z)
	err = t.WriteHeader(header(ManifestFile, int64(len(head))))
	if err == nil {
		_, err = t.Write(head)
	}
	for _, item := range m.Files {
		if err == nil {
			err = t.WriteHeader(header(path.Join(m.Folder, item.Name), item.Size))
		}
		if err == nil {
			_, err = f.copyTo(t, item.Name)
		}
	}
	if err := errors.Join(err, t.Close(), z.Close()); err != nil {
		return nil, fmt.Errorf("exporting: %w", err)
	}
	return m, nil
}

// header says nothing of the machine that a file came from.
func header(name string, size int64) *tar.Header {
	return &tar.Header{Typeflag: tar.TypeReg, Name: name, Size: size, Mode: 0o644, ModTime: time.Unix(0, 0), Format: tar.FormatPAX}
}

// manifest looks at every file once.
func (f *Folder) manifest() (*Manifest, error) {
	run, err := f.Run()
	if err != nil {
		return nil, err
	}
	m := &Manifest{Format: exportFormat, Folder: f.RealName(), Run: run.ID, Scenario: run.Scenario, Driver: run.Driver, Seed: run.Seed, Bugs: run.Bugs, Version: run.Version}
	if rep, err := f.Report(); err == nil {
		text, _ := rep.Outcome.MarshalText() // of a report that was read
		m.Verdict, m.Sentence = string(text), rep.Sentence
	}
	err = f.eachFile(func(name string, _ fs.DirEntry) error {
		if strings.HasPrefix(name, again.Tries+"/") { // runs of their own
			return nil
		}
		h := sha256.New()
		size, err := f.copyTo(h, name)
		m.Files = append(m.Files, ManifestItem{Name: name, Size: size, SHA256: hex.EncodeToString(h.Sum(nil))})
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("reading the run to export: %w", err)
	}
	return m, nil
}

// eachFile calls do for each regular file, by its name within the folder, with slashes.
func (f *Folder) eachFile(do func(name string, d fs.DirEntry) error) error {
	return fs.WalkDir(os.DirFS(f.path), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		return do(name, d)
	})
}

func (f *Folder) copyTo(w io.Writer, name string) (int64, error) {
	file, err := os.Open(filepath.Join(f.path, filepath.FromSlash(name)))
	if err != nil {
		return 0, err
	}
	defer file.Close()
	return io.Copy(w, file)
}
