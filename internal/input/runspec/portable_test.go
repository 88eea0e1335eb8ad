package runspec

import (
	"os"
	"path/filepath"
	"reflect"
	"testing"
)

func TestAPortableRunDependsOnContentsAndNotOnPlaces(t *testing.T) {
	portable := func(sample, heap string) Spec {
		dir := t.TempDir()
		file := filepath.Join(dir, "sample")
		if err := os.WriteFile(file, []byte(sample), 0o600); err != nil {
			t.Fatal(err)
		}
		app := App{Samples: []string{file}, Preload: []string{"orders=" + file}}
		return Spec{Set: map[string]string{"home": dir, "heap": heap}, Config: file, App: app}.Portable()
	}
	first := portable("a", "1g")
	if elsewhere := portable("a", "1g"); !reflect.DeepEqual(first, elsewhere) {
		t.Errorf("in another folder, %+v is %+v", first, elsewhere)
	}
	if reflect.DeepEqual(first, portable("b", "1g")) || reflect.DeepEqual(first, portable("a", "2g")) {
		t.Errorf("%+v hides another sample or variable", first)
	}
}
