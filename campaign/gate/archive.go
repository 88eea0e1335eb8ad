package gate

import (
	"archive/zip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path"
	"path/filepath"
	"strings"

	"soak/internal/input/runfiles"
	"soak/results"
)

// An exported gate is a zip file. Unzipped, its page leads to the reports of its runs. Beside them
// lies the whole of each run, as results.Export writes it.

const runSuffix = ".tar.zst"

// Export writes the gate with its runs.
func (s *Stored) Export(w io.Writer) error {
	z := zip.NewWriter(w)
	own, err := os.ReadDir(s.Dir)
	for _, file := range own {
		if err == nil && file.Type().IsRegular() {
			err = zipFile(z, path.Join(foldersDir, s.name(), file.Name()), filepath.Join(s.Dir, file.Name()))
		}
	}
	for _, folder := range s.Folders() {
		if err == nil {
			err = s.exportRun(z, folder)
		}
	}
	return errors.Join(err, z.Close())
}

func (s *Stored) name() string {
	dir, _ := filepath.Abs(s.Dir) // it fails without a current folder, and the gate was read
	return filepath.Base(dir)
}

func (s *Stored) exportRun(z *zip.Writer, folder string) error {
	f, err := s.Run(folder)
	if err != nil {
		return err
	}
	if err := zipFile(z, path.Join(f.Name(), results.ReportFile), filepath.Join(f.Path(), results.ReportFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	w, err := z.CreateHeader(&zip.FileHeader{Name: f.Name() + runSuffix, Method: zip.Store})
	if err == nil {
		_, err = results.Export(f, w)
	}
	return err
}

func zipFile(z *zip.Writer, name, from string) error {
	file, err := os.Open(from)
	if err != nil {
		return err
	}
	defer file.Close()
	w, err := z.Create(name)
	if err == nil {
		_, err = io.Copy(w, file)
	}
	return err
}

// Import unpacks an exported gate under parent. Runs that are there already stay as they are. At
// most limit bytes are written for each run, and for the gate's own files. The error is ErrNoGate
// for any other zip file.
func Import(parent string, z *zip.Reader, limit int64) (*Stored, error) {
	found, _ := fs.Glob(z, foldersDir+"/*/"+ResultFile) // the pattern is well-formed
	runs, _ := fs.Glob(z, "*"+runSuffix)                // so is this one
	if len(found) != 1 || len(runs) == 0 {
		return nil, ErrNoGate
	}
	own := path.Dir(found[0])
	dir := filepath.Join(parent, filepath.FromSlash(own))
	if _, err := os.Lstat(dir); err == nil || path.Base(own) == results.Latest {
		return nil, &results.Problem{Msg: "the gate is there already: " + dir, Hint: "remove that one first, or import into another place with --out DIR"}
	}
	if err := checkMembers(z, own); err != nil {
		return nil, err
	}
	for _, name := range runs {
		if _, err := os.Stat(filepath.Join(parent, strings.TrimSuffix(name, runSuffix))); err == nil {
			continue
		}
		if err := withFile(z, name, func(r io.Reader) error { _, _, err := results.Import(parent, r, limit); return err }); err != nil {
			return nil, err
		}
	}
	if err := importOwn(z, own, dir, limit); err != nil {
		return nil, errors.Join(&results.Problem{Msg: "unpacking the gate", Err: err, Hint: "get the file again from where it came from"}, os.RemoveAll(dir))
	}
	return Open(parent, dir)
}

// checkMembers comes before anything is unpacked. Package zip fails on a member that is larger
// than its header says.
func checkMembers(z *zip.Reader, own string) error {
	if strings.EqualFold(path.Base(own), runfiles.Mark) { // it would mark all of the user's gates
		return &results.Problem{Msg: own + " is no name of a gate's folder", Hint: "get the file again from where it came from"}
	}
	for _, member := range z.File {
		name := path.Clean(strings.ReplaceAll(member.Name, `\`, "/")) // as package zip reads it
		if err := runfiles.Check(name, int64(min(member.UncompressedSize64, math.MaxInt64))); err != nil {
			return err
		}
	}
	return nil
}

func importOwn(z *zip.Reader, own, dir string, limit int64) error {
	files, err := fs.ReadDir(z, own)
	if err == nil {
		err = runfiles.MarkImported(dir) // its files may also make it a run's folder
	}
	for _, file := range files {
		if err != nil || !file.Type().IsRegular() {
			continue
		}
		err = withFile(z, path.Join(own, file.Name()), func(r io.Reader) error {
			out, err := os.Create(filepath.Join(dir, file.Name()))
			if err != nil {
				return err
			}
			n, err := io.Copy(out, io.LimitReader(r, limit))
			if limit -= n; limit <= 0 {
				err = fmt.Errorf("%s is larger than --max-bytes allows", file.Name())
			}
			return errors.Join(err, out.Close())
		})
	}
	return err
}

func withFile(z *zip.Reader, name string, do func(io.Reader) error) error {
	file, err := z.Open(name)
	if err != nil {
		return err
	}
	return errors.Join(do(file), file.Close())
}
