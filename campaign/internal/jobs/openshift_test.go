package jobs

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"testing"
)

// OpenShift admits only the ids of a namespace's own range, and fills them in itself.
func TestPodsNameNoUserOrGroupThatOpenShiftRefuses(t *testing.T) {
	fixed := regexp.MustCompile(`(runAsUser|runAsGroup|fsGroup|supplementalGroups)"?:`)
	text, err := new(notebook).session(Work{}).manifest("job", []int{1})
	if err != nil || fixed.Match(text) {
		t.Errorf("%v: %s", err, text)
	}
	pages, _ := filepath.Glob("../../../docs/recipes/*.yaml")
	if len(pages) == 0 {
		t.Fatal("the manual has no recipes")
	}
	for _, page := range pages {
		if text, err = os.ReadFile(page); err != nil {
			t.Fatal(err)
		}
		for _, field := range fixed.FindAllSubmatch(text, -1) {
			if !bytes.Contains(text, []byte("On OpenShift, leave "+string(field[1])+" out")) {
				t.Errorf("%s sets %s, and does not say to leave it out on OpenShift", page, field[1])
			}
		}
	}
}
