package kafka_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos"
	"soak/drivers/attached"
	"soak/history"
	"soak/workloads/connect"
)

// idle is a hand that breaks nothing.
type idle struct{}

func (idle) Inject(context.Context, chaos.Spec) ([]history.Evidence, error) { return nil, nil }
func (idle) Probe(context.Context, int) ([]history.Evidence, error)         { return nil, nil }
func (idle) Heal(context.Context, int) ([]history.Evidence, error)          { return nil, nil }
func (idle) HealAll(context.Context) error                                  { return nil }
func (idle) Close(context.Context) error                                    { return nil }

// endangered hears which topic suffers.
type endangered chan string

func (e endangered) Event(ev history.Event) {
	if seen, is := ev.Body.(*history.TopicsSeen); is {
		e <- seen.Endangered
	}
}
func (endangered) Stats(history.NodeMetric) {}

func (e endangered) await(t *testing.T, want string) {
	t.Helper()
	for late := time.After(8 * time.Second); ; {
		select {
		case got := <-e:
			if got == want {
				return
			}
		case <-late:
			t.Fatalf("8 s later, nobody has said that %q suffers", want)
		}
	}
}

// The topics of everybody are watched closely while a broker stands still, or is cut off from the
// others and tells old news.
func TestTopicsAreWatchedWhileABrokerIsBroken(t *testing.T) {
	server, _, owner := guest(t, kfake.NumBrokers(3))
	least := "3"
	create := kmsg.NewPtrCreateTopicsRequest()
	strict := kmsg.NewCreateTopicsRequestTopic()
	strict.Topic, strict.NumPartitions, strict.ReplicationFactor = "strict", 1, 3
	strict.Configs = []kmsg.CreateTopicsRequestTopicConfig{{Name: "min.insync.replicas", Value: &least}}
	create.Topics = append(create.Topics, strict)
	if _, err := create.RequestWith(t.Context(), owner); err != nil {
		t.Fatal(err)
	}
	to, err := connect.Open(t.Context(), connect.Options{Bootstrap: server.ListenAddrs()})
	if err != nil {
		t.Fatal(err)
	}
	topic, err := attached.Rules{}.Plan(t.Context(), to, "0123456789abcdee", "")
	if err != nil {
		t.Fatal(err)
	}
	heard := make(endangered, 100)
	run, err := attached.New(to, topic, &attached.Permit{Hand: idle{}, Before: &attached.State{}, AtOnce: 1}, heard)
	if err != nil {
		t.Fatal(err)
	}
	if err := run.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	heard.await(t, "")

	var lacking [3]atomic.Bool // by the broker that says so
	asked, end := make(chan struct{}, 100), make(chan struct{})
	server.ControlKey(int16(kmsg.Metadata), func(req kmsg.Request) (kmsg.Response, error, bool) {
		server.KeepControl()
		if req.(*kmsg.MetadataRequest).Topics != nil {
			return nil, nil, false
		}
		if server.CurrentNode() == 0 {
			server.SleepControl(func() { <-end })
			return nil, nil, false
		}
		asked <- struct{}{}
		resp := req.ResponseKind().(*kmsg.MetadataResponse)
		said, name := kmsg.NewMetadataResponseTopic(), "strict"
		p := kmsg.NewMetadataResponseTopicPartition()
		p.Leader, p.Replicas, p.ISR = 1, []int32{0, 1, 2}, []int32{0, 1, 2}
		if lacking[server.CurrentNode()].Load() {
			p.ISR = p.ISR[1:]
		}
		said.Topic, said.Partitions = &name, append(said.Partitions, p)
		resp.Topics = append(resp.Topics, said)
		return resp, nil, true
	})
	<-asked // after a second in which broker 0 was waited for
	lacking[1].Store(true)
	heard.await(t, "strict-0")
	if _, err := run.Inject(t.Context(), chaos.Spec{Kind: chaos.Partition, Nodes: []int32{1}}); err != nil {
		t.Fatal(err)
	}
	heard.await(t, "")

	close(end)
	if err := run.Close(t.Context()); err != nil {
		t.Error(err)
	}
}
