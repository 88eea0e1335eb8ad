package arch

import (
	"errors"
	"os"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// results/ holds both packages and the folders of runs. A package that is ignored with the runs
// builds on its author's machine, and nowhere else.
func TestNoPackageOfResultsIsIgnored(t *testing.T) {
	needed := fieldsOfOutput(t, "go", "list", "-deps", "soak/cmd/soak")
	sources := fieldsOfOutput(t, "git", "ls-files", "results")
	forDocker := strings.Fields(textAtRoot(t, ".dockerignore"))
	for _, pkg := range needed {
		below, inResults := strings.CutPrefix(pkg, "soak/results/")
		if !inResults {
			continue
		}
		sources = append(sources, path.Join("results", below, "new.go"))
		folder, _, _ := strings.Cut(below, "/")
		if want := "!results/" + folder; !slices.Contains(forDocker, want) {
			t.Errorf(".dockerignore lacks the line %s, so it leaves out the package %s", want, pkg)
		}
	}
	for _, file := range ignoredByGit(t, sources) {
		t.Errorf(".gitignore hides %s", file)
	}
}

// .dockerignore lists what the Dockerfile may copy. Without one folder, the runner's image does not
// build from the source.
func TestTheImageGetsEveryFolderThatSoakNeeds(t *testing.T) {
	allowed := strings.Fields(textAtRoot(t, ".dockerignore"))
	for _, pkg := range fieldsOfOutput(t, "go", "list", "-deps", "soak/cmd/soak") {
		folder, isOurs := strings.CutPrefix(pkg, "soak/")
		top, _, _ := strings.Cut(folder, "/")
		isListedByPart := top == "results"
		if isOurs && !isListedByPart && !slices.Contains(allowed, "!"+top) {
			t.Errorf(".dockerignore lacks the line !%s, so it leaves out the package %s", top, pkg)
		}
	}
}

func TestOutputsInResultsAreIgnored(t *testing.T) {
	outputs := []string{
		"results/20260314T150926Z-kill-5eed0123/run.json", "results/gates/latest", "results/index.html",
		"results/hunt-kafka/hunt.json", "results/latest", "results/runs.jsonl", "results/.pruning-1/run.json",
	}
	for _, folder := range regexp.MustCompile(`results/[a-z0-9-]+`).FindAllString(textAtRoot(t, "Makefile"), -1) {
		outputs = append(outputs, folder+"/run.json")
	}
	ignored := ignoredByGit(t, outputs)
	for _, file := range outputs {
		if !slices.Contains(ignored, file) {
			t.Errorf(".gitignore lacks a line for %s", file)
		}
	}
}

// ignoredByGit returns the files that a rule of .gitignore matches. They need not exist.
func ignoredByGit(t *testing.T, files []string) []string {
	cmd := exec.CommandContext(t.Context(), "git", "-C", "../..", "check-ignore", "--no-index", "--stdin")
	cmd.Stdin = strings.NewReader(strings.Join(files, "\n"))
	out, err := cmd.Output()
	var exit *exec.ExitError
	noneIsIgnored := errors.As(err, &exit) && exit.ExitCode() == 1
	if err != nil && !noneIsIgnored {
		t.Fatalf("git check-ignore: %v", err)
	}
	return strings.Fields(string(out))
}

func fieldsOfOutput(t *testing.T, program string, args ...string) []string {
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Dir = "../.."
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v", cmd, err)
	}
	return strings.Fields(string(out))
}

func textAtRoot(t *testing.T, file string) string {
	text, err := os.ReadFile(path.Join("../..", file))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
