package kafka_test

import (
	"context"
	"errors"
	"maps"
	"net"
	"slices"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/drivers/attached"
	"soak/history"
	"soak/workloads/connect"
)

const guestRun = "0123456789abcdef"

type nobody struct{}

func (nobody) Event(history.Event)      {}
func (nobody) Stats(history.NodeMetric) {}

// guest is the driver of a run on a server that a test controls, before its start.
func guest(t *testing.T, opts ...kfake.Opt) (*kfake.Cluster, *attached.Cluster, *kgo.Client) {
	t.Helper()
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	server, err := kfake.NewCluster(append([]kfake.Opt{kfake.NumBrokers(1)}, opts...)...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Close)
	to, err := connect.Open(t.Context(), connect.Options{Bootstrap: server.ListenAddrs()})
	if err != nil {
		t.Fatal(err)
	}
	topic, err := attached.Rules{}.Plan(t.Context(), to, guestRun, "")
	if err != nil {
		t.Fatal(err)
	}
	run, err := attached.New(to, topic, nil, nobody{})
	if err != nil {
		t.Fatal(err)
	}
	owner, err := kgo.NewClient(kgo.SeedBrokers(server.ListenAddrs()...))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(owner.Close)
	return server, run, owner
}

func left(t *testing.T, owner *kgo.Client) []string {
	t.Helper()
	resp, err := kmsg.NewPtrMetadataRequest().RequestWith(t.Context(), owner)
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, topic := range resp.Topics {
		names = append(names, *topic.Topic)
	}
	return names
}

// resetting is a listener whose connections end as those of a process that is killed: with a reset.
type resetting struct{ net.Listener }

func (l resetting) Accept() (net.Conn, error) {
	nc, err := l.Listener.Accept()
	if err == nil {
		err = nc.(*net.TCPConn).SetLinger(0)
	}
	return nc, err
}

// A broker creates the topic, and is killed before it can say so. The client asks again, and the topic is there.
func TestACreationWhoseAnswerIsLost(t *testing.T) {
	server, run, owner := guest(t, kfake.ListenFn(func(network, addr string) (net.Listener, error) {
		l, err := net.Listen(network, addr)
		return resetting{l}, err
	}))
	asked := 0
	server.ControlKey(int16(kmsg.CreateTopics), func(req kmsg.Request) (kmsg.Response, error, bool) {
		if asked++; asked > 1 {
			return nil, nil, false
		}
		server.SleepControl(func() {
			if _, err := req.(*kmsg.CreateTopicsRequest).RequestWith(context.Background(), owner); err != nil {
				t.Error(err)
			}
		})
		return nil, errors.New("the answer is lost"), true
	})
	if err := run.Start(t.Context()); err != nil {
		t.Errorf("the run's own topic was taken for somebody else's: %v", err)
	}
	if err := run.Close(t.Context()); err != nil {
		t.Error(err)
	}
	if names := left(t, owner); len(names) > 0 {
		t.Errorf("left in the cluster: %v", names)
	}
}

// Ctrl-C while the topic is being created: it can be removed only afterwards.
func TestARunThatEndsWhileItsTopicIsCreated(t *testing.T) {
	server, run, owner := guest(t)
	begun, end := make(chan struct{}), make(chan struct{})
	server.ControlKey(int16(kmsg.CreateTopics), func(kmsg.Request) (kmsg.Response, error, bool) {
		close(begun)
		server.SleepControl(func() { <-end })
		server.DropControl()
		return nil, nil, false
	})
	ctx, cancel := context.WithCancel(t.Context())
	started := make(chan error)
	go func() { started <- run.Start(ctx) }()
	<-begun
	cancel()
	var ended atomic.Bool
	time.AfterFunc(200*time.Millisecond, func() {
		ended.Store(true)
		close(end)
	})
	go func() { <-started }()
	if err := run.Close(t.Context()); err != nil {
		t.Error(err)
	}
	if !ended.Load() {
		t.Error("the run was closed before its topic was there to be removed")
	}
	if names := left(t, owner); len(names) > 0 {
		t.Errorf("left in the cluster: %v", names)
	}
}

// A topic that exists is somebody else's, whatever its name.
func TestANameThatExists(t *testing.T) {
	name := attached.TopicPrefix + guestRun + "-records"
	_, run, owner := guest(t, kfake.SeedTopics(1, name))
	if err := run.Start(t.Context()); !errors.Is(err, attached.ErrRefused) {
		t.Errorf("the run began with %v", err)
	}
	if err := run.Close(t.Context()); err != nil {
		t.Error(err)
	}
	if names := left(t, owner); !slices.Equal(names, []string{name}) {
		t.Errorf("left in the cluster: %v", names)
	}
}

// Settings that say how safe records are count, and not those that only fit the other topic: its throttles, and how long
// it keeps records on the brokers' disks beside tiered storage.
func TestATopicThatIsMadeLikeAnother(t *testing.T) {
	server, _, owner := guest(t)
	req := kmsg.NewPtrCreateTopicsRequest()
	payments := kmsg.NewCreateTopicsRequestTopic()
	payments.Topic, payments.NumPartitions, payments.ReplicationFactor = "payments", 1, 1
	for name, value := range map[string]string{"min.insync.replicas": "2", "retention.ms": "604800000", "local.retention.ms": "172800000", "leader.replication.throttled.replicas": "0:1"} {
		config := kmsg.NewCreateTopicsRequestTopicConfig()
		config.Name, config.Value = name, &value
		payments.Configs = append(payments.Configs, config)
	}
	req.Topics = append(req.Topics, payments)
	if _, err := req.RequestWith(t.Context(), owner); err != nil {
		t.Fatal(err)
	}
	to, err := connect.Open(t.Context(), connect.Options{Bootstrap: server.ListenAddrs()})
	if err != nil {
		t.Fatal(err)
	}
	topic, err := attached.Rules{}.Plan(t.Context(), to, guestRun, "payments")
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]string{"min.insync.replicas": "2", "cleanup.policy": "delete", "retention.ms": "86400000", "retention.bytes": "-1"}
	if topic.Replicas != 1 || !maps.Equal(topic.Configs, want) {
		t.Errorf("%d replicas, settings %v", topic.Replicas, topic.Configs)
	}
}

// Who may not delete the topic learns it before the load begins, and not after hours.
func TestATopicThatCouldNotBeRemoved(t *testing.T) {
	t.Run("the user lacks the permission", func(t *testing.T) {
		server, run, _ := guest(t)
		server.ControlKey(int16(kmsg.Metadata), func(req kmsg.Request) (kmsg.Response, error, bool) {
			server.KeepControl()
			if ask := req.(*kmsg.MetadataRequest); !ask.IncludeTopicAuthorizedOperations {
				return nil, nil, false
			}
			resp := req.ResponseKind().(*kmsg.MetadataResponse)
			topic := kmsg.NewMetadataResponseTopic()
			topic.Topic, topic.AuthorizedOperations = req.(*kmsg.MetadataRequest).Topics[0].Topic, 1<<kmsg.ACLOperationWrite|1<<kmsg.ACLOperationDescribe
			resp.Topics = append(resp.Topics, topic)
			return resp, nil, true
		})
		if err := run.Start(t.Context()); !errors.Is(err, attached.ErrRefused) || !errors.Is(err, kerr.TopicAuthorizationFailed) {
			t.Errorf("the run began with %v", err)
		}
		if err := run.Close(t.Context()); err != nil {
			t.Error(err)
		}
	})
	t.Run("the cluster deletes no topics", func(t *testing.T) {
		server, run, owner := guest(t)
		server.ControlKey(int16(kmsg.DeleteTopics), func(req kmsg.Request) (kmsg.Response, error, bool) {
			server.KeepControl()
			resp := req.ResponseKind().(*kmsg.DeleteTopicsResponse)
			topic := kmsg.NewDeleteTopicsResponseTopic()
			topic.Topic, topic.ErrorCode = req.(*kmsg.DeleteTopicsRequest).Topics[0].Topic, kerr.TopicDeletionDisabled.Code
			resp.Topics = append(resp.Topics, topic)
			return resp, nil, true
		})
		if err := run.Start(t.Context()); !errors.Is(err, attached.ErrRefused) {
			t.Errorf("the run began with %v", err)
		}
		if err := run.Close(t.Context()); err != nil {
			t.Error(err)
		}
		if names := left(t, owner); len(names) > 0 {
			t.Errorf("left in the cluster: %v", names)
		}
	})
}

// Ctrl-C while Soak only looks at the cluster ends it at once, and no topic is made.
func TestInterruptingARunBeforeItsLoad(t *testing.T) {
	server, _, owner := guest(t)
	asked, end := make(chan struct{}, 100), make(chan struct{})
	defer close(end)
	server.ControlKey(int16(kmsg.DescribeConfigs), func(kmsg.Request) (kmsg.Response, error, bool) {
		server.KeepControl()
		asked <- struct{}{}
		server.SleepControl(func() { <-end })
		return nil, nil, false
	})
	server.ControlKey(int16(kmsg.CreateTopics), func(kmsg.Request) (kmsg.Response, error, bool) {
		t.Error("a topic was made")
		return nil, nil, false
	})
	run := soakIn(t, t.TempDir(), "run", "--bootstrap", server.ListenAddrs()[0])
	<-asked
	if code := run.interrupt(t); code != 130 {
		t.Errorf("exit code %d, want 130", code)
	}
	if names := left(t, owner); len(names) > 0 {
		t.Errorf("left in the cluster: %v", names)
	}
}

// A second Ctrl-C leaves out the final read, and not the removal of the topic.
func TestASecondCtrlC(t *testing.T) {
	server, _, owner := guest(t, kfake.NumBrokers(3)) // nobody may read followers: the final read tries for some seconds
	run := soakIn(t, t.TempDir(), "run", "--bootstrap", server.ListenAddrs()[0], "--records", "plain")
	run.await(t, "history.jsonl", `"produce":`, 100)
	if err := run.cmd.Process.Signal(syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	run.await(t, "history.jsonl", `"drain":`, 1)
	if code := run.interrupt(t); code != 130 {
		t.Errorf("exit code %d, want 130", code)
	}
	if names := left(t, owner); len(names) > 0 {
		t.Errorf("left in the cluster: %v", names)
	}
}
