package coverage

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"soak/internal/concurrent"
)

// This file replaces the counters of ended clusters by one file, so that a store does not grow.
// The new file is on the disk before any old one is removed. A kill in between counts some
// executions twice, and loses none.

const (
	mergeEvery = time.Minute
	// draftFolder has the work of a merge. The next one removes what a kill has left there.
	draftFolder = "merging"
	// mergedPrefix begins the name of a merged file. The rest is random, so that shards can join.
	mergedPrefix   = "merged-"
	profdataSuffix = ".profdata"
	// Go names the list of a program's blocks, and the counters of each of its processes, so.
	goMetaPrefix, goCountersPrefix = "covmeta.", "covcounters."
)

// mergeInBackground serves the commands that ask for no summary until their end.
func (s *Store) mergeInBackground(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	var merger sync.WaitGroup
	merger.Go(func() {
		for concurrent.Sleep(ctx, mergeEvery) == nil {
			s.mu.Lock()
			_ = s.merge(ctx) // the files stay, and the summary says what is wrong with them
			s.mu.Unlock()
		}
	})
	s.stopMerging = func() {
		cancel()
		merger.Wait()
	}
}

// merge needs s.mu.
func (s *Store) merge(ctx context.Context) error {
	inputs := slices.DeleteFunc(s.rawFiles(""), func(file string) bool { return !isComplete(file) })
	programs := 1
	if s.build.Gateway != "" {
		programs++
	}
	if len(inputs) <= programs {
		return nil
	}
	draft := s.path(draftFolder)
	if err := errors.Join(os.RemoveAll(draft), os.Mkdir(draft, 0o755)); err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(draft) }() // the next merge tries again
	if err := s.writeMerged(ctx, inputs, draft); err != nil {
		return err
	}
	outputs, err := os.ReadDir(draft)
	if err != nil {
		return err
	}
	for _, output := range outputs {
		if !isComplete(output.Name()) {
			continue
		}
		if err := copyFile(filepath.Join(draft, output.Name()), filepath.Join(s.rawDir(), output.Name())); err != nil {
			return err
		}
	}
	for _, file := range inputs {
		err = errors.Join(err, os.Remove(file))
	}
	return err
}

// isComplete reports whether a file has counters to which no process adds any more.
func isComplete(file string) bool {
	name := filepath.Base(file)
	switch filepath.Ext(name) {
	case profdataSuffix:
		return true
	case execSuffix:
		return !isOfRunUnderWay(name)
	case profrawSuffix: // each node of a cluster adds to it, and this process may run that cluster
		return !isOfRunUnderWay(name) && !strings.HasPrefix(name, fmt.Sprint(os.Getpid(), "-"))
	}
	return strings.HasPrefix(name, goCountersPrefix) && !strings.Contains(name, ".tmp")
}

// writeMerged leaves the sum of some files in the folder draft.
func (s *Store) writeMerged(ctx context.Context, inputs []string, draft string) error {
	output := filepath.Join(draft, mergedPrefix+rand.Text())
	if s.build.Tool == JaCoCo {
		joined, err := joinExecFiles(inputs)
		if err != nil {
			return err
		}
		return os.WriteFile(output+execSuffix, joined.encode(), 0o644)
	}
	// The other tools read a whole folder, and new files may reach the store meanwhile.
	const snapshot = "inputs"
	metaFiles := slices.DeleteFunc(s.rawFiles(""), func(file string) bool { return !strings.HasPrefix(filepath.Base(file), goMetaPrefix) })
	if err := linkInto(filepath.Join(draft, snapshot), slices.Concat(inputs, metaFiles)); err != nil {
		return err
	}
	command := []string{"go", "tool", "covdata", "merge", "-i", snapshot, "-o", "."}
	if s.build.Tool == LLVM {
		command = []string{llvmProfdata(), "merge", "--sparse", "--failure-mode=all", "-o", output + profdataSuffix, snapshot}
	}
	_, err := runTool(ctx, draft, command[0], command[1:]...)
	return err
}

// linkInto makes a folder with the files. It copies them where the file system has no links.
func linkInto(dir string, files []string) error {
	err := os.Mkdir(dir, 0o755)
	for _, file := range files {
		target := filepath.Join(dir, filepath.Base(file))
		if os.Link(file, target) != nil {
			err = errors.Join(err, copyFile(file, target))
		}
	}
	return err
}
