package narrate

import (
	"strings"
	"testing"

	"soak/checkers"
)

func TestASentenceBeginsWithTheTotalOfLostRecords(t *testing.T) {
	for kind, want := range map[string]string{
		"lost-tail":               "2,566 acknowledged records were lost; first, ",
		checkers.KindInconsistent: "at least 2,566 acknowledged records were lost; first, ",
	} {
		v := &checkers.Violation{Kind: kind, Sentence: "n1 acknowledged 9 records", Facts: checkers.Facts{Records: 9}}
		if got := Sentence(&checkers.Failure{Lost: 2566, Worst: checkers.Sighting{Violation: v}}); !strings.HasPrefix(got, want) {
			t.Errorf("got %q", got)
		}
	}
}
