package consent

import (
	"fmt"
	"strings"
	"testing"
)

func TestConsentCoversEachCommandOfAnApplication(t *testing.T) {
	for command, want := range map[string]string{
		"soak app --input a,b --join -q --json --ordered=false --out x -- my": "[[input a,b] [join true] [ordered false]]",
		"soak app --liveness-probe --read other -- my":                        "[[liveness-probe true] [read other]]",
		"soak --label app --label --read other -- my":                         "[[read other]]",
	} {
		if got := fmt.Sprint(appFlags(strings.Fields(command))); got != want {
			t.Errorf("%s: the digest has %s, want %s", command, got, want)
		}
	}
}
