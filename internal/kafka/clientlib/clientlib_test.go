package clientlib

import (
	"os"
	"path/filepath"
	"testing"
)

// runtimeThatPrints writes a program of that name, and returns its file.
func runtimeThatPrints(t *testing.T, name, output string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(file, []byte("#!/bin/sh\necho '"+output+"'\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	return file
}

func TestOnlyAJDKThatCanCompileTheProgramCounts(t *testing.T) {
	for modules, want := range map[string]bool{
		"jdk.compiler@17.0.9":  true,
		"jdk.compiler@25":      true,
		"jdk.compiler@11.0.21": false,
		"java.base@21":         false,
	} {
		t.Setenv("PATH", filepath.Dir(runtimeThatPrints(t, "java", modules)))
		if got := HasJDK(t.Context()); got != want {
			t.Errorf("%s: got %v", modules, got)
		}
	}
}

func TestLibrdkafkaHasTheModesOfItsVersion(t *testing.T) {
	type abilities struct{ isMissing, isPinned, hasKIP848, hasShareGroups bool }
	for output, want := range map[string]abilities{
		"2.16.0 True":  {isPinned: true, hasKIP848: true, hasShareGroups: true},
		"2.12.1 False": {hasKIP848: true},
		"2.3.0 False":  {},
		"1.8.2 False":  {isMissing: true},
		"":             {isMissing: true},
	} {
		t.Setenv("PYTHON", runtimeThatPrints(t, "python", output))
		l := Find(t.Context(), Librdkafka)
		if got := (abilities{l.Missing != "", l.IsPinned, l.HasKIP848, l.HasShareGroups}); got != want {
			t.Errorf("%q: got %+v", output, got)
		}
	}
}
