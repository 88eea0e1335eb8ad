package report

import "testing"

func TestAProducerThatGivesUpItsIDHasNotLostItsConnection(t *testing.T) {
	for text, want := range map[string]string{
		"the producer has given up its id, and has no other yet":                "producer id given up",
		"the connection was given up after another request on it had no answer": "connection closed",
	} {
		if got := errorName([]byte(text)); got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}
