package profiles

import (
	"slices"
	"time"

	"soak/internal/input/yamlfile"
	"soak/servers"
)

// settings reads how a user's own settings are laid over the profile's.
func settings(o *yamlfile.Object, s *servers.Settings) {
	o.Text("file", &s.File, "")
	o.Flag("shaped", &s.Shaped)
	o.Text("kind", &s.Kind, "")
	o.Text("at", &s.At, "")
	o.Text("min_isr", &s.MinISR, "")
	o.Text("replication", &s.Replication, "")
	o.Text("unclean", &s.Unclean, "")
	o.Text("session", &s.Session, "")
	o.Text("replica_lag", &s.ReplicaLag, "replica.lag.time.max.ms")
	yamlfile.Values(o, "copies", &s.Copies, word)
	o.Texts("unsaid", &s.Unsaid)
	o.Lists("linked", &s.Linked)
	yamlfile.List(o, "kept", "kept", &s.Kept, func(o *yamlfile.Object, k *servers.Kept) {
		o.Text("why", &k.Why, "")
		yamlfile.Values(o, "keys", &k.Keys, word)
		o.Text("unless", &k.Unless, "")
		o.Flag("swept", &k.Swept)
		if k.Why == "" || len(k.Keys) == 0 {
			o.Fail("", "{why: folders, keys: [log.dirs]}", "why and keys are needed")
		}
	})
	thresholds(o, s)
	o.Object("first_delay", s.FirstDelay != servers.FirstDelay{}, func(o *yamlfile.Object) {
		o.Text("key", &s.FirstDelay.Key, "")
		o.Duration("otherwise", &s.FirstDelay.Otherwise, 0, 0, time.Hour)
	})
	o.Text("segment_ms", &s.Holds.SegmentAge, "log.roll.ms")
	o.Text("segment_bytes", &s.Holds.SegmentSize, "log.segment.bytes")
	o.Text("metadata_segment_ms", &s.Holds.MetadataAge, "metadata.log.segment.ms")
	o.Text("delete_delay_ms", &s.Holds.DeleteDelay, "log.segment.delete.delay.ms")
	if s.File == "" {
		o.Fail("file", "file: server.properties", "file is missing: which of the profile's files takes the settings?")
	}
}

// judged are the settings that a run must know, in the order in which people are told of them.
func judged(s servers.Settings) []string {
	return slices.DeleteFunc([]string{s.MinISR, s.Unclean, s.Replication, s.Session}, func(key string) bool { return key == "" })
}
