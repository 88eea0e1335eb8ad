package probe

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/clientharm"
	"soak/internal/testkit/foreign"
	"soak/internal/testkit/longtest"
)

func summaries(results []Result) (list []string) {
	for _, x := range results {
		list = append(list, fmt.Sprint(x.Name, " ", x.Outcome, " ", x.Harm))
	}
	return list
}

func fetchCode(from, to *kerr.Error) foreign.Quirk {
	return fetchedPartitions(func(_ int16, p *kmsg.FetchResponseTopicPartition) {
		if p.ErrorCode == from.Code {
			p.ErrorCode = to.Code
		}
	})
}

// deletesNothing acknowledges the deletion of a missing topic, which harms nobody.
var deletesNothing = foreign.OnResponse(func(resp *kmsg.DeleteTopicsResponse) { resp.Topics[0].ErrorCode = 0 })

// staleAborts lists an old abort in each response, as if its producer were still aborting.
func staleAborts() foreign.Quirk {
	return foreign.OnResponse(func(resp *kmsg.FetchResponse) {
		for _, t := range resp.Topics {
			var b kmsg.RecordBatch
			if p := &t.Partitions[0]; b.ReadFrom(p.RecordBatches) == nil && b.FirstOffset > 0 {
				p.AbortedTransactions = []kmsg.FetchResponseTopicPartitionAbortedTransaction{{ProducerID: b.ProducerID}}
			}
		}
	})
}

func TestWrongResultsAreListedByTheirHarm(t *testing.T) {
	longtest.Medium(t)
	t.Parallel()
	var failed atomic.Bool
	failsOnce := fetchedPartitions(func(_ int16, p *kmsg.FetchResponseTopicPartition) {
		if !failed.Swap(true) {
			p.ErrorCode = kerr.LeaderNotAvailable.Code
		}
	})
	oldOffsets := foreign.OnResponse(func(resp *kmsg.ListOffsetsResponse) {
		if resp.Version == 1 {
			resp.Topics[0].Partitions[0].Offset = 1
		}
	})
	r := start(t, 1, staleAborts(), deletesNothing, failsOnce, oldOffsets, fetchCode(kerr.OffsetOutOfRange, kerr.UnknownServerError)).full(t)
	want := []string{"txn-commit wrong data", "fetch-beyond-end wrong hang", "passing-error wrong failure", "list-offsets wrong data"}
	if got := summaries(r.WorstFirst()); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := lines(r, Wrong); !strings.Contains(got[len(got)-1], "its list of aborted transactions is wrong") {
		t.Errorf("the hidden records are not explained: %q", got)
	}
	for _, want := range []string{"delete-missing-topic differs none", "txn-abort works ", "txn-fenced-records works "} {
		if !slices.Contains(summaries(r.Results), want) {
			t.Errorf("no %q in %q", want, summaries(r.Results))
		}
	}
}

// withoutAborts has Fetch return nothing after an abort: for good, or only while the log ends with
// the abort's marker.
func withoutAborts(forGood bool) foreign.Quirk {
	return fetchedPartitions(func(_ int16, p *kmsg.FetchResponseTopicPartition) {
		if len(p.AbortedTransactions) == 0 {
			return
		}
		endsWithMarker := p.HighWatermark == p.AbortedTransactions[0].FirstOffset+perWrite+1
		if forGood || endsWithMarker {
			p.RecordBatches, p.AbortedTransactions = nil, nil
		}
	})
}

func TestAFetchWithoutAbortedRecordsLosesNoData(t *testing.T) {
	longtest.Medium(t)
	for want, forGood := range map[string]bool{"txn-abort wrong failure": false, "txn-abort wrong hang": true} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			c := start(t, 1, withoutAborts(forGood))
			c.Only, c.Timeout = "txn-abort", 5*time.Second
			if got := summaries(c.full(t).WorstFirst()); !slices.Equal(got, []string{want}) {
				t.Errorf("got %q", got)
			}
		})
	}
}

// A row that becomes harmless would turn a lost, damaged or misplaced record into a pass.
func TestWrongRecordsStayWrong(t *testing.T) {
	for _, w := range []wrongField{
		{kmsg.Fetch, "Records", clientharm.Missing}, {kmsg.Fetch, "Records", clientharm.Extra},
		{kmsg.Fetch, "Key", clientharm.Other}, {kmsg.Fetch, "Value", clientharm.Other}, {kmsg.Fetch, "Time", clientharm.Unset},
		{kmsg.Fetch, "Batches", clientharm.Other}, {kmsg.Fetch, "Progress", clientharm.Missing}, {kmsg.Fetch, "HighWatermark", clientharm.Other},
		{kmsg.Produce, "Records", clientharm.Extra}, {kmsg.Produce, "Response", clientharm.Extra},
		{kmsg.Produce, "BaseOffset", clientharm.Lower}, {kmsg.Produce, "BaseOffset", clientharm.Unset},
		{kmsg.ListOffsets, "Offset", clientharm.Lower}, {kmsg.ListOffsets, "Offset", clientharm.Higher},
		{kmsg.OffsetFetch, "Offset", clientharm.Other}, {kmsg.OffsetFetch, "Offset", clientharm.Extra},
		{kmsg.InitProducerID, "ProducerID", clientharm.Lower}, {kmsg.InitProducerID, "ProducerID", clientharm.Unset},
		{kmsg.ApiVersions, "ApiKeys", clientharm.Empty},
	} {
		if c := w.consequence(nil); c.Harm.Rank() > clientharm.Failure.Rank() {
			t.Errorf("%s of %s: %v", w.name, w.request.Name(), c)
		}
	}
	if c := listsMissingTopic(); c.Harm != clientharm.Failure {
		t.Errorf("a topic that should not exist: %v", c)
	}
}

func TestOneCheckRunsAlone(t *testing.T) {
	longtest.Medium(t)
	t.Parallel()
	var joins atomic.Int32
	c := start(t, 1, deletesNothing, foreign.OnRequest(func(*kmsg.JoinGroupRequest) { joins.Add(1) }))
	c.Only, c.Exact = "delete-missing-topic", true
	if got := summaries(c.full(t).Results); !slices.Equal(got, []string{"delete-missing-topic wrong none"}) || joins.Load() > 0 {
		t.Errorf("%q, after %d joins", got, joins.Load())
	}
	c = start(t, 1, foreign.Without(kmsg.InitProducerID))
	c.Only = "old-epoch"
	if got := lines(c.full(t), NotTested); len(got) != 1 || !strings.Contains(got[0], "it builds on producer-id, which is not offered") {
		t.Errorf("%q", got)
	}
	c.Only = "old-epoc"
	if _, err := Full(t.Context(), c.Server); err == nil {
		t.Error("an unknown name is taken")
	}
}

func TestLongEachCheckWorksAlone(t *testing.T) {
	longtest.Mark(t)
	c := start(t, 1)
	for i, x := range c.full(t).Results {
		c.Only, c.Prefix = x.Name, fmt.Sprint("soak-", i, "-")
		if got := summaries(c.full(t).Results); x.Name == "other-checks" || !slices.Contains(got, summaries([]Result{x})[0]) {
			t.Errorf("%s, %s alone: %q", x.Area, x.Check, got)
		}
	}
}

func TestLongTheGoTestsFailOnlyOnTheFaultyServer(t *testing.T) {
	longtest.Mark(t)
	c := start(t, 1, staleAborts(), foreign.StoresRetries, foreign.AlwaysCreates, foreign.LayoutOf(kmsg.CreateTopics, 3, 1),
		fetchCode(kerr.OffsetOutOfRange, kerr.UnknownServerError),
		foreign.OnResponse(func(resp *kmsg.OffsetCommitResponse) { resp.Topics[0].Partitions[0].ErrorCode = 0 }),
		foreign.OnResponse(func(resp *kmsg.JoinGroupResponse) {
			if resp.Version == 4 {
				resp.LeaderID = "nobody"
			}
		}),
		foreign.OnResponse(func(resp *kmsg.ListOffsetsResponse) {
			if resp.Version == 4 { // the general expectation must do for this
				resp.Topics[0].Partitions[0].Partition = 7
			}
		}))
	c.Tests = true
	r := c.full(t)
	dir := t.TempDir()
	files := map[string][]byte{"bug_test.go": []byte(r.Tests)}
	for _, name := range []string{"go.mod", "go.sum"} {
		files[name], _ = os.ReadFile(filepath.Join("..", "..", name)) // the build fails without it
	}
	for name, content := range files {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	build := exec.Command("go", "test", "-c", "-o", "bug.test")
	build.Dir = dir
	if out, err := build.CombinedOutput(); err != nil || r.Count(Wrong) < 10 {
		t.Fatalf("%q: %v\n%s", lines(r, Wrong), err, out)
	}
	for _, x := range r.WorstFirst() {
		if x.Test == "" {
			t.Fatalf("%s has no test", x.Name)
		}
	}
	for _, want := range []string{"--- FAIL", "--- PASS"} {
		var all sync.WaitGroup
		for _, x := range r.WorstFirst() {
			all.Go(func() {
				run := exec.Command(filepath.Join(dir, "bug.test"), "-test.v", "-test.run", "^"+x.Test+"$")
				run.Env = append(os.Environ(), "KAFKA_BOOTSTRAP="+c.Bootstrap[0])
				if out, _ := run.CombinedOutput(); !strings.Contains(string(out), want) { // the output says how it ended
					t.Errorf("%s: want %s:\n%s", x.Name, want, out)
				}
			})
		}
		all.Wait()
		c.honest.Store(true)
	}
}

func TestDroppedMetadataIsWrongUnlessTheProfileSaysSo(t *testing.T) {
	t.Parallel()
	c := start(t, 1, foreign.OnRequest(func(r *kmsg.OffsetCommitRequest) { r.Topics[0].Partitions[0].Metadata = nil }))
	c.Only = "commit-metadata"
	wantFlawed(t, c.full(t), "commit-metadata wrong data")
	c.Prefix, c.Stated.NoCommitMetadata = "soak-again-", true
	if r := c.full(t); r.Count(Differs) != len(r.Results) {
		t.Errorf("%+v", r.Results)
	}
}

func TestAPromisedAreaThatIsNotOfferedIsNotTested(t *testing.T) {
	p := &prober{ctx: t.Context()}
	p.Promised = []Area{Groups, Idempotence}
	p.report.Abilities = Abilities{Idempotence: Ability{Outcome: Works}, Groups: Ability{Outcome: NotOffered}, Transactions: Ability{Outcome: NotOffered}}
	p.requirePromised()
	if got := p.report.Results; len(got) != 1 || got[0].Area != Groups || got[0].Outcome != NotTested {
		t.Errorf("%+v", got)
	}
}

func TestATimeoutOfClientLibrariesMustNotBeRefused(t *testing.T) {
	c := start(t, 1, func(req kmsg.Request, next foreign.Handler) (kmsg.Response, error) {
		if init, is := req.(*kmsg.InitProducerIDRequest); is && init.TransactionTimeoutMillis > 900_000 {
			return &kmsg.InitProducerIDResponse{Version: init.Version, ErrorCode: kerr.InvalidTransactionTimeout.Code}, nil
		}
		return next(req)
	})
	c.Only = "producer-id-timeouts"
	if got := lines(c.full(t), Wrong); len(got) != 1 || !strings.Contains(got[0], "that Java's producer sends") {
		t.Errorf("%q", got)
	}
}
