package traffic

import (
	"encoding/json"
	"testing"

	"soak/internal/testkit/eachfield"
)

func TestEveryFieldIsWrittenAsByTheStandardLibrary(t *testing.T) {
	for _, r := range []*Record{{Exchange: &Exchange{}}, {Tally: &Tally{}}, {Clock: &Clock{}}} {
		eachfield.Vary(r, func(path string) {
			want, err := json.Marshal(r)
			if got := r.Line(); err != nil || string(got) != string(want) {
				t.Errorf("%s: %v\n got %s\nwant %s", path, err, got, want)
			}
		})
	}
}
