package clients

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/history"
	"soak/internal/clientlib"
	"soak/workloads/connect"
	"soak/workloads/workload"
)

// refusingCluster fails each connection. The first one ends the load.
type refusingCluster struct{ endLoad context.CancelFunc }

func (c refusingCluster) FranzOptions() []kgo.Opt {
	return []kgo.Opt{kgo.Dialer(func(context.Context, string, string) (net.Conn, error) {
		c.endLoad()
		return nil, errors.New("refused")
	})}
}

func (c refusingCluster) NewClient(...kgo.Opt) (*kgo.Client, error) {
	return kgo.NewClient(c.FranzOptions()...)
}

func (refusingCluster) Access() (map[int32]string, connect.Access) { return nil, connect.Access{} }

func TestARefusedPreparationIsRecorded(t *testing.T) {
	python := filepath.Join(t.TempDir(), "python")
	if err := os.WriteFile(python, []byte("#!/bin/sh\necho 2.16.0 True\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PYTHON", python)
	load, endLoad := context.WithCancel(t.Context())
	defer endLoad()
	var recorded []*history.ClientCopyOp
	env := &workload.Env{
		Topics: []history.TopicInfo{{Name: "orders"}}, Connector: refusingCluster{endLoad}, Now: func() int64 { return 1 },
		Record: func(op *history.Operation) { recorded = append(recorded, op.Payload().(*history.ClientCopyOp)) },
	}
	a, err := (&settings{Libraries: []string{clientlib.Librdkafka}, Members: 2}).Actor(env)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(a.Run(load), a.Finish(t.Context()), a.Close(t.Context())); err != nil {
		t.Fatal(err)
	}
	if len(recorded) != 1 || !strings.HasPrefix(recorded[0].Unread, "it has not started: listing the brokers") {
		t.Errorf("recorded %+v", recorded)
	}
}

func TestAProgramThatEndsByItselfIsNotedAndRestartedAFewTimes(t *testing.T) {
	var notes []string
	env := &workload.Env{Note: func(format string, args ...any) { notes = append(notes, fmt.Sprintf(format, args...)) }}
	g := javaGroup()
	a := &actor{settings: &settings{Members: 2}, env: env, groups: []*copyGroup{g}}
	broken := clientlib.Library{Name: clientlib.Java, Command: []string{"sh", "-c", "echo it does not compile"}}
	p := &libraryProcess{actor: a, library: broken}
	a.processes = append(a.processes, p)
	for range mostRestarts + 3 {
		if err := p.keepRunning(); err != nil {
			t.Fatal(err)
		}
		if p.cmd == nil {
			continue
		}
		p.ended <- <-p.ended // it awaits the end, and leaves that for the next turn
		if !a.hasEndedProgram(g) {
			t.Error("the server would be blamed for its group")
		}
	}
	if len(notes) != mostRestarts+1 || !strings.HasSuffix(notes[0], "it does not compile") {
		t.Errorf("%d starts gave the notes %q", p.starts, notes)
	}
}
