package gate

import (
	"cmp"
	"time"

	"soak/checkers"
	"soak/history/kafkabugs"
	"soak/internal/knownfile"
	"soak/internal/yamlfile"
)

// readKnownBug reports whether the entry is for known bugs of Kafka.
func (k *Known) readKnownBug(o *yamlfile.Object) bool {
	o.Text("known_bug", &k.KnownBug, "")
	if k.KnownBug == "" {
		return false
	}
	for _, field := range []string{"failure", "signature", "probe", "facts"} {
		if o.Has(field) {
			o.Fail(field, "make two entries", "%s does not go with known_bug", field)
		}
	}
	k.KnownBug = kafkabugs.WithCurrentIDs(k.KnownBug)
	isListed := kafkabugs.Explain(k.KnownBug) != k.KnownBug
	if !isListed && k.KnownBug != knownfile.AllBugs {
		o.Fail("known_bug", "write all, or a name from docs/kafka-bugs.md", "%q is no known bug of Kafka", k.KnownBug)
	}
	return true
}

// knownBugOf is the bug of Kafka whose sign a failure shows; "" if there is none.
func knownBugOf(f *checkers.Failure) string {
	return kafkabugs.WithCurrentIDs(cmp.Or(f.Root.Facts.KnownFlaw, f.Worst.Facts.KnownFlaw))
}

func (k *Known) isForBug(bug string) bool {
	return bug != "" && (k.KnownBug == bug || k.KnownBug == knownfile.AllBugs)
}

func (k *Known) acceptsBug(bug string, now time.Time) bool {
	return k.isForBug(bug) && now.Before(k.Until)
}
