package failure

import "testing"

func TestOnlyThePlaceOrTheSameWrongResponseMakesOneDefect(t *testing.T) {
	offset := Facts{Request: "OffsetFetch", Field: "Offset"}
	thrownAt := func(place string) Facts { return Facts{Request: "Metadata", Got: "UNKNOWN_SERVER_ERROR", Place: place} }
	for name, c := range map[string]struct {
		a, b    Facts
		rankOfB Rank
		want    bool
	}{
		"the same field":     {offset, offset, WrongData, true},
		"another field":      {offset, Facts{Request: "OffsetFetch", Field: "Metadata"}, WrongData, false},
		"only one is a loss": {offset, offset, Loss, false},
		"only one is odd":    {offset, Facts{Request: "OffsetFetch", Field: "Offset", Odd: "v1"}, WrongData, false},
		"the same place":     {thrownAt("A.b"), Facts{Place: "A.b"}, Crash, true},
		"another place":      {thrownAt("A.b"), thrownAt("A.c"), WrongData, false},
		"no facts":           {Facts{}, Facts{}, WrongData, false},
	} {
		if got := c.a.SameDefect(WrongData, &c.b, c.rankOfB); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
