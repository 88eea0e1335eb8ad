package ledger

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"soak/history"
	"soak/internal/input/night"
	"soak/results"
)

// Book is the history of a folder of results.
type Book struct {
	Runs       []*Run    // oldest first
	Problems   []Problem // of what was skipped
	Unmeasured int       // stored runs whose measures a later call will read

	stored  map[string]bool   // names of the run folders that are there
	renamed map[string]string // by a run's id: its folder, if that has another name than its line says
}

// Problem names a folder or file that could not be read.
type Problem struct{ Name, Why string }

// Options of Renew.
type Options struct {
	// Patience is how long to go on reading the records of runs for their measures, newest first. The
	// newest run is always read, and so are all verdicts.
	Patience time.Duration
	// UnderWay reports whether a run goes on. It may be nil.
	UnderWay func(id string) bool
	// Hunt is added as one more run. It may be nil.
	Hunt *Run
}

// Renew adds the runs under parent that the ledger lacks, and draws the page. Several processes may
// do so at once. If only the writing fails, the book is returned with the error.
func Renew(parent string, o Options) (*Book, error) {
	f, err := read(parent)
	if err != nil {
		return nil, fmt.Errorf("reading the history of runs: %w", err)
	}
	folders, err := results.Folders(parent)
	if err != nil {
		return nil, err
	}
	b := &Book{stored: map[string]bool{}, renamed: map[string]string{}}
	if len(folders) == 0 && f.size == 0 && o.Hunt == nil {
		return b, nil
	}
	fresh := b.collect(f, folders, o) // it may take long, so others go on meanwhile
	if o.Hunt != nil {
		line := *o.Hunt
		line.Format, line.Measures = format, map[string]float64{}
		fresh = append(fresh, line)
	}
	if err := b.write(parent, f, fresh); err != nil {
		for i := range fresh {
			f.take(&fresh[i])
		}
		b.fill(f)
		return b, fmt.Errorf("renewing the history in %s: %w", parent, err)
	}
	return b, nil
}

func (b *Book) write(parent string, f *file, fresh []Run) error {
	unlock, err := lock(parent)
	if err != nil {
		return err
	}
	defer unlock()
	if f.changed(parent) {
		if f, err = read(parent); err != nil {
			return err
		}
		folders, _ := results.Folders(parent) // it has just worked, and only links depend on it
		for _, folder := range folders {
			b.stored[folder.Name()] = true
		}
	}
	if err := f.add(parent, fresh); err != nil {
		return err
	}
	b.Problems = append(f.problems, b.Problems...)
	b.fill(f)
	page, err := b.page()
	if err == nil && !ours(filepath.Join(parent, PageFile)) {
		err = errors.New("the file is not Soak's, and stays as it is")
	}
	if err == nil {
		err = history.WriteFileAtomic(filepath.Join(parent, PageFile), page)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", ErrPage, err)
	}
	return nil
}

// ErrPage says that the runs were recorded, and only the page failed.
var ErrPage = errors.New(PageFile + " was not written")

// ours reports whether a page may be replaced: --out may name a folder with other files.
func ours(path string) bool {
	page, err := os.Open(path)
	if err != nil {
		return errors.Is(err, fs.ErrNotExist)
	}
	defer page.Close()
	head := make([]byte, len(pageMark))
	n, _ := page.Read(head) // a page that was cut short is ours too
	return string(head[:n]) == pageMark[:n]
}

func (b *Book) fill(f *file) {
	for id, name := range b.renamed {
		if r := f.byID[id]; r != nil && !b.stored[r.Folder] {
			r.Folder = name
		}
	}
	b.Runs = slices.SortedFunc(maps.Values(f.runs), func(x, y *Run) int { return cmp.Or(x.Time.Compare(y.Time), cmp.Compare(x.Folder, y.Folder)) })
}

// collect reads the folders that have no complete line yet.
func (b *Book) collect(f *file, folders []*results.Folder, o Options) (fresh []Run) {
	var spent time.Duration
	for _, folder := range folders {
		b.stored[folder.Name()] = true
		old, late := f.runs[folder.Name()], spent > o.Patience
		if old != nil && old.Measures != nil {
			continue
		}
		if old != nil && late {
			b.Unmeasured++
			continue
		}
		run, err := folder.Run()
		provisional := !folder.HasReport() || night.In(folder.Path()) // a night has a verdict after each round
		if err == nil && o.UnderWay != nil && provisional && o.UnderWay(run.ID) {
			continue
		}
		if err != nil {
			b.Problems = append(b.Problems, Problem{folder.Name(), "no usable " + history.RunFile})
			continue
		}
		if same := f.byID[run.ID]; same != nil && old == nil {
			b.renamed[run.ID] = folder.Name()
			if same.Measures != nil {
				continue
			}
		}
		rep, err := folder.Report()
		if err != nil {
			b.Problems = append(b.Problems, Problem{folder.Name(), "no usable " + results.VerdictFile + "; soak check judges a run that has none"})
			continue
		}
		r := runOf(folder, run, rep)
		if began := time.Now(); r.Measures == nil && !late {
			if err := r.measure(folder, run); err != nil {
				b.Problems = append(b.Problems, Problem{folder.Name(), err.Error()})
			}
			spent += max(time.Since(began), 1)
		} else if r.Measures == nil {
			b.Unmeasured++
		}
		fresh = append(fresh, r)
	}
	slices.Reverse(fresh) // the file reads from the oldest to the newest
	return fresh
}

// Stored reports whether a run's folder is still there.
func (b *Book) Stored(r *Run) bool { return b.stored[r.Folder] }
