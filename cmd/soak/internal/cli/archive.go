package cli

import (
	"archive/zip"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/campaign/gate"
	"soak/cmd/soak/internal/show"
	"soak/internal/text/shell"
	"soak/results"
	"soak/results/measure"
)

// exportSuffix is what an exported run's file is called behind its folder's name.
const exportSuffix = ".tar.zst"

func exportCommand(e *env) *cobra.Command {
	to := ""
	const about = "Write a run as one file, to attach to an issue or to copy to another machine. soak import reads it.\n" +
		"A gate becomes a zip file with its runs; unzipped, its page leads to their reports."
	c := e.command("export RUN|GATE [FLAGS]", "write a run or a gate as one file", about, 1, 1, func(fs *pflag.FlagSet) (int, error) {
		if g, err := gate.Open(e.out, fs.Arg(0)); !errors.Is(err, gate.ErrNoGate) {
			if err != nil {
				return 0, err
			}
			return exitHolds, e.exportGate(g, cmp.Or(to, filepath.Base(g.Dir)+".zip"))
		}
		folders, err := e.open(fs.Args())
		if err != nil {
			return 0, err
		}
		f := folders[0]
		if _, err := ended(f); err != nil {
			return 0, err
		}
		name := cmp.Or(to, f.RealName()+exportSuffix)
		m, size, err := writeExport(f, name)
		if err != nil {
			return 0, err
		}
		return exitHolds, e.print("%s: %s, %s in %s\n", name, e.style().Text(described(m)), measure.Bytes.Format(float64(size)), show.Plural(int64(len(m.Files)), "file"))
	})
	e.ofRuns(c)
	c.Flags().StringVar(&to, "to", "", "the file to write (default: the run folder's name with "+exportSuffix+", in the current folder)")
	return c
}

func (e *env) exportGate(g *gate.Stored, name string) error {
	file, err := newFile(name, "--to")
	if err != nil {
		return err
	}
	if err := errors.Join(g.Export(file), file.Close()); err != nil {
		return errors.Join(err, os.Remove(name))
	}
	return e.print("%s: %s\n", name, e.style().Text(describedGate(g)))
}

func describedGate(g *gate.Stored) string {
	return fmt.Sprintf("gate %s, %s, with %s", g.Name, g.Outcome, show.Plural(int64(len(g.Folders())), "run"))
}

// importGate gives gate.ErrNoGate for any other file.
func (e *env) importGate(name string, limit int64) (*gate.Stored, error) {
	z, err := zip.OpenReader(name)
	if err != nil {
		return nil, gate.ErrNoGate
	}
	defer z.Close()
	if len(z.File) == 1 && strings.HasSuffix(z.File[0].Name, ".zip") { // as GitHub hands an artifact out
		return nil, usage(name+" holds another zip file, "+quoted(z.File[0].Name), "unzip it, and import that one")
	}
	return gate.Import(e.out, &z.Reader, limit)
}

// importRun leaves latest where it is. The manifest may come with an error.
func (e *env) importRun(name string, limit int64) (*results.Folder, *results.Manifest, error) {
	file, err := openExport(name)
	if err != nil {
		return nil, nil, err
	}
	defer file.Close()
	return results.Import(e.out, file, limit)
}

// latestIfNewer moves latest to an imported run, unless a script may still mean its own run by that
// word: it would compare an imported baseline with itself.
func (e *env) latestIfNewer(f *results.Folder) error {
	if latest, err := results.Open(e.out, results.Latest); err == nil && !f.Began().After(latest.Began()) {
		e.say("latest stays at %s, because the imported run is not newer", latest.Path())
		return nil
	}
	e.say("latest is now the imported run")
	return f.MakeLatest()
}

// newFile makes a file that a flag names. One that is there may be of use to somebody.
func newFile(name, flag string) (*os.File, error) {
	file, err := os.OpenFile(name, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o644)
	switch {
	case errors.Is(err, fs.ErrExist):
		return nil, usage(name+" is there already", "remove it, or name another file with "+flag)
	case err != nil:
		return nil, usage("making the file: "+err.Error(), "name another file with "+flag)
	}
	return file, nil
}

// writeExport writes a new file, whole or not at all.
func writeExport(f *results.Folder, name string) (m *results.Manifest, size int64, err error) {
	file, err := newFile(name, "--to")
	if err != nil {
		return nil, 0, err
	}
	m, err = results.Export(f, file)
	if err == nil {
		size, err = file.Seek(0, 2)
	}
	if err = errors.Join(err, file.Close()); err != nil {
		return nil, 0, errors.Join(err, os.Remove(name))
	}
	return m, size, nil
}

// described says what an export is.
func described(m *results.Manifest) string {
	words := fmt.Sprintf("run %s, %s on %s, seed %d, soak %s", m.Run, m.Scenario, m.Driver, m.Seed, m.Version)
	if len(m.Bugs) > 0 {
		words += ", injected bugs: " + strings.Join(m.Bugs, ", ")
	}
	if m.Verdict == "" {
		return words + ", not judged"
	}
	return words + ", stored verdict: " + m.Verdict
}

// importLimit is far above what a night of runs writes, and below what fills a disk unnoticed.
const importLimit = 32 << 30

func importCommand(e *env) *cobra.Command {
	limit := int64(0)
	c := e.command("import FILE [FLAGS]", "unpack an exported run or gate",
		"Unpack an exported run or gate into the folder of stored runs; a run becomes latest if it is newer. Names, sizes and hashes are checked; a run that is there already is refused.\n"+
			"FILE may be a zip file around a run's export, as GitHub hands it out.", 1, 1, func(fs *pflag.FlagSet) (int, error) {
			if g, err := e.importGate(fs.Arg(0), limit); err == nil {
				e.print("%s: %s\n", g.Dir, e.style().Text(describedGate(g)))
				return exitHolds, e.print("explain: %s\n", shell.Command(append(e.program(), "explain", g.Dir)...))
			} else if !errors.Is(err, gate.ErrNoGate) {
				return 0, err
			}
			f, m, err := e.importRun(fs.Arg(0), limit)
			if err != nil {
				return 0, err
			}
			if err := e.latestIfNewer(f); err != nil {
				return 0, err
			}
			e.print("%s: %s\n", f.Path(), e.style().Text(described(m)))
			return exitHolds, e.print("judge it again: %s\n", shell.Command(append(e.program(), "check", f.Path())...))
		})
	e.outFlag(c)
	c.Flags().Int64Var(&limit, "max-bytes", importLimit, "refuse a run that unpacks to more bytes than this")
	c.Flags().Lookup("max-bytes").DefValue = "32 GiB"
	positive(c.Flags(), "max-bytes")
	return c
}
