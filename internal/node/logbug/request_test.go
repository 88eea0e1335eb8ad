package logbug

import "testing"

func TestTheRequestThatAnEntryNames(t *testing.T) {
	const resigns = "ERROR Encountered quorum controller fault: incrementalAlterConfigs: event failed"
	const inFetcher = "ERROR Bad data\n\tat a.AbstractFetcherThread.processFetchRequest(A.scala:3)" +
		"\n\tat a.ShutdownableThread.run(ShutdownableThread.java:1)"
	for text, want := range map[string]string{
		"ERROR Unexpected error handling request RequestHeader(apiKey=SHARE_FETCH, apiVersion=1)": "ShareFetch",
		"ERROR Operation streams-group-heartbeat hit an unexpected exception":                     "StreamsGroupHeartbeat",
		"ERROR Bad metadata\n\tat a.ProduceRequest.partitionSizes(ProduceRequest.java:1)":         "Produce",
		"ERROR [ReplicaFetcherThread-0] Error in the producer state" + inLog:                      "",
		"ERROR Unexpected error handling request MetadataRequestData(topics=[])":                  "Metadata",
		resigns:   "IncrementalAlterConfigs",
		inFetcher: "",
	} {
		if e := entryOf(text); e.Request() != want || e.FaultsController() != (text == resigns) {
			t.Errorf("%s: request %q, controller fault %v", text, e.Request(), e.FaultsController())
		}
	}
}
