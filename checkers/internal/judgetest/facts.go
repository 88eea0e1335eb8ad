package judgetest

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"

	"soak/checkers/internal/judge"
)

// Main is the TestMain of each package of checkers. It checks the facts of every violation that
// any test provokes. A checker that lists no kinds, such as a user's rule, is left alone.
func Main(m *testing.M) {
	var defects sync.Map
	judge.Inspect = func(e *judge.Entry, v judge.Violation) {
		if why := factsDefect(v, e.Kinds); why != "" && e.Kinds != nil {
			defects.LoadOrStore(v.Kind+" of "+e.ID+" "+why, v.Sentence)
		}
	}
	code := m.Run()
	for defect, sentence := range defects.Range {
		fmt.Printf("FAIL: a violation of the kind %s: %s\n", defect, sentence)
		code = 1
	}
	os.Exit(code)
}

func factsDefect(v judge.Violation, required judge.Kinds) string {
	names, known := required[v.Kind]
	if !known {
		return "is not among the kinds of its entry"
	}
	if v.Facts.Term == 0 && strings.Contains(v.Sentence, "in term 0 ") {
		v.Facts.Term = 1 // JSON leaves out the term before the first election
	}
	data, _ := json.Marshal(v.Facts)
	for _, name := range strings.Fields(names) {
		if !strings.Contains(string(data), `"`+name+`":`) {
			return "lacks the fact " + name
		}
	}
	if v.Facts.Took < v.Facts.Bound {
		return "took less than its bound"
	}
	return ""
}
