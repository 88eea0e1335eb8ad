package foreign

import (
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// named are the quirks that Main knows.
var named = map[string]Quirk{
	"panics":             OnRequest(panicAtVersionNine),
	"commits-race":       OnRequest(panicIfCommitsOverlap),
	"no-segment-bytes":   WithoutSetting("segment.bytes"),
	"no-version-zero":    LayoutOf(kmsg.ApiVersions, 0, 3),
	"no-idempotence":     Without(kmsg.InitProducerID),
	"no-producer-id":     OnResponse(func(resp *kmsg.InitProducerIDResponse) { resp.ProducerID = -1 }),
	"no-groups":          Without(kmsg.JoinGroup, kmsg.SyncGroup, kmsg.Heartbeat, kmsg.LeaveGroup),
	"no-transactions":    Without(kmsg.AddPartitionsToTxn, kmsg.AddOffsetsToTxn, kmsg.TxnOffsetCommit, kmsg.EndTxn),
	"old-api-versions":   ClosesFrom(kmsg.ApiVersions, 5),
	"old-list-offsets":   ClosesFrom(kmsg.ListOffsets, 6),
	"closes-when-named":  ClosesWhenNamed,
	"always-creates":     AlwaysCreates,
	"no-topic-ids":       withoutTopicIDs,
	"one-replica":        Replicas(1),
	"unreadable-create":  LayoutOf(kmsg.CreateTopics, 1, 2),
	"stores-retries":     StoresRetries,
	"one-batch-per-read": OneBatchAFetch,
}

func panicAtVersionNine(req *kmsg.MetadataRequest) {
	if req.Version == 9 {
		panic("a version that nobody has tried")
	}
}

// committing has the OffsetCommits in progress, with their groups.
var committing sync.Map

// panicIfCommitsOverlap needs more commits to one group than a run's consumers send at once.
func panicIfCommitsOverlap(req *kmsg.OffsetCommitRequest) {
	committing.Store(req, req.Group)
	defer committing.Delete(req)
	overlapping := 0
	for _, group := range committing.Range {
		if group == req.Group {
			overlapping++
		}
	}
	if overlapping >= 6 {
		panic("concurrent map writes")
	}
	time.Sleep(50 * time.Millisecond) // so that a busy machine still shows the overlap
}

// Main runs a broker behind the proxy in one process, so that a fault hits both. It returns the
// exit code of broker, which is broker/cli.Main. The arguments are
//
//	QUIRK,QUIRK,… FRONT BACK BROKER-FLAGS…
//
// Clients connect to the address FRONT, and the broker listens on BACK.
func Main(args []string, broker func(args []string, stdout, stderr io.Writer) int) int {
	const usage = 2
	if len(args) < 3 {
		fmt.Fprintln(os.Stderr, "usage: QUIRK,QUIRK,… FRONT BACK BROKER-FLAGS…")
		return usage
	}
	var quirks []Quirk
	for _, name := range strings.FieldsFunc(args[0], func(r rune) bool { return r == ',' }) {
		if stop := stopQuirk(name, args[slices.Index(args, "--data")+1]); stop != nil {
			quirks = append(quirks, stop)
			continue
		}
		if named[name] == nil && name != "none" {
			fmt.Fprintf(os.Stderr, "unknown quirk %q\n", name)
			return usage
		}
		if named[name] != nil {
			quirks = append(quirks, named[name])
		}
	}
	l, err := net.Listen("tcp", args[1])
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return usage
	}
	defer l.Close()
	go Serve(l, args[2], quirks...)
	return broker(append([]string{"--listen", args[2]}, args[3:]...), os.Stdout, os.Stderr)
}
