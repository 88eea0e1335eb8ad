package run

import (
	"strings"
	"testing"

	"soak/history"
	"soak/protocol/search"
)

func TestASearchReportsLoggedBugsAndNotesTheKnownOnes(t *testing.T) {
	duplicate := &history.LogLine{
		Of: 1, What: history.LoggedBug, CodePlace: "IllegalStateException in AlterConfigsResponse.errors", Line: "Duplicate key orders",
	}
	unknown := &history.LogLine{Of: 2, What: history.LoggedBug, CodePlace: "NullPointerException in Log.read"}
	bugs := &loggedBugs{events: []history.Event{{Body: duplicate}, {Body: unknown}, {Body: duplicate}, {Body: unknown}}}

	var ofKafka search.Report
	bugs.addTo(&ofKafka, &history.Server{Software: "Kafka", Version: "4.4.0", MetadataLog: true})
	if len(ofKafka.Findings) != 1 || !strings.Contains(ofKafka.Findings[0].Signature, "Log.read") {
		t.Errorf("findings on Kafka: %+v", ofKafka.Findings)
	}
	if len(ofKafka.Notes) != 1 || !strings.Contains(ofKafka.Notes[0], "repeated-resource") {
		t.Errorf("notes on Kafka: %q", ofKafka.Notes)
	}

	var ofAnother search.Report
	bugs.addTo(&ofAnother, &history.Server{Software: "Another", Version: "4.4.0"})
	if len(ofAnother.Findings) != 2 || len(ofAnother.Notes) != 0 {
		t.Errorf("on another server: %+v", ofAnother)
	}
}
