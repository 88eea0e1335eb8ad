package main

import (
	"strings"
	"testing"
)

func TestRatiosAreOfTheMediansOfTheSameFigure(t *testing.T) {
	ours, theirs := &table{of: "new"}, &table{of: "old"}
	for _, v := range []float64{90, 10, 30} {
		ours.add("rate", v, "/s", 0)
	}
	ours.add("only ours", 1.5, "ms", 1)
	theirs.add("only theirs", 7, "ms", 0)
	theirs.add("rate", 20, "/s", 0)

	var got strings.Builder
	ours.printBeside(&got, theirs)
	const want = `
| what | new | old | ratio |
|---|---|---|---|
| rate | 30 /s (10–90) | 20 /s | 1.50 |
| only ours | 1.5 ms | – | – |
`
	if got.String() != want {
		t.Errorf("got %s\nwant %s", got.String(), want)
	}
}
