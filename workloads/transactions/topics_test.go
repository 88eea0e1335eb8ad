package transactions

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"soak/history"
	"soak/workloads/transactions/internal/script"
	"soak/workloads/workload"
)

func TestATopicThatCannotBeCreatedIsTriedToTheEndAndFailsNoRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client, err := kgo.NewClient(kgo.Dialer(func(context.Context, string, string) (net.Conn, error) { return nil, errors.New("busy") }))
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		var note string
		topics := []history.TopicInfo{{Name: "txn", Partitions: 1}}
		env := &workload.Env{Topics: topics, LeaveOut: func(_, format string, args ...any) { note = fmt.Sprintf(format, args...) }}
		a := &actor{Config: new(script.Config), env: env, client: client, admin: kadm.NewClient(client), topics: topics, started: make(chan struct{})}
		load, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
		defer cancel()
		if err := a.Run(load); err != nil || load.Err() == nil || !strings.Contains(note, "txn could not be created") {
			t.Errorf("it has ended with %v while the load had %v, and notes %q", err, load.Err(), note)
		}
		if err := a.Finish(t.Context()); err != nil {
			t.Error(err)
		}
	})
}
