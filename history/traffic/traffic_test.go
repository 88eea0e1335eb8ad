package traffic

import (
	"encoding/json"
	"reflect"
	"testing"

	"soak/history/internal/quickjson"
	"soak/internal/testkit/eachfield"
)

// A field that quickjson does not know would make every run slow, and no other test fail.
func TestEveryFieldTakesTheQuickWay(t *testing.T) {
	for _, r := range []*Record{{Exchange: &Exchange{}}, {Tally: &Tally{}}, {Clock: &Clock{}}} {
		eachfield.Vary(r, func(path string) {
			want, err := json.Marshal(r)
			if got := r.Line(); err != nil || string(got) != string(want) {
				t.Errorf("%s: %v\n got %s\nwant %s", path, err, got, want)
			}
			var back Record
			reader := quickjson.NewReader(want)
			reader.Object(quickjson.FieldsOf(reflect.TypeFor[Record]()), reflect.ValueOf(&back).Elem())
			if !reader.Close() || string(back.Line()) != string(want) {
				t.Errorf("%s: left to encoding/json, or misread: %s", path, want)
			}
		})
	}
}
