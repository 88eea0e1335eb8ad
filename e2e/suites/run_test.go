package suites_test

import (
	"bytes"
	"encoding/json"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// suite is a part of a library's tests.
type suite struct {
	pkg   string
	tests []string // tests or subtests; each must pass
	env   []string
	flags []string
	// skips are the tests and subtests that skip themselves, and what the broker lacks for them.
	// Any other skip is a failure.
	skips map[string]string
	// leftOut are those that are not started, and why.
	leftOut map[string]string
}

// result is what became of one of the library's tests.
type result struct {
	action string  // pass, fail or skip; "" if it has not ended
	took   float64 // seconds
	output strings.Builder
}

// run runs the suite from the module cache, and reports each of its tests as a subtest.
func (s suite) run(t *testing.T) {
	args := append([]string{"test", "-json", "-count=1", "-vet=off", "-timeout=8m", "-run=" + exactly(s.tests)}, s.flags...)
	leftOut := slices.Sorted(maps.Keys(s.leftOut))
	if len(leftOut) > 0 {
		args = append(args, "-skip="+exactly(leftOut))
	}
	for _, name := range leftOut {
		t.Run(name, func(t *testing.T) { t.Skip(s.leftOut[name]) })
	}
	cmd := exec.CommandContext(t.Context(), "go", append(args, s.pkg)...)
	var stderr bytes.Buffer
	cmd.Env, cmd.Stderr = slices.Concat(slices.DeleteFunc(os.Environ(), steersSuites), s.env), &stderr
	out, err := cmd.Output()
	results := parse(t, out)
	if err != nil {
		t.Errorf("go test %s: %v\n%s%s", s.pkg, err, &stderr, lastLines(results[""].output.String()))
	}
	delete(results, "")
	for _, name := range slices.Concat(s.tests, slices.Sorted(maps.Keys(s.skips))) {
		if results[name] == nil {
			t.Errorf("%s did not run", name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(results)) {
		t.Run(name, func(t *testing.T) {
			switch r, lacks := results[name], s.skips[name]; {
			case r.action == "skip" && lacks != "":
				t.Skip("the broker does not offer " + lacks)
			case r.action != "pass":
				t.Errorf("its end is %q:\n%s", r.action, lastLines(r.output.String()))
			case lacks != "":
				t.Error("it passes now: take it from the skips")
			default:
				t.Logf("took %.1f s", r.took)
			}
		})
	}
}

// exactly is the pattern of go test for these tests and subtests.
func exactly(names []string) string {
	var patterns []string
	for _, name := range names {
		patterns = append(patterns, "^"+strings.ReplaceAll(regexp.QuoteMeta(name), "/", "$/^")+"$")
	}
	return strings.Join(patterns, "|")
}

// steersSuites reports whether a variable could point a suite to another broker, or change it.
func steersSuites(variable string) bool {
	return strings.HasPrefix(variable, "KGO_") || strings.HasPrefix(variable, "KAFKA_")
}

// parse reads the output of go test -json. What belongs to no test has the name "".
func parse(t *testing.T, out []byte) map[string]*result {
	results := map[string]*result{"": {}}
	for d := json.NewDecoder(bytes.NewReader(out)); d.More(); {
		var e struct {
			Action, Test, Output string
			Elapsed              float64
		}
		if err := d.Decode(&e); err != nil {
			t.Fatalf("reading the output of go test: %v", err)
		}
		if results[e.Test] == nil {
			results[e.Test] = &result{}
		}
		results[e.Test].output.WriteString(e.Output)
		if e.Action == "pass" || e.Action == "fail" || e.Action == "skip" {
			results[e.Test].action, results[e.Test].took = e.Action, e.Elapsed
		}
	}
	return results
}
