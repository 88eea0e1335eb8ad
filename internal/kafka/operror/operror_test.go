package operror

import "testing"

// The texts are as released versions stored them.
func TestStoredErrorsKeepTheirClass(t *testing.T) {
	for text, want := range map[string]string{
		"NOT_LEADER_OR_FOLLOWER (6)":                                            "NOT_LEADER_OR_FOLLOWER",
		"awaiting an answer from n2: none within 3s":                            "no answer in time",
		"before anything was sent: no leader of the partition is known":         "no leader known",
		"produce-1 crashed before it had an answer":                             "client crashed",
		"the producer has given up its id, and has no other yet":                "producer id given up",
		"the connection was given up after another request on it had no answer": "connection closed",
		"throttled by a quota":                                                  "throttled by a quota",
		"the connection was closed":                                             "connection closed",
		"something else (really)":                                               "other errors",
		"":                                                                      "no error given",
	} {
		if got := Class([]byte(text)); got != want {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}
