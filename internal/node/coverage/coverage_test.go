package coverage

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"soak/internal/testkit/longtest"
)

func silent(string, ...any) {}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// compile runs a command in a folder that has these files.
func compile(t *testing.T, dir string, files map[string]string, command ...string) {
	t.Helper()
	if _, err := exec.LookPath(command[0]); err != nil {
		t.Skip(err)
	}
	for name, text := range files {
		must(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	cmd := exec.CommandContext(t.Context(), command[0], command[1:]...)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
}

// shardWith makes a store of one cluster with one node, which run starts and ends.
func shardWith(t *testing.T, command []string, run func(*exec.Cmd, *Recorder)) *Store {
	t.Helper()
	store, err := Prepare(t.Context(), filepath.Join(t.TempDir(), Folder), command, nil, silent)
	must(t, err)
	recorder, err := Record(store.Dir())
	must(t, err)
	node := exec.CommandContext(t.Context(), command[0], command[1:]...)
	recorder.Attach(node)
	run(node, recorder)
	must(t, recorder.Close())
	return store
}

// checkShardsAddUp takes a server that executes some lines only for the argument "left", and others
// only for "right".
func checkShardsAddUp(t *testing.T, command []string, run func(*exec.Cmd, *Recorder)) {
	t.Helper()
	var dirs []string
	for _, side := range []string{"left", "right"} {
		shard := shardWith(t, append(command[:len(command):len(command)], side), run)
		summary, err := shard.Summarize(t.Context())
		must(t, err)
		if summary.Lines.Missed() == 0 {
			t.Errorf("%s alone has executed all: %+v", side, summary)
		}
		dirs = append(dirs, shard.Dir())
	}
	joined, err := Join(t.TempDir(), append(dirs, t.TempDir()))
	must(t, err)
	summary, err := joined.Summarize(t.Context())
	must(t, err)
	if summary.Lines.Missed() > 0 || summary.Branches.Missed() > 0 {
		t.Errorf("both shards together have missed something: %+v", summary)
	}
	for _, name := range summary.Outputs {
		_, err := os.Stat(joined.path(name))
		must(t, err)
	}
}

func TestAGoServersShardsAddUp(t *testing.T) {
	longtest.Medium(t)
	dir := t.TempDir()
	compile(t, dir, map[string]string{"go.mod": "module server\ngo 1.27\n", "main.go": `package main
import "os"
func main() {
	if os.Args[1] == "left" {
		println("left")
	} else {
		println("right")
	}
}`}, "go", "build", "-cover", "-o", "server")
	checkShardsAddUp(t, []string{filepath.Join(dir, "server")}, func(node *exec.Cmd, _ *Recorder) { must(t, node.Run()) })
}

func TestLongACServersShardsAddUp(t *testing.T) {
	longtest.Mark(t)
	for _, tool := range []string{"llvm-profdata", "llvm-cov"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skip(err)
		}
	}
	dir := t.TempDir()
	compile(t, dir, map[string]string{"server.c": `#include <stdio.h>
int main(int argc, char **argv) {
	if (argv[1][0] == 'l')
		puts("left");
	else
		puts("right");
}`}, "clang", "-fprofile-instr-generate", "-fcoverage-mapping", "-o", "server", "server.c")
	checkShardsAddUp(t, []string{filepath.Join(dir, "server")}, func(node *exec.Cmd, _ *Recorder) { must(t, node.Run()) })
}

func TestLongAKilledJVMKeepsItsLines(t *testing.T) {
	longtest.Mark(t)
	dir := t.TempDir()
	compile(t, dir, map[string]string{"Server.java": `public enum Server {
	ONE;
	public static void main(String[] args) {
		if (args[0].equals("left"))
			System.out.println("left");
		else
			System.out.println("right");
		new java.util.Timer(); // its thread keeps the JVM alive
	}
}`}, "javac", "Server.java")
	compile(t, dir, nil, "jar", "cf", "server-1.jar", "Server.class")
	checkShardsAddUp(t, []string{"java", "-cp", dir + "/*", "Server"}, func(node *exec.Cmd, recorder *Recorder) {
		output, err := node.StdoutPipe()
		must(t, errors.Join(err, node.Start()))
		_, err = bufio.NewReader(output).ReadString('\n')
		must(t, err)
		for range 2 { // the first dump may have been under way
			awaitDump(t, recorder)
		}
		must(t, node.Process.Kill())
		_ = node.Wait() // it was killed
	})
}

func TestLongTheShutdownOfAJVMIsCounted(t *testing.T) {
	longtest.Mark(t)
	dir := t.TempDir()
	compile(t, dir, map[string]string{"Server.java": `public enum Server {
	ONE;
	public static void main(String[] args) {
		Runtime.getRuntime().addShutdownHook(new Thread(() -> {
			java.util.concurrent.locks.LockSupport.parkNanos(300_000_000L);
			close(args[0]);
			java.util.concurrent.locks.LockSupport.parkNanos(60_000_000_000L);
		}));
	}
	static void close(String side) {
		if (side.equals("left"))
			System.out.println("left");
		else
			System.out.println("right");
	}
}`}, "javac", "Server.java")
	compile(t, dir, nil, "jar", "cf", "server-1.jar", "Server.class")
	store, err := Prepare(t.Context(), t.TempDir(), []string{"java", "-cp", dir + "/*", "Server"}, nil, silent)
	must(t, err)
	recorder, err := Record(store.dir)
	must(t, err)
	node := exec.CommandContext(t.Context(), "java", "-cp", dir+"/*", "Server", "left")
	recorder.Attach(node)
	output, err := node.StdoutPipe()
	must(t, errors.Join(err, node.Start()))
	_, err = bufio.NewReader(output).ReadString('\n')
	must(t, err)
	for range 2 { // the first dump may have been under way
		awaitDump(t, recorder)
	}
	must(t, errors.Join(node.Process.Kill(), recorder.Close()))
	_ = node.Wait() // it was killed
	summary, err := store.Summarize(t.Context())
	must(t, err)
	const withoutTheHook = 5
	if summary.Lines.Executed <= withoutTheHook {
		t.Errorf("%+v", summary.Lines)
	}
}

func awaitDump(t *testing.T, r *Recorder) {
	t.Helper()
	file := r.execFile() + unfinished
	_ = os.Remove(file) // it may not be there yet
	for range 600 {
		time.Sleep(100 * time.Millisecond)
		if _, err := os.Stat(file); err == nil {
			return
		}
	}
	t.Fatal("the JVM sends no probes")
}

func TestAProgramWithoutCountersIsRefused(t *testing.T) {
	_, err := Prepare(t.Context(), t.TempDir(), []string{"sh", "start.sh"}, nil, silent)
	if err == nil || !strings.Contains(err.Error(), "has no counters") {
		t.Errorf("got %v", err)
	}
}

func TestAStoreKeepsOnlyItsOwnBuild(t *testing.T) {
	dir := t.TempDir()
	clustersAfter := func(digest string) int {
		store, err := create(dir, serverBuild{Tool: Go, Digest: digest})
		must(t, err)
		if _, err := create(dir, serverBuild{Tool: Go, Digest: digest}); err == nil {
			t.Error("two commands have the store at once")
		}
		must(t, store.Close())
		return len(store.rawFiles(execSuffix))
	}
	clustersAfter("monday")
	must(t, os.WriteFile(filepath.Join(dir, rawPrefix+"monday", "killed"+execSuffix+unfinished), nil, 0o600))
	var got []int
	for _, digest := range []string{"monday", "mistake", "monday", "tuesday", "wednesday", "monday"} {
		got = append(got, clustersAfter(digest))
	}
	if diff := cmp.Diff([]int{1, 0, 1, 0, 0, 0}, got); diff != "" {
		t.Errorf("the clusters of each build:\n%s", diff)
	}
}

func TestSomebodyElsesFolderIsLeftAlone(t *testing.T) {
	theirs := filepath.Join(t.TempDir(), buildFile)
	must(t, os.WriteFile(theirs, []byte(`{"digest": "theirs"}`), 0o600))
	_, err := create(filepath.Dir(theirs), serverBuild{Tool: Go, Digest: "ours"})
	if text, _ := os.ReadFile(theirs); err == nil || !bytes.Contains(text, []byte("theirs")) {
		t.Errorf("got %v, and the file has %q", err, text)
	}
}

func TestAnotherReleaseIsNotCounted(t *testing.T) {
	for _, tool := range []Tool{JaCoCo, Go, LLVM} {
		store, err := create(t.TempDir(), serverBuild{Tool: tool, Digest: "new", Source: "/new/*"})
		must(t, err)
		recorder, err := Record(store.Dir())
		must(t, err)
		node := exec.CommandContext(t.Context(), "/old/java", "-cp", "/old/*", "Server")
		recorder.Attach(node)
		if len(node.Args) != 4 || node.Args[2] != "/old/*" || node.Env != nil {
			t.Errorf("%s: the old release starts as %q with %q", tool, node.Args, node.Env)
		}
		must(t, recorder.Close())
	}
}

func FuzzReadExec(f *testing.F) {
	whole := execData{7: {"a/B", 9, []byte{0xFF, 1}}, 8: {"a/C", 1, []byte{1}}}.encode()
	f.Add(whole)
	f.Add(whole[:len(whole)-1])
	f.Fuzz(func(t *testing.T, input []byte) {
		first, _ := readExec(bufio.NewReader(bytes.NewReader(input)))
		second, err := readExec(bufio.NewReader(bytes.NewReader(first.encode())))
		if diff := cmp.Diff(first, second, cmp.AllowUnexported(classProbes{})); diff != "" || !errors.Is(err, io.EOF) {
			t.Errorf("what was read is written otherwise: %v\n%s", err, diff)
		}
	})
}

func FuzzReports(f *testing.F) {
	f.Add("mode: set\nC:/a b/log.go:12.3,14.5 2 1\n")
	f.Add("SF:/src/a.c\nLF:4\nLH:3\nend_of_record\n")
	f.Fuzz(func(t *testing.T, text string) {
		if files := len(parseGoProfile(text)) + len(parseLCOV(text)); files > strings.Count(text, "\n")+1 {
			t.Errorf("%d files in %q", files, text)
		}
	})
}

func TestOnlyAnotherLiveProcessHasARunUnderWay(t *testing.T) {
	for name, want := range map[string]bool{
		fmt.Sprint(os.Getppid(), "-A.exec"): true,
		fmt.Sprint(os.Getpid(), "-A.exec"):  false,
		"2147483646-A.exec":                 false,
		"A.exec":                            false,
	} {
		if isOfRunUnderWay(name) != want {
			t.Errorf("%s: want %v", name, want)
		}
	}
}
