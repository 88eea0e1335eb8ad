package kafkafacts

import (
	"slices"
	"testing"
)

// A release that was added without make kafka-facts would have none.
func TestEachReleaseHasItsFacts(t *testing.T) {
	for _, r := range All() {
		if r.Java == 0 || len(r.Broker) < 200 || len(r.Topic) < 25 || r.NewestMetadata().Name[:3] != r.Version[:3] {
			t.Errorf("%s: Java %d, %d settings, %d of topics, %+v", r.Version, r.Java, len(r.Broker), len(r.Topic), r.NewestMetadata())
		}
	}
}

func TestAFactHoldsOnlyForItsReleases(t *testing.T) {
	const key = "log.segment.bytes"
	if old, now := Of("3.9.0").Broker[key].Nearest("524288"), Of("4.0.1").Broker[key].Nearest("524288"); old != "" || now != "1048576" {
		t.Errorf("half a MiB becomes %q on 3.9, and %q on 4.0", old, now)
	}
	if last := LastWith("log.message.format.version"); last.Version != "3.9.2" {
		t.Errorf("it was last in %s", last.Version)
	}
}

func TestUnknownReleasesAreRefused(t *testing.T) {
	for _, version := range []string{"", "3.9", "3.2.3", "9.0.0", "4.4.0; ls"} {
		if _, err := Find(version); err == nil {
			t.Errorf("%q was found", version)
		}
	}
}

func FuzzParseRefusals(f *testing.F) {
	f.Add("SLF4J: no logger\nrefused\t1\tkey\twhy\nrefused\t2\t\tno such file\nvalidated\n")
	f.Fuzz(func(t *testing.T, output string) {
		refusals, _ := parseRefusals(output, 2)
		if slices.ContainsFunc(refusals, func(r Refusal) bool { return r.File < 0 || r.File > 1 }) {
			t.Errorf("got %+v", refusals)
		}
	})
}
