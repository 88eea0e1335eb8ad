package clients

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/history"
	"soak/internal/kafka/clientlib"
	"soak/internal/text/hinted"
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

type securedCluster struct{ workload.Security }

func TestARefusedPreparationIsRecorded(t *testing.T) {
	withLibrdkafka(t, true)
	load, endLoad := context.WithCancel(t.Context())
	defer endLoad()
	var recorded []*history.ClientCopyOp
	env := &workload.Env{
		Topics: []history.TopicInfo{{Name: "orders"}}, Connector: refusingCluster{endLoad}, Now: func() int64 { return 1 },
		Security: securedCluster{}, // as with any file of settings that has listeners
		Record:   func(op *history.Operation) { recorded = append(recorded, op.Payload().(*history.ClientCopyOp)) },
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
	var leftOut []string
	env.LeaveOut = func(part, _ string, _ ...any) { leftOut = append(leftOut, part) }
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
	if !slices.Equal(leftOut, []string{clientlib.Java}) {
		t.Errorf("it has left out %q", leftOut)
	}
}

// withLibrdkafka leaves the machine only that library, or none.
func withLibrdkafka(t *testing.T, isThere bool) {
	t.Helper()
	python := filepath.Join(t.TempDir(), "python")
	t.Setenv("PYTHON", python)
	t.Setenv("PATH", filepath.Dir(python))
	if !isThere {
		return
	}
	if err := os.WriteFile(python, []byte("#!/bin/sh\necho 2.16.0 True\n"), 0o700); err != nil {
		t.Fatal(err)
	}
}

func TestWithoutAnyLibraryTheWorkloadIsRefused(t *testing.T) {
	withLibrdkafka(t, false)
	err := new(settings).Install(t.Context(), t.Logf)
	if hint := hinted.Hint(err); !strings.Contains(hint, "JDK") || !strings.Contains(hint, "pip install") {
		t.Errorf("%v: %s", err, hint)
	}
	withLibrdkafka(t, true)
	if err := new(settings).Install(t.Context(), t.Logf); err != nil {
		t.Errorf("with one library: %v", err)
	}
}

func TestWhatTheScenarioNamesIsReportedIfItCannotRun(t *testing.T) {
	withLibrdkafka(t, true)
	only := []string{clientlib.Librdkafka}
	noShares := map[history.ClientMode]string{history.ModeShare: "no share groups"}
	noGroups := map[history.ClientMode]string{}
	for _, mode := range history.ClientModes() {
		noGroups[mode] = "no groups"
	}
	for name, c := range map[string]struct {
		settings settings
		whyNot   map[history.ClientMode]string
		want     []string
	}{
		"a missing library": {settings{}, nil, []string{clientlib.Java}},
		"an unnamed mode":   {settings{Libraries: only}, noShares, nil},
		"a named mode":      {settings{Libraries: only, Modes: history.ClientModes()}, noShares, []string{"share"}},
		"all modes":         {settings{Libraries: only}, noGroups, []string{""}},
	} {
		var leftOut []string
		env := &workload.Env{
			Now: func() int64 { return 1 }, Record: func(*history.Operation) {},
			LeaveOut: func(part, _ string, _ ...any) { leftOut = append(leftOut, part) },
		}
		a := &actor{settings: &c.settings, env: env, offer: serverOffer{whyNot: c.whyNot}}
		a.planGroups(a.findLibraries(t.Context()))
		if !slices.Equal(leftOut, c.want) {
			t.Errorf("%s: it has left out %q", name, leftOut)
		}
	}
}
