package kafkabugs

import (
	"regexp"
	"slices"
	"testing"

	"soak/history"
	"soak/history/failure"
)

func TestEachPatternCompiles(t *testing.T) {
	for _, b := range table {
		for _, s := range b.symptoms {
			if s == (symptom{}) {
				t.Errorf("%s would name every failure", b.ID)
			}
			for _, pattern := range []string{s.kind, s.name, s.request, s.field, s.got, s.place, s.object, s.odd, s.title, s.sent, s.received, s.steps} {
				if _, err := regexp.Compile(pattern); err != nil {
					t.Errorf("%s: %v", b.ID, err)
				}
			}
		}
	}
}

func TestFactsNameTheirBugAndNoNeighbour(t *testing.T) {
	const unknown = "UNKNOWN_SERVER_ERROR"
	const pattern, nullName = "ResourcePattern.<init>", "java.lang.NullPointerException: name"
	const shares = "DescribeShareGroupOffsets"
	const commit = "SnapshottableCoordinator.updateLastCommittedOffset"
	type facts = failure.Facts
	bugs := Of(&history.Server{MetadataLog: true, Version: "4.4.0"})
	for _, c := range []struct {
		want, kind, name string
		facts            facts
	}{
		{"odd-fetch", "", "", facts{Request: "Fetch", Got: unknown, Odd: "odd MinBytes (0), odd SessionID (-1)"}},
		{"", "", "", facts{Request: "Fetch", Got: unknown, Odd: "odd MinBytes (0)"}},
		{"", "", "", facts{Request: "Fetch", Got: unknown}},
		{"", "", "", facts{Request: "FetchSnapshot", Got: unknown, Odd: "odd MaxBytes (-1)"}},
		{"repeated-move", "", "unfinished.reassignments", facts{Odd: "a partition that is named twice", Received: "adds [1] and removes [1]"}},
		{"overridden-move", "", "unfinished.reassignments", facts{Received: "adds [1] and removes [1]"}},
		{"", "", "unfinished.reassignments", facts{Received: "adds [1] and removes []"}},
		{"tiny-index", "crash", "", facts{Odd: "the setting segment.index.bytes=4"}},
		{"", "forgotten", "", facts{Odd: "the setting segment.index.bytes=4"}},
		{"", "crash", "", facts{Odd: "the setting segment.index.bytes=4096"}},
		{"", "crash", "", facts{Odd: "extreme settings"}},
		{"stale-load", "", "", facts{Place: "ConsumerGroup.addPartitionEpochs", Received: "java.lang.IllegalStateException"}},
		{"", "", "", facts{Place: "ConsumerGroup.addPartitionEpochs", Received: "java.lang.NullPointerException"}},
		{"repeated-subtopology", "", "", facts{Request: "StreamsGroupHeartbeat", Got: unknown, Odd: "a subtopology that is named twice"}},
		{"", "", "", facts{Request: "StreamsGroupHeartbeat", Got: unknown, Odd: "a subtopology that is named twice", Place: "Other.place"}},
		{"null-topic", "", "", facts{Request: "Metadata", Got: unknown, Sent: `Topics: [{Topic: "a"}, {}]`}},
		{"", "", "", facts{Request: "Metadata", Got: unknown, Sent: `{Topics: [{Topic: "a"}]}`}},
		{"null-topic", "", "", facts{Request: "Metadata", Place: pattern, Received: nullName}},
		{"null-topic", "", "", facts{Place: pattern, Received: nullName}},
		{"null-topic", "", "", facts{Request: "Metadata", Place: "Topic.detectInvalidTopic", Sent: `{Topics: [{}]}`}},
		{"", "", "", facts{Request: "Metadata", Place: "Topic.detectInvalidTopic", Sent: `{Topics: [{Topic: "a"}]}`}},
		{"", "", "", facts{Request: "DeleteTopics", Place: pattern, Received: nullName}},
		{"odd-share-offsets", "", "", facts{Request: shares, Got: unknown, Odd: "odd Partitions ([-1])"}},
		{"", "", "", facts{Request: shares, Got: unknown, Odd: `odd Topic ("")`}},
		{"", "", "", facts{Request: shares, Got: unknown}},
		{"slow-share-offsets", "", "no-response.odd", facts{Request: shares, Odd: "odd Partitions ([9])"}},
		{"", "", "no-response.plain", facts{Request: shares}},
		{"spaced-group-setting", "", "", facts{Place: "GroupConfig.clampToMax", Received: "java.lang.NumberFormatException"}},
		{"sunken-watermark", "", "", facts{Place: commit, Received: "offset 82 of __share_group_state-0 must be greater than"}},
		{"", "", "", facts{Place: commit, Received: "offset 82 of __share_group_state-0 must be less than"}},
		{"", "", "", facts{Place: commit, Received: "offset 82 of __consumer_offsets-0 must be greater than"}},
		{"", "", "", facts{}},
	} {
		var got string
		if i := slices.IndexFunc(bugs, func(b Bug) bool { return b.ShownBy(Finding{Kind: c.kind, Name: c.name, Facts: c.facts}) }); i >= 0 {
			got = bugs[i].ID
		}
		if got != c.want {
			t.Errorf("%+v is named %q", c, got)
		}
	}
}

func TestFactsNameABugOnlyInItsReleases(t *testing.T) {
	lostError := failure.Facts{Request: "OffsetFetch", Field: "Topics", Odd: "version 1"}
	for version, want := range map[string]string{"4.0.0": "KAFKA-19246", "8.0.0-ccs": "KAFKA-19246", "4.0.2": "", "4.1.0": ""} {
		got := ""
		for _, b := range Of(&history.Server{MetadataLog: true, Version: version}) {
			if b.ShownBy(Finding{Facts: lostError}) {
				got = b.ID
			}
		}
		if got != want {
			t.Errorf("%s: %q", version, got)
		}
	}
}
