package yamlfile

import (
	"strings"
	"testing"
)

func TestEmptyDocumentsHideNothing(t *testing.T) {
	for _, between := range []string{"---\n", "---\n---\n", "---\n# nothing\n---\n", "--- # a\n\n---\n---\n", "...\n---\n...\n---\n", "...\n", "---\nnull\n---\n"} {
		for _, end := range []string{"\n", "\r\n", "\r"} {
			text := strings.ReplaceAll("---\n---\nkind: a\n"+between+"kind: !!str b\n---\n", "\n", end)
			docs, err := Documents("f", []byte(text))
			if err != nil || len(docs) != 2 || docs[0].At("kind").Text() != "a" || docs[1].At("kind").Text() != "b" {
				t.Errorf("%q: %d documents, %v", text, len(docs), err)
			}
		}
	}
}

func TestInvisibleCharactersAreNamed(t *testing.T) {
	for text, want := range map[string]string{
		"a:\u00a01\nb: 2\n":         "f:1:3: a no-break space (U+00A0)",
		"a: 1\nb:\u00a02\n\nc: 3\n": "f:2:3: a no-break space (U+00A0)",
		"a: 1\nb:\u00a02\n":         "f:2:3: a no-break space (U+00A0)",
		"a\u00a0: 1\n":              "f:1:2: a no-break space (U+00A0)",
		"a:\n\u00a0\u00a0b: 1\n":    "f:2:1: a no-break space (U+00A0)",
		"a: {b: 1,\u202fc: 2}\n":    "f:1:10: a no-break space (U+202F)",
		"a: 1\n\u200bb: 2\n":        "f:2:1: a zero-width character (U+200B)",
	} {
		if _, err := Documents("f", []byte(text)); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
	if _, err := Documents("f", []byte("# a\u00a0b\na: 10\u00a0s\nb: |\n  \u00a0c\n")); err != nil {
		t.Errorf("in comments and texts they are no error: %v", err)
	}
}
