package kafkabugs

import (
	"regexp"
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
			for _, pattern := range []string{s.kind, s.name, s.request, s.field, s.got, s.place, s.object, s.odd, s.title, s.sent, s.received, s.steps, s.after} {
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
		{"null-topic", "", "", facts{Place: "Topic.detectInvalidTopic", Received: nullName}},
		{"", "", "", facts{Request: "CreateTopics", Place: "Topic.detectInvalidTopic", Received: nullName}},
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
		if got := nameOf(Finding{Kind: c.kind, Name: c.name, Facts: c.facts}); got != c.want {
			t.Errorf("%+v is named %q", c, got)
		}
	}
}

// nameOf is the first bug of Kafka 4.4.0 that a finding shows; "" if there is none.
func nameOf(f Finding) string {
	for _, b := range Of(&history.Server{MetadataLog: true, Version: "4.4.0"}) {
		if b.ShownBy(f) {
			return b.ID
		}
	}
	return ""
}

func TestThePlaceNamesABugWhateverWasOdd(t *testing.T) {
	const illegal, missing = "java.lang.IllegalArgumentException", "java.util.NoSuchElementException"
	for _, c := range []struct{ want, request, odd, place, thrown string }{
		{"unknown-operation", "IncrementalAlterConfigs", "odd Op (9)", "", ""},
		{"appended-rate", "IncrementalAlterConfigs", "odd Op (2)", "ConfigAdminManager.listType", missing},
		{"", "IncrementalAlterConfigs", "odd Op (2)", "Other.place", missing},
		{"odd-acl-pattern", "CreateACLs", "odd PermissionType (1)", "", ""},
		{"odd-acl-pattern", "CreateACLs", "odd PermissionType (1)", "AccessControlEntry.<init>", illegal},
		{"odd-acl-pattern", "CreateACLs", "odd fields", "ResourcePattern.<init>", illegal},
		{"", "CreateACLs", "odd ResourceType (1)", "AclControlManager.createAcls", illegal},
		{"odd-isolation", "Fetch", "odd IsolationLevel (7), odd MaxBytes (-1)", "IsolationLevel.forId", illegal},
		{"odd-fetch", "Fetch", "odd IsolationLevel (1), odd MaxBytes (-1)", "LogSegment.read", illegal + ": Invalid max size -1"},
		{"", "Produce", "odd batch.Records", "UnifiedLog.append", "java.lang.NullPointerException"},
		{"", "Produce", "odd Records (null)", "UnifiedLog.append", "java.lang.NullPointerException"},
	} {
		f := Finding{Kind: "wrong-error"}
		f.Request, f.Got, f.Odd = c.request, "UNKNOWN_SERVER_ERROR", c.odd
		f.Place, f.Received = c.place, c.thrown
		if got := nameOf(f); got != c.want {
			t.Errorf("%+v is named %q", c, got)
		}
	}
}

func TestAnEarlierOddRequestNamesOnlyTheHarmThatItIsKnownToDo(t *testing.T) {
	const join, alter = "an earlier JoinGroup with ", "an earlier AlterShareGroupOffsets with "
	const stays, lost = "still shows what it has removed", "does not show it"
	for _, c := range []struct{ want, name, request, odd, title string }{
		{"odd-join", "no-response.JoinGroup", "JoinGroup", join + "odd Group, odd Metadata", ""},
		{"odd-join", "no-response.odd-JoinGroup", "JoinGroup", "odd Reason; " + join + "odd Metadata", ""},
		{"", "no-response.JoinGroup", "JoinGroup", join + "odd Reason", ""},
		{"", "no-response.JoinGroup", "JoinGroup", "an earlier OffsetCommit with odd Metadata", ""},
		{"", "no-response.JoinGroup", "JoinGroup", "", ""},
		{"undeletable-share-group", "undescribed.share-offsets", "", alter + "odd Partition", stays},
		{"", "undescribed.share-offsets", "", alter + "odd Partition", lost},
		{"", "undescribed.share-offsets", "", alter + "odd StartOffset", stays},
		{"", "unknown-error.Produce", "Produce", "an earlier Produce with odd batch.Records", ""},
	} {
		f := Finding{Name: c.name}
		f.Request, f.Got, f.Odd, f.Title = c.request, "UNKNOWN_SERVER_ERROR", c.odd, c.title
		if got := nameOf(f); got != c.want {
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
