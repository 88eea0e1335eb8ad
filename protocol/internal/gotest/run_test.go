package gotest

import (
	"context"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker"
	"soak/drivers/ports"
	"soak/internal/testkit/foreign"
	"soak/internal/testkit/longtest"
)

// tamper has one defect for each sample.
func tamper(req kmsg.Request, next foreign.Handler) (kmsg.Response, error) {
	if fetch, is := req.(*kmsg.FetchRequest); is {
		fetch.MaxWaitMillis = 0
	}
	resp, err := next(req)
	switch r := resp.(type) {
	case *kmsg.ProduceResponse:
		p := &r.Topics[0].Partitions[0]
		p.BaseOffset = time.Now().UnixNano()
		if p.ErrorCode == kerr.NotLeaderForPartition.Code {
			p.ErrorCode = kerr.UnknownServerError.Code
		}
	case *kmsg.FetchResponse:
		var b kmsg.RecordBatch
		if len(r.Topics) > 0 && b.ReadFrom(r.Topics[0].Partitions[0].RecordBatches) == nil {
			b.FirstSequence = -1
			r.Topics[0].Partitions[0].RecordBatches = b.AppendTo(nil)
		}
	case *kmsg.HeartbeatResponse:
		r.ErrorCode = 0
	case *kmsg.ListGroupsResponse:
		return nil, io.EOF
	}
	return resp, err
}

// startBrokers gives the address of three reference brokers behind a quirk.
func startBrokers(t *testing.T, quirk foreign.Quirk) (addr string) {
	const nodes, patient = 3, time.Minute
	chosen, err := ports.Choose(2 * nodes)
	if err != nil {
		t.Fatal(err)
	}
	peers := map[int32]string{}
	for i := range nodes {
		peers[int32(i+1)] = chosen[nodes+i].Addr()
	}
	ctx, stop := context.WithCancelCause(context.Background())
	var running, ready sync.WaitGroup
	for i := range nodes {
		front, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = front.Close() })
		go foreign.Serve(front, chosen[i].Addr(), quirk)
		addr = front.Addr().String()
		o := broker.Options{
			ID: int32(i + 1), Data: t.TempDir(), Listen: chosen[i].Addr(), Advertise: addr, Peers: peers,
			SessionTimeout: patient, ReplicaLag: patient, ElectionInterval: 2 * patient, Flush: "none", Stdout: io.Discard,
		}
		running.Go(func() {
			if err := broker.Run(ctx, o); err != nil {
				t.Errorf("broker %d: %v", o.ID, err)
			}
		})
		ready.Go(func() { awaitBrokers(t, o.Advertise, nodes) })
	}
	t.Cleanup(func() {
		stop(broker.ErrAtOnce)
		running.Wait()
		for _, p := range chosen {
			p.Release()
		}
	})
	ready.Wait()
	return addr
}

func awaitBrokers(t *testing.T, addr string, nodes int) {
	client, err := kgo.NewClient(kgo.SeedBrokers(addr))
	if err != nil {
		t.Error(err)
		return
	}
	defer client.Close()
	for end := time.Now().Add(time.Minute); time.Now().Before(end); time.Sleep(20 * time.Millisecond) {
		resp, err := kmsg.NewPtrMetadataRequest().RequestWith(t.Context(), client.SeedBrokers()[0])
		if err == nil && len(resp.Brokers) == nodes {
			return
		}
	}
	t.Error("the brokers did not start")
}

// compile builds the samples in a module of their own, with this one's versions.
func compile(t *testing.T) (program string) {
	source, err := Write(samples()...)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	files := map[string][]byte{"bug_test.go": []byte(source)}
	for _, name := range []string{"go.mod", "go.sum"} {
		if files[name], err = os.ReadFile(filepath.Join("..", "..", "..", name)); err != nil {
			t.Fatal(err)
		}
	}
	for name, content := range files {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	build := exec.Command("go", "test", "-c", "-o", "bug.test")
	build.Dir = dir
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return filepath.Join(dir, "bug.test")
}

func TestLongTheTestsFailOnlyOnTheFaultyServer(t *testing.T) {
	longtest.Mark(t)
	var faulty atomic.Bool
	addr := startBrokers(t, func(req kmsg.Request, next foreign.Handler) (kmsg.Response, error) {
		if faulty.Load() {
			return tamper(req, next)
		}
		return next(req)
	})
	program := compile(t)
	expect := func(name, restart, want string) {
		run := exec.Command(program, "-test.v", "-test.run", Test{Name: name}.Function())
		run.Env = append(os.Environ(), "KAFKA_BOOTSTRAP="+addr, "KAFKA_RESTART="+restart)
		out, _ := run.CombinedOutput() // the output says how it ended
		if !strings.Contains(string(out), want) {
			t.Errorf("%s, faulty: %v; want %q:\n%s", name, faulty.Load(), want, out)
		}
	}
	unset := exec.Command(program, "-test.run", "TestRecords")
	unset.Env = append(os.Environ(), "KAFKA_BOOTSTRAP=")
	if out, err := unset.CombinedOutput(); err == nil || !strings.Contains(string(out), "set KAFKA_BOOTSTRAP") {
		t.Errorf("without a server: %v\n%s", err, out)
	}
	var all sync.WaitGroup
	all.Go(func() { expect("retry", "", "set KAFKA_RESTART") })
	for _, test := range samples() {
		all.Go(func() { expect(test.Name, `test "$KAFKA_ACTION" = restart-all`, "--- PASS") })
	}
	all.Wait()
	faulty.Store(true)
	for name, want := range map[string]string{
		"records": "records is [], want [{Offset: 0", "retry": "BaseOffset is", "generation": "want [ILLEGAL_GENERATION",
		"follower": "want [NOT_LEADER", "held": "want no response", "responds": "ListGroups v3: no response",
		"batch": "FirstSequence must not be -1",
	} {
		all.Go(func() { expect(name, "true", want) })
	}
	all.Wait()
}
