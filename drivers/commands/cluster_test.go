package commands

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"soak/chaos"
	"soak/history"
	"soak/internal/testkit/longtest"
)

// files are brokers that are up as long as a file of theirs is there, and answer as long as it is
// empty. The commands are real ones; time is not, and stands still while a command runs.
type files string

func (dir files) file(id int32) string { return filepath.Join(string(dir), fmt.Sprint(id)) }

func (dir files) answers(ctx context.Context, id int32) error {
	text, err := os.ReadFile(dir.file(id))
	if err != nil {
		return errors.New("connection refused")
	}
	if len(text) > 0 {
		ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
		defer cancel()
		<-ctx.Done()
		return ctx.Err()
	}
	return nil
}

// broker has commands that work.
func (dir files) broker(id int32) Broker {
	file := dir.file(id)
	return Broker{ID: id, Kill: "rm " + file, Stop: "rm " + file, Start: "touch " + file, Pause: "echo x >" + file, Resume: "test -e " + file + " && : >" + file}
}

// bubble runs a test with two brokers that are up.
func bubble(t *testing.T, test func(t *testing.T, dir files)) {
	t.Helper()
	dir := files(t.TempDir())
	for id := range int32(2) {
		if err := os.WriteFile(dir.file(id+1), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	synctest.Test(t, func(t *testing.T) { test(t, dir) })
}

func (dir files) cluster(brokers ...Broker) *Cluster {
	return New(Config{Brokers: brokers, Answers: dir.answers})
}

func minute(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(cancel)
	return ctx
}

func told(evidence []history.Evidence) string {
	var out []string
	for _, e := range evidence {
		out = append(out, e.Phase+": "+e.What)
	}
	return strings.Join(out, "\n")
}

func expect(t *testing.T, evidence []history.Evidence, err error, want ...string) {
	t.Helper()
	if got := told(evidence); err != nil || got != strings.Join(want, "\n") {
		t.Errorf("got %s, %v\nwant %s", got, err, strings.Join(want, "\n"))
	}
}

func TestFaults(t *testing.T) {
	for kind, away := range map[string]string{
		chaos.Kill:  "connection refused",
		chaos.Stop:  "connection refused",
		chaos.Pause: "context deadline exceeded",
	} {
		t.Run(kind, func(t *testing.T) {
			bubble(t, func(t *testing.T, dir files) {
				c := dir.cluster(dir.broker(1), dir.broker(2))
				evidence, err := c.Inject(minute(t), chaos.Spec{ID: 7, Kind: kind, Nodes: []int32{2, 1}})
				expect(t, evidence, err, "before: broker 1 answers", "before: broker 2 answers",
					"during: broker 1 does not answer: "+away, "during: broker 2 does not answer: "+away)
				evidence, err = c.Probe(minute(t), 7)
				expect(t, evidence, err, "during: broker 1 does not answer: "+away, "during: broker 2 does not answer: "+away)
				evidence, err = c.Heal(minute(t), 7)
				expect(t, evidence, err, "after: broker 1 answers again", "after: broker 2 answers again")
				evidence, err = c.Heal(minute(t), 7)
				expect(t, evidence, err)
			})
		})
	}
}

func TestFaultsThatAreRefused(t *testing.T) {
	bubble(t, func(t *testing.T, dir files) {
		one, two := dir.broker(1), dir.broker(2)
		one.Kill = "echo no such unit; exit 5"
		one.Stop = "true"
		two.Pause = ""
		c := dir.cluster(one, two)
		for i, f := range []struct {
			kind string
			node int32
			want string
		}{
			{chaos.Kill, 3, "there is no command to kill broker 3"},
			{chaos.Pause, 2, "there is no command to pause broker 2"},
			{chaos.Partition, 1, "there is no command to partition broker 1"},
			{chaos.Kill, 1, "the command kill of broker 1: exit status 5: no such unit"},
			{chaos.Stop, 1, chaos.ErrElsewhere.Error() + ": broker 1 still answers after its command stop: context deadline exceeded"},
		} {
			if _, err := c.Inject(minute(t), chaos.Spec{ID: i, Kind: f.kind, Nodes: []int32{f.node}}); err == nil || !strings.Contains(err.Error(), f.want) {
				t.Errorf("%s of broker %d: %v, want %s", f.kind, f.node, err, f.want)
			}
			if err := c.HealAll(minute(t)); err != nil {
				t.Error(err)
			}
		}
		if _, err := c.Inject(minute(t), chaos.Spec{ID: 10, Kind: chaos.Kill, Nodes: []int32{2}}); err != nil {
			t.Fatal(err)
		}
		for _, s := range []struct {
			id   int
			want string
		}{{10, "injected before"}, {11, "fault 10 on broker 2 has not been healed"}} {
			if _, err := c.Inject(minute(t), chaos.Spec{ID: s.id, Kind: chaos.Kill, Nodes: []int32{2}}); err == nil || !strings.Contains(err.Error(), s.want) {
				t.Errorf("%v, want %s", err, s.want)
			}
		}
		if err := c.Close(minute(t)); err != nil {
			t.Fatal(err)
		}
		if err := dir.answers(t.Context(), 2); err != nil {
			t.Error("a closed cluster leaves a broker down")
		}
		if _, err := c.Inject(minute(t), chaos.Spec{ID: 12, Kind: chaos.Kill, Nodes: []int32{2}}); err == nil {
			t.Error("a closed cluster takes a fault")
		}
	})
}

// A broker that is down already is not hit: its fault would prove nothing. Nor is the one beside
// it.
func TestABrokerThatIsDownIsNotHit(t *testing.T) {
	bubble(t, func(t *testing.T, dir files) {
		c := dir.cluster(dir.broker(1), dir.broker(2))
		if err := os.Remove(dir.file(1)); err != nil {
			t.Fatal(err)
		}
		if _, err := c.Inject(minute(t), chaos.Spec{ID: 1, Kind: chaos.Kill, Nodes: []int32{1, 2}}); err == nil || !strings.Contains(err.Error(), "broker 1 does not answer: connection refused") {
			t.Error(err)
		}
		if err := dir.answers(t.Context(), 2); err != nil {
			t.Error("broker 2 was hit")
		}
		evidence, err := c.Heal(minute(t), 1)
		expect(t, evidence, err)
		if err := dir.answers(t.Context(), 1); err == nil {
			t.Error("a broker was started that no fault had struck")
		}
	})
}

// One that comes back before its time ends the fault. That is a failure of the fault only if nobody
// said that the broker does so.
func TestBrokersThatComeBackByThemselves(t *testing.T) {
	for start, lapses := range map[string]bool{"": false, "true": true} {
		bubble(t, func(t *testing.T, dir files) {
			b := dir.broker(1)
			b.Start = start
			c := dir.cluster(b)
			if _, err := c.Inject(minute(t), chaos.Spec{ID: 1, Kind: chaos.Kill, Nodes: []int32{1}}); err != nil {
				t.Fatal(err)
			}
			back := time.AfterFunc(20*time.Second, func() { _ = os.WriteFile(dir.file(1), nil, 0o600) })
			defer back.Stop()
			if lapses {
				time.Sleep(30 * time.Second)
				synctest.Wait()
				if _, err := c.Probe(minute(t), 1); !errors.Is(err, chaos.ErrLapsed) {
					t.Errorf("%q: %v", start, err)
				}
			}
			evidence, err := c.Heal(minute(t), 1) // waits for it
			expect(t, evidence, err, "after: broker 1 answers again")
			if !lapses {
				evidence, err := c.Probe(minute(t), 1)
				expect(t, evidence, err)
			}
		})
	}
}

// A machine that is ended takes the command's connection with it, and is not there at once to start
// a broker. Nor does a start help that meets a broker which is still shutting down, and calls that
// success.
func TestStartingTakesSeveralTries(t *testing.T) {
	for _, otherwise := range []string{"false", "true"} {
		bubble(t, func(t *testing.T, dir files) {
			b := dir.broker(1)
			b.Kill = "rm " + dir.file(1) + "; exit 255"
			b.Start = fmt.Sprintf("echo x >>%[1]s.tries; if test $(wc -l <%[1]s.tries) = 3; then touch %[1]s; else %[2]s; fi", dir.file(1), otherwise)
			c := dir.cluster(b)
			evidence, err := c.Inject(minute(t), chaos.Spec{ID: 1, Kind: chaos.Kill, Nodes: []int32{1}})
			expect(t, evidence, err, "before: broker 1 answers", "during: broker 1 does not answer: connection refused")
			evidence, err = c.Heal(minute(t), 1)
			expect(t, evidence, err, "after: broker 1 answers again")
		})
	}
}

// A broker that was told to stop may do so when nobody waits for it any more. Healing must not come
// before that.
func TestABrokerThatStopsLate(t *testing.T) {
	bubble(t, func(t *testing.T, dir files) {
		b := dir.broker(1)
		b.Stop = "true"
		c := dir.cluster(b)
		if _, err := c.Inject(minute(t), chaos.Spec{ID: 1, Kind: chaos.Stop, Nodes: []int32{1}}); err == nil {
			t.Fatal("a fault without evidence")
		}
		time.AfterFunc(5*time.Second, func() { _ = os.Remove(dir.file(1)) })
		evidence, err := c.Heal(minute(t), 1)
		expect(t, evidence, err, "after: broker 1 answers again")
		time.Sleep(time.Minute)
		if err := dir.answers(t.Context(), 1); err != nil {
			t.Error("the broker is down after it was healed")
		}
	})
}

func TestABrokerThatCannotBeStarted(t *testing.T) {
	bubble(t, func(t *testing.T, dir files) {
		b := dir.broker(1)
		b.Start = "echo disk full; exit 1"
		c := dir.cluster(b)
		if _, err := c.Inject(minute(t), chaos.Spec{ID: 1, Kind: chaos.Kill, Nodes: []int32{1}}); err != nil {
			t.Fatal(err)
		}
		if _, err := c.Heal(minute(t), 1); err == nil || !strings.Contains(err.Error(), "broker 1 cannot be started again: exit status 1: disk full") {
			t.Error(err)
		}
		if err := os.WriteFile(dir.file(1), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		if err := c.HealAll(minute(t)); err != nil {
			t.Error("after somebody has started it:", err)
		}
	})
}

// Whoever cannot ask the broker runs its commands until they must have worked.
func TestUndo(t *testing.T) {
	longtest.Medium(t)
	bubble(t, func(t *testing.T, dir files) {
		b := dir.broker(1)
		once := func(command string) string { // it fails for a broker that runs
			return "test ! -e " + dir.file(1) + " && " + command
		}
		second := "rm " + dir.file(2) + " && exit 255; " // the first try ends with that
		for name, c := range map[string]struct {
			ended         bool
			resume, start string
			want          string
			down          bool
		}{
			"killed":                            {true, b.Resume, b.Start, "<nil>", false},
			"killed, and it returns by itself":  {true, b.Resume, "", "<nil>", true},
			"the command is the broker":         {true, b.Resume, b.Start + "; sleep 0.05", "<nil>", false},
			"a second start fails":              {true, b.Resume, once(b.Start), "<nil>", false},
			"killed, and out of reach":          {true, b.Resume, "echo no route; exit 255", "exit status 255: no route", true},
			"paused":                            {false, b.Resume, b.Start, "<nil>", false},
			"paused, and out of reach":          {false, "echo no route; exit 255", b.Start, "exit status 255: no route", true},
			"paused, and out of reach at first": {false, second + b.Resume, b.Start, "<nil>", false},
		} {
			broken := b.Pause
			if c.ended {
				broken = b.Kill
			}
			if err := Run(t.Context(), broken); err != nil {
				t.Fatal(err)
			}
			b := Broker{ID: 1, Resume: c.resume, Start: c.start}
			if err := b.Undo(minute(t), c.ended, 10*time.Second, ""); fmt.Sprint(err) != c.want {
				t.Errorf("%s: %v, want %s", name, err, c.want)
			}
			if err := dir.answers(t.Context(), 1); (err != nil) != c.down {
				t.Errorf("%s: after that, %v", name, err)
			}
			if err := os.WriteFile(dir.file(1), nil, 0o600); err != nil {
				t.Fatal(err)
			}
		}
	})
}

// A run may be killed while its command to pause a broker is on its way.
func TestUndoOfAPauseThatComesLate(t *testing.T) {
	longtest.Medium(t)
	bubble(t, func(t *testing.T, dir files) {
		b := dir.broker(1)
		late := time.AfterFunc(3*time.Second, func() { _ = Run(context.Background(), b.Pause) })
		defer late.Stop()
		if err := b.Undo(minute(t), false, 5*time.Second, ""); err != nil {
			t.Error(err)
		}
		if err := dir.answers(t.Context(), 1); err != nil {
			t.Errorf("after that, %v", err)
		}
	})
}

// docker unpause fails for a container that runs, which somebody may have resumed by hand.
func TestUndoWhereTheBrokerAnswers(t *testing.T) {
	longtest.Medium(t)
	l, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			_, _ = c.Write(make([]byte, 4))
			_ = c.Close()
		}
	}()
	ctx, cancel := context.WithCancel(t.Context())
	b := Broker{ID: 1, Resume: "echo not paused; exit 1"}
	if err := b.insist(ctx, b.Resume, false, l.Addr().String()); err != nil {
		t.Error(err)
	}
	cancel()
	if err := b.insist(ctx, b.Resume, false, "127.0.0.1:1"); err == nil {
		t.Error("nobody answered, and it is said to run")
	}
}

// Whoever gives up has not seen a broker's end, and must not say that it runs again.
func TestUndoThatIsGivenUp(t *testing.T) {
	longtest.Medium(t)
	bubble(t, func(t *testing.T, dir files) {
		ctx, cancel := context.WithTimeout(t.Context(), repeatEvery/2)
		defer cancel()
		if err := dir.broker(1).Undo(ctx, true, 40*time.Second, ""); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v", err)
		}
	})
}

// systemctl start works for a broker that then crashes.
func TestUndoOfABrokerThatDoesNotComeUp(t *testing.T) {
	longtest.Medium(t)
	l, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	b := Broker{ID: 1, Start: "true"}
	if err := b.Undo(t.Context(), true, 0, l.Addr().String()); err != nil {
		t.Error(err)
	}
	l.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	if err := b.Undo(ctx, true, 0, l.Addr().String()); err == nil {
		t.Error("nobody listens, and the broker counts as healed")
	}
}
