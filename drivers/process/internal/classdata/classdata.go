// Package classdata lets Java nodes start from an archive of their classes (class data sharing),
// which halves the CPU time of a start of Kafka. Package drivers/process calls it.
//
// The first run of a release lists the classes that one node loads. The next run makes the archive
// from that list before it starts its nodes. Both stay in the user's cache folder.
//
// It must never keep a node from starting: whatever fails, the node starts without the archive.
package classdata

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"soak/internal/input/localfile"
)

const (
	// buildWithin is eight times what the archive of Kafka takes on an idle machine.
	buildWithin = 100 * time.Second
	// retryAfter is how long an archive that could not be made is not tried again. The machine may
	// only have been busy.
	retryAfter = 15 * time.Minute
	// mostFiles bounds the cache. An archive of Kafka has 60 MB.
	mostFiles = 12
)

// Archive is that of one Java program with one class path. It need not exist yet.
type Archive struct {
	java, classPath string
	base            string // of its files
}

// For returns the archive for a command line. There is none if that does not start Java with jars
// at absolute paths, or has flags of its own for class data.
func For(args []string) (a Archive, ok bool) {
	at := slices.Index(args, "-cp")
	if at < 1 || at == len(args)-1 || filepath.Base(args[0]) != "java" || slices.ContainsFunc(args, sharesItself) {
		return a, false
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		return a, false
	}
	if a.java, err = exec.LookPath(args[0]); err != nil {
		return a, false
	}
	a.classPath = args[at+1]
	files := []string{a.java}
	for _, entry := range filepath.SplitList(a.classPath) {
		if !filepath.IsAbs(entry) {
			return a, false
		}
		files = append(files, filesOf(entry)...)
	}
	// Java refuses an archive of other files, and then starts more slowly than without any.
	sum := sha256.New()
	fmt.Fprintln(sum, a.classPath)
	for _, file := range files {
		if info, err := os.Stat(file); err == nil {
			fmt.Fprintln(sum, file, info.Size(), info.ModTime().UnixNano())
		}
	}
	a.base = filepath.Join(cache, "soak", "classes", fmt.Sprintf("%x", sum.Sum(nil)[:12]))
	return a, true
}

func sharesItself(arg string) bool {
	return strings.HasPrefix(arg, "-Xshare") || strings.HasPrefix(arg, "-XX:SharedArchiveFile") || strings.HasPrefix(arg, "-javaagent")
}

// filesOf lists what an entry of a class path stands for.
func filesOf(entry string) []string {
	dir, all := strings.CutSuffix(entry, "/*")
	if !all {
		return []string{entry}
	}
	var files []string
	entries, _ := os.ReadDir(dir) // Java skips what it cannot read, too
	for _, e := range entries {
		files = append(files, filepath.Join(dir, e.Name()))
	}
	return files
}

func (a Archive) list() string { return a.base + ".classes" }

// path is an empty file if the archive could not be made.
func (a Archive) path() string { return a.base + ".jsa" }

// Use is the flag that starts Java from the archive; "" if there is none.
func (a Archive) Use() string {
	if info, err := os.Stat(a.path()); err != nil || info.Size() == 0 {
		return ""
	}
	return "-XX:SharedArchiveFile=" + a.path()
}

// Record is the flag that has a node list its classes; "" if they are known. Call keep once the
// node has started: the list of a start that failed is too short. Java goes on writing to it.
func (a Archive) Record(run string) (flag string, keep func()) {
	if localfile.Exists(a.list()) || localfile.Exists(a.path()) || os.MkdirAll(filepath.Dir(a.base), 0o700) != nil {
		return "", nil
	}
	a.prune()
	partial := a.list() + "." + run
	return "-XX:DumpLoadedClassList=" + partial, func() {
		os.Rename(partial, a.list()) // if that fails, the next run lists them again
	}
}

// Due reports whether the classes are listed, and their archive is still to be made.
func (a Archive) Due() bool {
	info, err := os.Stat(a.path())
	return localfile.Exists(a.list()) && (err != nil || info.Size() == 0 && time.Since(info.ModTime()) > retryAfter)
}

// Build makes the archive. wait runs a command to its end. Runs may build the same one at once.
func (a Archive) Build(ctx context.Context, run string, wait func(*exec.Cmd) error) error {
	limited, cancel := context.WithTimeout(ctx, buildWithin)
	defer cancel()
	partial := a.path() + "." + run
	err := a.dump(limited, partial, wait)
	if err == nil {
		err = os.Rename(partial, a.path())
	}
	if err == nil {
		return nil
	}
	os.Remove(partial) // it may not be there
	switch {
	case strings.Contains(err.Error(), damagedList):
		// Without these files, the next node that starts lists its classes again.
		os.Remove(a.path()) // it may not be there
		err = errors.Join(err, os.Remove(a.list()))
	case ctx.Err() == nil && a.Use() == "":
		err = errors.Join(err, os.WriteFile(a.path(), nil, 0o600))
	}
	return err
}

// damagedList is how Java refuses a list of classes.
const damagedList = "class list format error"

// dump has Java write an archive. Java gets only the whole lines of the list: the node that wrote
// it may have been killed within a line, or may still be writing.
func (a Archive) dump(ctx context.Context, to string, wait func(*exec.Cmd) error) error {
	list, err := os.ReadFile(a.list())
	if err != nil {
		return err
	}
	whole := to + ".classes"
	defer os.Remove(whole)
	if err := os.WriteFile(whole, list[:bytes.LastIndexByte(list, '\n')+1], 0o600); err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, a.java, "-Xmx512m", "-XX:+UseSerialGC", "-Xshare:dump",
		"-XX:SharedClassListFile="+whole, "-XX:SharedArchiveFile="+to, "-cp", a.classPath)
	var output bytes.Buffer
	cmd.Stdout, cmd.Stderr, cmd.WaitDelay = &output, &output, time.Second
	err = wait(cmd)
	if err == nil || output.Len() == 0 {
		return err
	}
	const quoted = 300 // Java ends with the reason, after many warnings
	said := strings.Join(strings.Fields(output.String()), " ")
	return fmt.Errorf("%w; Java said: %q", err, said[max(0, len(said)-quoted):])
}

// prune removes the oldest files of the cache. A Java that runs keeps its archive open.
func (a Archive) prune() {
	dir := filepath.Dir(a.base)
	entries, _ := os.ReadDir(dir) // then there is nothing to remove
	var files []os.FileInfo
	for _, e := range entries {
		if info, err := e.Info(); err == nil {
			files = append(files, info)
		}
	}
	slices.SortFunc(files, func(x, y os.FileInfo) int { return y.ModTime().Compare(x.ModTime()) })
	for _, f := range files[min(len(files), mostFiles):] {
		os.Remove(filepath.Join(dir, f.Name())) // another run may have been quicker
	}
}
