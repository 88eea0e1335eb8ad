package cli

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// People copy the commands of recipes and of the manual, so each command and flag must exist.
func TestRecipesAndPagesSayWhatThereIs(t *testing.T) {
	const top = "../../../../"
	recipes, _ := filepath.Glob(top + "docs/recipes/*") // the patterns are valid
	pages, _ := filepath.Glob(top + "docs/*.md")
	command := regexp.MustCompile("(?m)(?:bin/|^ *|exec |run: |\\$ |[(`])soak ([a-z][^#\n`|;)]*)")
	flag := regexp.MustCompile(`\s--?([a-z][a-z-]*)`)
	quoted := regexp.MustCompile(`'[^']*'`)
	root, seen := (&env{}).commands(), 0
	for _, f := range slices.Concat(recipes, pages, []string{top + "README.md"}) {
		text, err := os.ReadFile(f)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range command.FindAllStringSubmatch(strings.ReplaceAll(string(text), "\\\n", " "), -1) {
			own, _, _ := strings.Cut(quoted.ReplaceAllString(m[1], "VALUE"), " -- ")
			words := strings.Fields(own)
			// The first two begin prose, and the others read their own arguments.
			if slices.Contains([]string{"to", "cannot", "broker", "help"}, words[0]) {
				continue
			}
			seen++
			c, _, _ := root.Find(words)
			if c == root {
				t.Errorf("%s: there is no soak %s", filepath.Base(f), own)
			}
			for _, x := range flag.FindAllStringSubmatch(own, -1) {
				isShort := len(x[1]) == 1 && c.Flags().ShorthandLookup(x[1]) != nil
				if c.Flags().Lookup(x[1]) == nil && !isShort && x[1] != "help" {
					t.Errorf("%s: soak %s: there is no flag %s", filepath.Base(f), own, x[1])
				}
			}
		}
	}
	if seen < 200 {
		t.Errorf("only %d commands seen: the test looks for something else", seen)
	}
}

// On macOS the engine runs in a virtual machine: what goes into its images is built for that, whatever this machine is.
func TestMakeBuildsForTheEngine(t *testing.T) {
	if _, err := exec.LookPath("make"); err != nil {
		t.Skip(err)
	}
	bin := t.TempDir()
	if err := os.WriteFile(filepath.Join(bin, "docker"), []byte("#!/bin/sh\necho of-the-engine\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("make", "-n", "build")
	cmd.Dir = "../../../.."
	cmd.Env = append(os.Environ(), "PATH="+bin+":"+os.Getenv("PATH"))
	said, err := cmd.CombinedOutput()
	if want := "GOOS=linux GOARCH=of-the-engine go build -trimpath -o bin/broker"; err != nil || !strings.Contains(string(said), want) {
		t.Errorf("%v: want %q in\n%s", err, want, said)
	}
}
