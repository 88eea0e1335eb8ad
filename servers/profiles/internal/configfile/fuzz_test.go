package configfile

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"soak/internal/input/yamlfile"
)

// The forms are tested in package profiles, from the file to what a run takes.

func nothingSet(string) (string, bool) { return "", false }

func FuzzParse(f *testing.F) {
	for _, seed := range []string{
		"a.b=1", "export KAFKA_A=\"${B:-${C+x}}\n\" # c\nKAFKA_D\n", "kind: ConfigMap\ndata: {server.properties: a.b=1}\n---\n---\n",
		"services:\n  k: &k !x {image: kafka, environment: [KAFKA_A=$$B]}\n  l: {<<: *k}",
		"All configs for broker 1 are:\n a=1 sensitive=false synonyms={}",
		"{# c #}\na.b={{ x }}\n{% if y %}\n{{ k }}=1\\\n{% endif %}<% end %>", "services: {k: {image: kafka, profiles: [a], scale: '${N:-2}', command: [x]}}",
	} {
		f.Add(seed)
	}
	path := filepath.Join(f.TempDir(), "settings")
	f.Fuzz(func(t *testing.T, text string) {
		if strings.Contains(text, "file") || strings.Contains(text, "include") || strings.Contains(text, "volumes") {
			return // it would open any file of this machine
		}
		_, err := Reader{Kind: "Kafka", At: "spec", OfKafka: true, Lookup: nothingSet}.combine([]inputFile{{path: path, raw: []byte(text)}})
		if _, is := errors.AsType[*yamlfile.Error](err); err != nil && !is {
			t.Errorf("%T: %v", err, err)
		}
	})
}

func TestVariablesThatDoubleAreBounded(t *testing.T) {
	vars, err := parseEnv("f", "A=x\n"+strings.Repeat("A=$A$A\n", 25), nothingSet)
	if err != nil || vars["A"].err == nil {
		t.Errorf("%d bytes, %v", len(vars["A"].text), err)
	}
}
