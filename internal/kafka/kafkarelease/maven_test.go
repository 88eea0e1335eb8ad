package kafkarelease

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"soak/internal/text/hinted"
)

// emptyCache gives the test a cache of its own.
func emptyCache(t *testing.T) string {
	t.Setenv("HOME", t.TempDir())
	t.Setenv("XDG_CACHE_HOME", "")
	root, err := Cache()
	must(t, err)
	return root
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// fakeMaven copies a jar, adds a line to the file calls, and then runs a script.
func fakeMaven(t *testing.T, then string) (calls string) {
	dir := t.TempDir()
	script := "#!/bin/sh\nmkdir libs; touch libs/kafka-clients-1.jar; echo >>\"$0.calls\"\n" + then
	must(t, os.WriteFile(filepath.Join(dir, maven), []byte(script), 0o755))
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	return filepath.Join(dir, maven+".calls")
}

func wantEntries(t *testing.T, root string, want int) {
	t.Helper()
	entries, _ := os.ReadDir(root)
	if entries = slices.DeleteFunc(entries, func(e os.DirEntry) bool { return e.Name() == "lock" }); len(entries) != want {
		t.Errorf("%s has %v, want %d entries", root, entries, want)
	}
}

func TestConcurrentFetchesRunMavenOnce(t *testing.T) {
	root, calls := emptyCache(t), fakeMaven(t, "sleep 0.2; touch libs/kafka_1.jar")
	must(t, os.MkdirAll(filepath.Join(root, draftPrefix+"killed", Libs), 0o755))
	must(t, os.MkdirAll(filepath.Join(root, "4.4.0"+suffixOf(serverPom), Libs), 0o755)) // emptied
	var all sync.WaitGroup
	for range 4 {
		all.Go(func() {
			if home, err := Fetch(t.Context(), "4.4.0", t.Logf); err != nil || !IsLibs(filepath.Join(home, Libs)) {
				t.Errorf("%s lacks the last jar: %v", home, err)
			}
		})
	}
	all.Wait()
	fetched, _ := Fetched()
	if lines, _ := os.ReadFile(calls); len(lines) != 1 || !slices.Equal(fetched, []string{"4.4.0"}) {
		t.Errorf("%d calls fetched %v", len(lines), fetched)
	}
	wantEntries(t, root, 1)
}

func TestOnlyKafka3GetsReload4j(t *testing.T) {
	emptyCache(t)
	fakeMaven(t, "touch libs/kafka_1.jar; grep -q reload4j pom.xml && touch libs/reload4j.jar; true")
	for version, want := range map[string]bool{"3.9.2": true, "4.0.0": false} {
		home, err := Fetch(t.Context(), version, t.Logf)
		must(t, err)
		if has := hasJar(filepath.Join(home, Libs), "reload4j"); has != want {
			t.Errorf("%s has reload4j: %v", version, has)
		}
	}
	if fetched, _ := Fetched(); !slices.Equal(fetched, []string{"3.9.2", "4.0.0"}) {
		t.Errorf("fetched %v", fetched)
	}
}

func TestCachedJarsWithoutReload4jServeWithoutTheNetwork(t *testing.T) {
	emptyCache(t)
	fakeMaven(t, "touch libs/kafka_1.jar")
	cachedHome, err := FetchPom(t.Context(), serverPom, "3.9.2", t.Logf)
	must(t, err)
	fakeMaven(t, "exit 1")
	if home, err := Fetch(t.Context(), "3.9.2", t.Logf); home != cachedHome {
		t.Errorf("got %q: %v", home, err)
	}
	t.Setenv("PATH", t.TempDir())
	must(t, TryJars("3.9.2"))
}

func TestAFailedFetchLeavesNothing(t *testing.T) {
	for script, want := range map[string]string{
		"echo '[ERROR] Could not find artifact org.apache.kafka:kafka_2.13:jar:4.4.0'; exit 1": "has no Kafka 4.4.0",
		"echo '[INFO] begun'; echo '[ERROR] Connection refused'; exit 1":                       "Maven: Connection refused",
		"echo '[WARNING] The POM for org.apache.kafka:kafka-raft:jar:4.4.0 is invalid'":        "is invalid",
		"echo 'JAVA_HOME is wrong' >&2; exit 1":                                                "JAVA_HOME is wrong",
		"rm -r libs":                                                                           "copied no jars",
	} {
		root := emptyCache(t)
		fakeMaven(t, script)
		if _, err := Fetch(t.Context(), "4.4.0", t.Logf); hinted.Hint(err) == "" || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q and a hint", err, want)
		}
		wantEntries(t, root, 0)
	}
}

func TestAStoppedFetchLeavesNothing(t *testing.T) {
	root, calls := emptyCache(t), fakeMaven(t, "exec sleep 60")
	ctx, stop := context.WithCancel(t.Context())
	go func() {
		defer stop()
		for _, err := os.Stat(calls); err != nil && ctx.Err() == nil; _, err = os.Stat(calls) {
			time.Sleep(time.Millisecond)
		}
	}()
	if _, err := Fetch(ctx, "4.4.0", t.Logf); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
	wantEntries(t, root, 0)
}

func TestOnlyThreeNumbersAreAVersion(t *testing.T) {
	for _, text := range []string{"", "4.4", "v4.4.0", "latest", "4.04.0", "4.4.0\n", "../4.4.0"} {
		if Check(text) == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}
