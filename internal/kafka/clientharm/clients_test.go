package clientharm

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"flag"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker"
	"soak/drivers/ports"
	"soak/internal/kafka/kafkarelease"
	"soak/internal/testkit/foreign"
)

// `make client-harm` has the clients check the table. The programs in testdata go on tours of the
// calls that applications make, through a proxy to the reference broker. A program prints its port,
// and takes one line on each connection: "TOUR BOOTSTRAP NAME MILLISECONDS". It answers with what
// it sees. A wrong value is harmless if each client sees the same with it as without it.
var (
	withClients = flag.Bool("clients", false, "check the table with Java's client and librdkafka")
	callWait    = flag.Duration("wait", 15*time.Second, "with -clients: how long a call may take")
)

const javaRelease = "4.4.0"

// tour names a method of both programs.
type tour string

const (
	recordsTour     tour = "records"
	groupTour       tour = "group"
	pairTour        tour = "pair"
	transactionTour tour = "transaction"
	adminTour       tour = "admin"
)

// library is a running program.
type library struct{ name, addr string }

func startLibrary(t *testing.T, name string, command ...string) library {
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Stderr, cmd.SysProcAttr = os.Stderr, &syscall.SysProcAttr{Setpgid: true}
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // with the tours that hang
		_ = cmd.Wait()
	})
	port, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		t.Fatalf("%s does not start; it needs Java 17, and pip install confluent-kafka (PYTHON names the interpreter)", name)
	}
	return library{name, "127.0.0.1:" + strings.TrimSpace(port)}
}

// bench has one broker and both libraries for all tours.
type bench struct {
	broker    string
	admin     *kadm.Client
	libraries []library
	tours     atomic.Int32
	usual     sync.Map // what a library sees on a tour without a wrong value
}

func newBench(t *testing.T) *bench {
	if !*withClients {
		t.Skip("it is for make client-harm")
	}
	home, err := kafkarelease.Fetch(t.Context(), javaRelease, t.Logf)
	if err != nil {
		t.Fatal(err)
	}
	chosen, err := ports.Choose(2)
	if err != nil {
		t.Fatal(err)
	}
	b := &bench{broker: chosen[0].Addr()}
	o := broker.Options{
		ID: 1, Data: t.TempDir(), Listen: b.broker, Advertise: b.broker, Peers: map[int32]string{1: chosen[1].Addr()},
		SessionTimeout: time.Minute, ReplicaLag: time.Minute, ElectionInterval: 2 * time.Minute, Flush: "none", Stdout: io.Discard,
	}
	ctx, stop := context.WithCancelCause(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		if err := broker.Run(ctx, o); err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(func() {
		stop(broker.ErrAtOnce)
		running.Wait()
		chosen[0].Release()
		chosen[1].Release()
	})
	client, err := kgo.NewClient(kgo.SeedBrokers(b.broker))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	b.admin = kadm.NewClient(client)
	jars := filepath.Join(home, kafkarelease.Libs, "*")
	b.libraries = []library{
		startLibrary(t, "Java", "java", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Dlog4j2.level=OFF", "-cp", jars, "testdata/Tours.java"),
		startLibrary(t, "librdkafka", cmp.Or(os.Getenv("PYTHON"), "python3"), "testdata/tours.py"),
	}
	return b
}

// observe returns the lines of one tour, on topics of its own.
func (b *bench) observe(t *testing.T, l library, route tour, quirks ...foreign.Quirk) []string {
	must := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	name := fmt.Sprint("tour-", b.tours.Add(1))
	_, err := b.admin.CreateTopic(t.Context(), 2, 1, nil, name)
	must(err)
	_, err = b.admin.CreateTopic(t.Context(), 1, 1, map[string]*string{"cleanup.policy": new("compact")}, name+"-compacted")
	must(err)
	defer func() { _, _ = b.admin.DeleteTopics(t.Context(), name, name+"-compacted") }() // only to save room

	proxy, err := net.Listen("tcp", "127.0.0.1:0")
	must(err)
	defer proxy.Close()
	var over atomic.Bool
	defer over.Store(true)
	ends := func(req kmsg.Request, next foreign.Handler) (kmsg.Response, error) {
		if over.Load() {
			return nil, foreign.ErrClose
		}
		return next(req)
	}
	port := int64(proxy.Addr().(*net.TCPAddr).Port)
	go foreign.Serve(proxy, b.broker, slices.Concat([]foreign.Quirk{ends}, quirks, []foreign.Quirk{advertising(port), afterTwoElections})...)

	conn, err := net.Dial("tcp", l.addr)
	must(err)
	defer conn.Close()
	must(conn.SetDeadline(time.Now().Add(4 * *callWait)))
	_, err = fmt.Fprintln(conn, route, proxy.Addr(), name, callWait.Milliseconds())
	must(err)
	seen, _ := io.ReadAll(conn) // a tour that hangs lacks its last lines
	return strings.Split(strings.TrimSpace(string(seen)), "\n")
}

// observeUsual wants the same lines twice, as a JVM that has just started may run out of time.
func (b *bench) observeUsual(t *testing.T, l library, route tour) []string {
	var before []string
	for range 5 {
		seen := b.observe(t, l, route)
		t.Logf("%s, without a wrong value: %q", l.name, seen)
		if slices.Equal(seen, before) && seen[len(seen)-1] == "the tour: done" {
			return seen
		}
		before = seen
	}
	return nil
}

// difference is the first line that a wrong value changes; "" if there is none. sent says whether
// the library has got the value at all.
func (b *bench) difference(t *testing.T, l library, route tour, wrong foreign.Quirk) (line string, sent bool) {
	once, _ := b.usual.LoadOrStore(l.name+string(route), sync.OnceValue(func() []string { return b.observeUsual(t, l, route) }))
	usual := once.(func() []string)()
	if usual == nil {
		t.Fatalf("%s does not finish this tour in one way, even without a wrong value", l.name)
	}
	var changed atomic.Bool
	seen := append(b.observe(t, l, route, noting(&changed, wrong)), "no end")
	for i, want := range usual {
		if seen[i] != want {
			return fmt.Sprintf("%s sees %q instead of %q", l.name, seen[i], want), changed.Load()
		}
	}
	return "", changed.Load()
}

// noting sets changed if a quirk changes the bytes of a request or of a response.
func noting(changed *atomic.Bool, quirk foreign.Quirk) foreign.Quirk {
	encode := func(resp kmsg.Response) []byte {
		if resp == nil {
			return nil
		}
		return resp.AppendTo(nil)
	}
	return func(req kmsg.Request, next foreign.Handler) (kmsg.Response, error) {
		asked := req.AppendTo(nil)
		var passedOn, answered []byte
		resp, err := quirk(req, func(req kmsg.Request) (kmsg.Response, error) {
			passedOn = req.AppendTo(nil)
			resp, err := next(req)
			answered = encode(resp)
			return resp, err
		})
		if err == nil && !(bytes.Equal(asked, passedOn) && bytes.Equal(answered, encode(resp))) {
			changed.Store(true)
		}
		return resp, err
	}
}

// compare fails if the libraries contradict the table. Each tour gets a new quirk.
func (b *bench) compare(t *testing.T, route tour, table Consequence, wrong func() foreign.Quirk) {
	var differences []string
	anySent := false
	for _, l := range b.libraries {
		line, sent := b.difference(t, l, route, wrong())
		if line != "" && table.Harm == None { // a busy machine can fail one tour
			line, _ = b.difference(t, l, route, wrong())
		}
		if anySent = anySent || sent; line != "" {
			differences = append(differences, line)
		}
	}
	switch {
	case !anySent:
		t.Error("no client has got the wrong value")
	case (table.Harm == None) != (differences == nil):
		t.Errorf("the table says %s: %s\nthe differences: %s", table.Harm, table.Sentence, strings.Join(differences, "; "))
	case differences != nil:
		t.Log(strings.Join(differences, "; "))
	}
}

func TestClientsBearOutTheTable(t *testing.T) {
	b := newBench(t)
	for _, w := range wrongValues {
		t.Run(w.name(), func(t *testing.T) {
			t.Parallel()
			b.compare(t, w.tour, OfField(w.field()), w.quirk)
		})
	}
	for _, e := range passingErrors() {
		t.Run(e.name, func(t *testing.T) {
			t.Parallel()
			b.compare(t, e.tour, e.table, e.quirk)
		})
	}
}

// It needs no client, so nobody can add a harmless row that the clients never see.
func TestEachHarmlessRowIsTried(t *testing.T) {
	rowOf := func(w wrongValue) int {
		return slices.IndexFunc(fieldTable, func(row fieldRow) bool { return row.covers(w.field()) })
	}
	tried, excused := 0, 0
	for i, row := range fieldTable {
		switch {
		case row.consequence.Harm != None:
		case slices.ContainsFunc(wrongValues, func(w wrongValue) bool { return rowOf(w) == i }):
			tried++
		case untried[row.consequence.Sentence] != "":
			excused++
		default:
			t.Errorf("wrongValues has nothing for the row of %v, %q", row.fields, row.consequence.Sentence)
		}
	}
	t.Logf("%d harmless rows are tried, and %d cannot be; %d wrong values, %d passing errors", tried, excused, len(wrongValues), len(passingErrors()))
}
