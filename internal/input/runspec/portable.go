package runspec

import (
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"os"
	"strings"

	"soak/internal/input/localfile"
)

// AnyPath is the value of a portable variable that named a file or folder.
const AnyPath = "a path"

// Portable is the run without where this machine keeps its files. It only serves to tell whether
// two machines were asked the same. The caller adds digests of the profile, settings and server.
func (s Spec) Portable() Spec {
	s.Set, s.To, s.Profile, s.Config = withoutPaths(s.Set), withoutPaths(s.To), "", ""
	s.App.Samples, s.App.Invalid, s.App.Preload = byContent(s.App.Samples), byContent(s.App.Invalid), byContent(s.App.Preload)
	return s
}

func withoutPaths(variables map[string]string) map[string]string {
	variables = maps.Clone(variables)
	for name, value := range variables {
		if _, err := os.Stat(value); err == nil {
			variables[name] = AnyPath
		}
	}
	return variables
}

// byContent takes words of the form FILE or TOPIC=FILE.
func byContent(words []string) (sums []string) {
	for _, word := range words {
		topic, file, _ := strings.Cut(word, "=")
		if sum, read := contentSum(word); read {
			word = sum
		} else if sum, read := contentSum(file); read {
			word = topic + "=" + sum
		}
		sums = append(sums, word)
	}
	return sums
}

func contentSum(path string) (_ string, read bool) {
	sum := sha256.New()
	read = localfile.IsRegular(path) && localfile.Stream(sum, path) == nil
	return hex.EncodeToString(sum.Sum(nil)), read
}
