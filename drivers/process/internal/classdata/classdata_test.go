package classdata

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o700); err != nil {
		t.Fatal(err)
	}
}

// release makes a Java program, a folder of jars and an empty cache.
func release(t *testing.T) (java, jars string) {
	t.Setenv("HOME", t.TempDir())
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	java, jars = filepath.Join(t.TempDir(), "java"), t.TempDir()
	write(t, java, "")
	write(t, filepath.Join(jars, "kafka.jar"), "1")
	return java, jars
}

func archive(t *testing.T, java, jars string) Archive {
	t.Helper()
	a, ok := For([]string{java, "-Xmx1g", "-cp", jars + "/*", "kafka.Kafka"})
	if !ok {
		t.Fatal("no archive")
	}
	return a
}

// start does what Java does with the flag of Record.
func start(t *testing.T, a Archive, run string) (keep func()) {
	t.Helper()
	flag, keep := a.Record(run)
	_, file, _ := strings.Cut(flag, "=")
	write(t, file, "kafka/Kafka\n")
	return keep
}

// dump does what Java does with the command of Build.
func dump(cmd *exec.Cmd) error {
	for _, arg := range cmd.Args {
		if file, is := strings.CutPrefix(arg, "-XX:SharedArchiveFile="); is {
			return os.WriteFile(file, []byte("classes"), 0o400)
		}
	}
	return errors.New("no archive is named")
}

func TestTheFirstRunListsAndTheSecondBuilds(t *testing.T) {
	java, jars := release(t)
	a := archive(t, java, jars)
	if start(t, a, "failed"); a.Due() {
		t.Fatal("the list of a node that never started counts")
	}
	if start(t, a, "first")(); !a.Due() || a.Use() != "" {
		t.Fatalf("after a start: due %v, flag %q", a.Due(), a.Use())
	}
	if err := a.Build(t.Context(), "second", dump); err != nil || a.Due() || a.Use() == "" {
		t.Fatalf("after the build: %v, due %v, flag %q", err, a.Due(), a.Use())
	}
	if flag, _ := a.Record("third"); flag != "" {
		t.Errorf("the classes are listed again: %s", flag)
	}
	write(t, filepath.Join(jars, "kafka.jar"), "patched")
	if flag := archive(t, java, jars).Use(); flag != "" {
		t.Errorf("other jars get %s", flag)
	}
}

func TestABuildThatFailsIsNotRepeatedUnlessItWasInterrupted(t *testing.T) {
	java, jars := release(t)
	a := archive(t, java, jars)
	start(t, a, "first")()
	fail := func(cmd *exec.Cmd) error { return errors.Join(dump(cmd), errors.New("killed")) }
	interrupted, cancel := context.WithCancel(t.Context())
	cancel()
	if err := a.Build(interrupted, "second", fail); err == nil || !a.Due() || a.Use() != "" {
		t.Errorf("interrupted: %v, due %v, flag %q", err, a.Due(), a.Use())
	}
	if err := a.Build(t.Context(), "third", fail); err == nil || a.Due() || a.Use() != "" {
		t.Errorf("failed: %v, due %v, flag %q", err, a.Due(), a.Use())
	}
}

func TestADamagedListIsCutOrMadeAgain(t *testing.T) {
	java, jars := release(t)
	write(t, java, `#!/bin/sh
list=${4#*=}
if [ "$(cat "$list")" != kafka/Kafka ]; then echo "class list format error"; exit 1; fi
echo classes > "${5#*=}"`)
	a := archive(t, java, jars)
	start(t, a, "first")()
	write(t, a.list(), "\x00\nkafka/Kafka\n")
	err := a.Build(t.Context(), "second", (*exec.Cmd).Run)
	if err == nil || !strings.Contains(err.Error(), "class list format error") {
		t.Errorf("Java is not quoted: %v", err)
	}
	if flag, _ := a.Record("second"); flag == "" {
		t.Fatal("the damaged list is kept")
	}
	write(t, a.list(), "kafka/Kafka\n@lambda-pro")
	if err := a.Build(t.Context(), "third", (*exec.Cmd).Run); err != nil || a.Use() == "" {
		t.Errorf("a list whose last line is cut: %v", err)
	}
}

func TestOtherCommandsAreLeftAlone(t *testing.T) {
	java, jars := release(t)
	for _, args := range [][]string{
		{"sh", "-cp", jars}, {java, "-jar", "kafka.jar"}, {java, "-cp"}, {java, "-cp", "libs/*"}, {java, "-Xshare:off", "-cp", jars + "/*"},
	} {
		if _, ok := For(args); ok {
			t.Errorf("%q has an archive", args)
		}
	}
}

func TestTheCacheIsBounded(t *testing.T) {
	java, jars := release(t)
	a := archive(t, java, jars)
	for run := range 3 * mostFiles {
		start(t, a, fmt.Sprint(run))
	}
	if files, err := os.ReadDir(filepath.Dir(a.base)); err != nil || len(files) != mostFiles+1 {
		t.Errorf("%d files: %v", len(files), err)
	}
}
