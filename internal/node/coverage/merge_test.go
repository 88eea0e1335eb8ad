package coverage

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"soak/internal/testkit/longtest"
)

func TestAMergeKeepsEachProbeWhereverItIsKilled(t *testing.T) {
	store, err := create(t.TempDir(), serverBuild{Tool: JaCoCo, Digest: "build"})
	must(t, err)
	write := func(name string, bits byte) {
		must(t, os.WriteFile(filepath.Join(store.rawDir(), name), execData{7: {"a/B", 8, []byte{bits}}}.encode(), 0o600))
	}
	check := func(when string, files int, bits byte) {
		t.Helper()
		must(t, store.merge(t.Context()))
		joined, err := joinExecFiles(store.rawFiles(execSuffix))
		must(t, err)
		if got := store.rawFiles(""); len(got) != files || joined[7].bits[0] != bits {
			t.Errorf("%s: the probes %b in %q", when, joined[7].bits, got)
		}
	}
	write("A.exec", 1)
	write("2147483646-B.exec", 2)
	check("two ended runs", 1, 3)

	write("A.exec", 1) // the kill came before its removal
	must(t, os.Mkdir(store.path(draftFolder), 0o755))
	must(t, os.WriteFile(filepath.Join(store.path(draftFolder), mergedPrefix+"half"+execSuffix), []byte{0xFF}, 0o600))
	check("after a kill", 1, 3)

	write(fmt.Sprint(os.Getppid(), "-C.exec"), 4)
	write("D.exec"+unfinished, 8)
	check("beside runs under way", 3, 7)

	must(t, os.WriteFile(filepath.Join(store.rawDir(), "E.exec"), []byte{0xFF}, 0o600))
	if err := store.merge(t.Context()); err == nil || len(store.rawFiles("")) != 4 {
		t.Errorf("a merge that fails returns %v, and leaves %q", err, store.rawFiles(""))
	}
}

func TestAGoServerAndItsGatewayAddUpInFewFiles(t *testing.T) {
	longtest.Medium(t)
	build := func(name string) string {
		dir := t.TempDir()
		compile(t, dir, map[string]string{"go.mod": "module " + name + "\ngo 1.27\n", "main.go": `package main
import "os"
func main() {
	if os.Args[1] == "left" {
		println("left")
	} else {
		println("right")
	}
}`}, "go", "build", "-cover", "-o", name)
		return filepath.Join(dir, name)
	}
	server, gateway, dir := build("server"), build("gateway"), t.TempDir()
	var said []string
	missedAfter := func(gatewayCommand []string, side string) map[string]int {
		store, err := Prepare(t.Context(), dir, []string{server}, gatewayCommand, func(format string, _ ...any) { said = append(said, format) })
		must(t, err)
		defer func() { must(t, store.Close()) }()
		recorder, err := Record(store.Dir())
		must(t, err)
		for _, program := range []string{server, server, gateway, gateway} {
			node := exec.CommandContext(t.Context(), program, side)
			recorder.Attach(node)
			must(t, node.Run())
		}
		summary, err := store.Summarize(t.Context())
		must(t, err)
		if files := store.rawFiles(""); len(files) != 2*len(summary.Packages) {
			t.Errorf("want a list of blocks and one file of counters for each program: %q", files)
		}
		missed := map[string]int{}
		for _, p := range summary.Packages {
			missed[p.Name] = p.Lines.Missed()
		}
		return missed
	}
	got := []map[string]int{missedAfter([]string{"sh"}, "left"), missedAfter([]string{gateway}, "right"), missedAfter([]string{gateway}, "left")}
	want := []map[string]int{{"server": 1}, {"server": 0, "gateway": 1}, {"server": 0, "gateway": 0}}
	if diff := cmp.Diff(want, got); diff != "" || len(said) != 1 {
		t.Errorf("it said %q, and missed:\n%s", said, diff)
	}
}

// LLVM's tool also reads counters as text, so this needs no compiler.
func TestAMergeOfLLVMsCountersSparesTheClustersThatRun(t *testing.T) {
	if _, err := exec.LookPath(llvmProfdata()); err != nil {
		t.Skip(err)
	}
	store, err := create(t.TempDir(), serverBuild{Tool: LLVM, Digest: "build"})
	must(t, err)
	for _, name := range []string{"A", "B", fmt.Sprint(os.Getpid(), "-C"), fmt.Sprint(os.Getppid(), "-D"), "E"} {
		must(t, os.WriteFile(filepath.Join(store.rawDir(), name+profrawSuffix), []byte("main\n7\n1\n10\n"), 0o600))
		must(t, store.merge(t.Context()))
	}
	merged := store.rawFiles(profdataSuffix)
	if len(merged) != 1 || len(store.rawFiles(profrawSuffix)) != 2 {
		t.Fatalf("got %q", store.rawFiles(""))
	}
	shown, err := runTool(t.Context(), store.dir, llvmProfdata(), "show", merged[0])
	if err != nil || !bytes.Contains(shown, []byte("Maximum function count: 30")) {
		t.Errorf("%v: %s", err, shown)
	}
}
