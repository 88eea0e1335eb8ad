package logline

import (
	"regexp"
	"slices"
	"testing"
)

func TestTheLongestTextsAreNeeded(t *testing.T) {
	for pattern, want := range map[string][]string{
		`(Pause Full|Full GC) .*->\d+`: {"Pause Full", "Full GC"},
		`Log=\S+, .*Truncating to`:     {"Truncating to"},
		`(?i)fatal`:                    nil,
		`fatal|\d+`:                    nil,
		`(fatal)?`:                     nil,
	} {
		if got := MustCompile(pattern).needed; !slices.Equal(got, want) {
			t.Errorf("%s needs %q, want %q", pattern, got, want)
		}
	}
}

// A line that is wrongly spared would hide a crash.
func FuzzAnswersAreThoseOfRegexp(f *testing.F) {
	f.Add(`(Pause Full|Full GC) .*->(\d+)`, "Full GC x->12")
	f.Add(`(?i)fatal`, "FATAL")
	f.Add(`[Ff]atal|panic`, "Fatal")
	f.Add(`a(long text)*b|`, "")
	f.Add(`a(long text){0,2}b`, "ab")
	f.Add(`x\x{FFFD}`, "x\xff")
	f.Fuzz(func(t *testing.T, pattern, line string) {
		plain, err := regexp.Compile(pattern)
		if err != nil {
			t.Skip()
		}
		wrapped := WithPrefilter(plain)
		if got := wrapped.MatchString(line); got != plain.MatchString(line) {
			t.Errorf("%q matches %q: %t", pattern, line, got)
		}
		if got := wrapped.FindStringSubmatch(line); !slices.Equal(got, plain.FindStringSubmatch(line)) {
			t.Errorf("%q finds %q in %q", pattern, got, line)
		}
	})
}
