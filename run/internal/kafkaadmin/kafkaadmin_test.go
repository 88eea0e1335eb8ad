package kafkaadmin

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos"
	"soak/history"
	"soak/workloads/connect"
)

// fakeKafka is two brokers on pipes, and their driver.
type fakeKafka struct {
	sync.Mutex
	supported map[string]levels // by address
	finalized levels
	deaf      bool // it accepts levels, and does not take them
	raised    []string

	replicas        int
	failed, notices bool
	driven          []string
}

func (k *fakeKafka) brokers() Brokers {
	dial := func(_ context.Context, _, addr string) (net.Conn, error) {
		client, server := net.Pipe()
		go k.serve(addr, server)
		return client, nil
	}
	return Brokers{
		Open: func(o ...kgo.Opt) (*kgo.Client, error) { return kgo.NewClient(append(o, kgo.Dialer(dial))...) },
		All:  []connect.Broker{{ID: 1, Address: "a:1"}, {ID: 2, Address: "b:1"}},
	}
}

func (k *fakeKafka) serve(addr string, conn net.Conn) {
	defer conn.Close()
	for {
		var size uint32
		if binary.Read(conn, binary.BigEndian, &size) != nil {
			return
		}
		r := kbin.Reader{Src: make([]byte, size)}
		if _, err := io.ReadFull(conn, r.Src); err != nil {
			return
		}
		req := kmsg.RequestForKey(r.Int16())
		req.SetVersion(r.Int16())
		out := kbin.AppendInt32(make([]byte, 4), r.Int32())
		if r.NullableString(); req.IsFlexible() {
			kmsg.SkipTags(&r)
			if req.Key() != int16(kmsg.ApiVersions) {
				out = append(out, 0)
			}
		}
		if req.ReadFrom(r.Src) != nil {
			return
		}
		out = k.respond(addr, req).AppendTo(out)
		binary.BigEndian.PutUint32(out, uint32(len(out)-4))
		if _, err := conn.Write(out); err != nil {
			return
		}
	}
}

func (k *fakeKafka) respond(addr string, req kmsg.Request) kmsg.Response {
	k.Lock()
	defer k.Unlock()
	resp := req.ResponseKind()
	switch r := resp.(type) {
	case *kmsg.ApiVersionsResponse:
		r.ApiKeys = []kmsg.ApiVersionsResponseApiKey{
			{ApiKey: int16(kmsg.ApiVersions), MaxVersion: 4}, {ApiKey: int16(kmsg.UpdateFeatures), MaxVersion: 1}, {ApiKey: int16(kmsg.DescribeLogDirs), MaxVersion: 4},
		}
		for name, level := range k.supported[addr] {
			r.SupportedFeatures = append(r.SupportedFeatures, kmsg.ApiVersionsResponseSupportedFeature{Name: name, MaxVersion: level})
		}
		for name, level := range k.finalized {
			r.FinalizedFeatures = append(r.FinalizedFeatures, kmsg.ApiVersionsResponseFinalizedFeature{Name: name, MaxVersionLevel: level})
		}
	case *kmsg.UpdateFeaturesResponse:
		u := req.(*kmsg.UpdateFeaturesRequest).FeatureUpdates[0]
		if k.raised = append(k.raised, fmt.Sprint(u.Feature, "=", u.MaxVersionLevel)); !k.deaf {
			k.finalized[u.Feature] = u.MaxVersionLevel
		}
	case *kmsg.DescribeLogDirsResponse:
		second := kmsg.DescribeLogDirsResponseDir{Dir: "/data/log2"}
		if k.failed && k.notices {
			second.ErrorCode = kerr.KafkaStorageError.Code
		} else {
			second.Topics = []kmsg.DescribeLogDirsResponseDirTopic{{Partitions: make([]kmsg.DescribeLogDirsResponseDirTopicPartition, k.replicas)}}
		}
		r.Dirs = []kmsg.DescribeLogDirsResponseDir{{Dir: "/data/log"}, second}
	}
	return resp
}

func (k *fakeKafka) drive(step string, failed bool) ([]history.Evidence, error) {
	k.Lock()
	defer k.Unlock()
	k.driven, k.failed = append(k.driven, step), failed
	return nil, nil
}

func (k *fakeKafka) Inject(context.Context, chaos.Spec) ([]history.Evidence, error) {
	return k.drive("inject", true)
}
func (k *fakeKafka) Heal(context.Context, int) ([]history.Evidence, error) {
	return k.drive("heal", false)
}
func (*fakeKafka) Probe(context.Context, int) ([]history.Evidence, error) { return nil, nil }

// inVirtualTime gives a test a context that ends after a minute, as that of a fault does.
func inVirtualTime(t *testing.T, name string, test func(context.Context, *testing.T)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			test(ctx, t)
			time.Sleep(time.Minute) // for the timers of closed clients
		})
	})
}

func said(evidence []history.Evidence, err error) string {
	var lines []string
	for _, e := range evidence {
		lines = append(lines, e.Phase+": "+e.What)
	}
	return fmt.Sprint(strings.Join(lines, "\n"), "\nerror: ", err)
}

func TestFeaturesRiseAsFarAsAllBrokersSupport(t *testing.T) {
	newest := levels{metadataVersion: 30, "group.version": 1, "transaction.version": 2, "share.version": 1, quorumVersion: 1}
	older := levels{metadataVersion: 25, "group.version": 1, "transaction.version": 2, quorumVersion: 1}
	for _, c := range []struct {
		name         string
		from         levels
		deaf         bool
		raised, says string
	}{
		{"from an old release", levels{metadataVersion: 21}, false, "metadata.version=25 group.version=1 transaction.version=2", "during: every broker shows transaction.version=2, was 0\nerror: <nil>"},
		{"nothing is left", older, false, "", "error: no evidence: every feature has the highest level"},
		{"the brokers do not follow", levels{metadataVersion: 25, "group.version": 1}, true, "transaction.version=2", "error: no evidence: n1 shows transaction.version=0 instead of 2"},
	} {
		inVirtualTime(t, c.name, func(ctx context.Context, t *testing.T) {
			k := &fakeKafka{supported: map[string]levels{"a:1": newest, "b:1": older}, finalized: maps.Clone(c.from), deaf: c.deaf}
			if got := said(NewRaiser(k.brokers()).Inject(ctx, chaos.Spec{ID: 1})); !strings.Contains(got, c.says) || strings.Join(k.raised, " ") != c.raised {
				t.Errorf("it raised %q, and said:\n%s", k.raised, got)
			}
		})
	}
}

func TestOnlyTheBrokerConfirmsAFailedDirectory(t *testing.T) {
	spec := chaos.Spec{ID: 1, Nodes: []int32{2}}
	for _, c := range []struct {
		name     string
		replicas int
		notices  bool
		says     string
		driven   []string
	}{
		{"it notices", 3, true, "during: n2 reports KAFKA_STORAGE_ERROR for its log directory log2\nerror: <nil>", []string{"inject", "heal"}},
		{"it does not", 3, false, "error: no evidence: n2 says that its log directory log2 works", []string{"inject", "heal"}},
		{"the directory is empty", 0, true, "error: no evidence: n2 has no replica", nil},
	} {
		inVirtualTime(t, c.name, func(ctx context.Context, t *testing.T) {
			k := &fakeKafka{replicas: c.replicas, notices: c.notices}
			dirs := &LogDirs{Brokers: k.brokers(), Driver: k, Dir: "log2"}
			if got := said(dirs.Inject(ctx, spec)); !strings.Contains(got, c.says) {
				t.Errorf("it said:\n%s", got)
			}
			if _, err := dirs.Probe(t.Context(), 1); errors.Is(err, chaos.ErrLapsed) == c.notices {
				t.Errorf("the probe: %v", err)
			}
			if _, err := dirs.Heal(t.Context(), 1); err != nil || !slices.Equal(k.driven, c.driven) {
				t.Errorf("the driver did %q, error %v", k.driven, err)
			}
		})
	}
}
