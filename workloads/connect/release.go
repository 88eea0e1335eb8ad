package connect

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
)

// Release guesses a broker's release of Apache Kafka from the requests that it knows: "4.3", "" if unknown.
// Patch releases look the same.
func (c *Cluster) Release(broker int32) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	if v := c.versions[broker]; v != nil && hasProducerIDs(v) {
		return releaseIn(v.VersionGuess())
	}
	return ""
}

// hasProducerIDs is true of every Kafka since 0.11. A server without them resembles an older
// release only by what it lacks.
func hasProducerIDs(v *kversion.Versions) bool {
	newest, known := v.LookupMaxKeyVersion(int16(kmsg.InitProducerID))
	return known && newest >= 0
}

// releaseIn finds the release in a guess. One that is newer than all that are known is "at least" the newest of them.
func releaseIn(guess string) string {
	var major, minor int
	for _, form := range []string{"v%d.%d", "at least v%d.%d"} {
		if _, err := fmt.Sscanf(guess, form, &major, &minor); err == nil {
			return fmt.Sprintf("%d.%d", major, minor)
		}
	}
	return ""
}
