package clientprotocol

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kversion"
)

func TestCheck(t *testing.T) {
	for release, known := range map[string]bool{
		"": true, "2.4": true, "3.9": true, "3.9.2": true, "4.0": true,
		"2.3": false, "0.11.0": false, "3.10": false, "99.0": false, "3": false, "newest": false,
	} {
		if err := Check(release); (err == nil) != known {
			t.Errorf("%q: %v", release, err)
		}
	}
}

func TestTheOldestReleaseWins(t *testing.T) {
	if options := Options("", ""); options != nil {
		t.Errorf("%d options without a limit", len(options))
	}
	for _, c := range [][3]string{{"", "3.9", "3.9"}, {"3.5", "", "3.5"}, {"3.5", "3.9", "3.5"}, {"4.0", "3.9.1", "3.9"}} {
		client, err := kgo.NewClient(Options(c[0], c[1])...) // it connects to nothing until it is used
		if err != nil {
			t.Fatal(err)
		}
		if got := client.OptValue(kgo.MaxVersions).(*kversion.Versions); !got.Equal(kversion.FromString(c[2])) {
			t.Errorf("%q and %q: not the versions of %s", c[0], c[1], c[2])
		}
		client.Close()
	}
}
