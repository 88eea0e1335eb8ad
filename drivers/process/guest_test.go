package process

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"soak/chaos"
	"soak/internal/testkit/longtest"
	"soak/servers"
)

// guest is a server that is not Soak's own: its nodes tell each other one address for each port, and say
// whom they hear. It takes its number, its own three ports, and those at which all nodes are reached.
func guest(args []string) error {
	id, listen, reach := args[0], args[1:4], args[4:]
	if os.Getenv("DEAF") != "" {
		listen = nil
	}
	for i, at := range listen {
		l, err := net.Listen("tcp4", at)
		if err != nil {
			return err
		}
		go serve(l, func(c net.Conn) {
			for buf := make([]byte, 100); ; {
				n, err := c.Read(buf)
				if err != nil {
					return
				}
				if n < 10 { // more is a question of the driver's
					fmt.Printf("heard %s at %d\n", buf[:1], i)
				}
				c.Write([]byte{0, 0, 0, 1, 0})
			}
		})
	}
	if book := os.Getenv("BOOK"); book != "" { // nodes also learn where the others listen
		if err := os.WriteFile(filepath.Join(book, id), []byte(listen[2]), 0o600); err != nil {
			return err
		}
		go func() {
			for ; id == "1"; time.Sleep(20 * time.Millisecond) {
				at, _ := os.ReadFile(filepath.Join(book, "2"))
				if c, err := net.Dial("tcp4", string(at)); err == nil {
					c.Write([]byte("x"))
					io.Copy(io.Discard, c)
				}
			}
		}()
	}
	for i, at := range reach {
		if id == "3" && at == reach[4] {
			continue // n3 has nothing to say to n2 at its port for peers
		}
		go func() {
			for {
				if c, err := net.DialTimeout("tcp4", at, time.Second); err == nil {
					for err == nil {
						_, err = c.Write([]byte(id))
						// A door accepts before the node behind it listens, so only a reply shows that
						// the greeting has arrived.
						if err == nil && os.Getenv("ONCE") != "" {
							if _, err = io.ReadFull(c, make([]byte, 5)); err == nil {
								fmt.Printf("greeted %d at %d\n", i/3+1, i%3)
								io.Copy(io.Discard, c)
								return
							}
						}
						time.Sleep(20 * time.Millisecond)
					}
					c.Close()
				}
				time.Sleep(20 * time.Millisecond)
			}
		}()
	}
	end := make(chan os.Signal, 1)
	signal.Notify(end, syscall.SIGTERM) // before "ready": the signal may follow at once
	fmt.Println("ready", os.Getenv("RELEASE"))
	<-end
	os.Exit(0)
	return nil
}

// buildGuests makes three nodes of a server that is not Soak's own.
func buildGuests(t *testing.T) fixture {
	t.Helper()
	if why := callersHidden(); why != "" {
		t.Skip(why)
	}
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	f := build(t, "run-"+strings.ToLower(strings.ReplaceAll(t.Name(), "/", "-")))
	f.profile = servers.Profile{
		Env:  map[string]string{"RELEASE": "{{.Set.release}}", "AT": "{{range .Nodes}}{{port .Clients}} {{end}}"},
		Set:  map[string]string{"release": "old"},
		Name: "guest", Silent: true, Misused: -1, Ended: []int{0},
		Ports: map[string]int{servers.PortClient: 1, servers.PortPeer: 2, "raft": 3},
		Command: []string{"{{.Program}}", "guest", "{{.ID}}", "{{.Listen.client}}", "{{.Listen.peer}}", "{{.Listen.raft}}",
			"{{(index .Nodes 0).Clients}}", "{{(index .Nodes 0).Peer.peer}}", "{{(index .Nodes 0).Peer.raft}}",
			"{{(index .Nodes 1).Clients}}", "{{(index .Nodes 1).Peer.peer}}", "{{(index .Nodes 1).Peer.raft}}",
			"{{(index .Nodes 2).Clients}}", "{{(index .Nodes 2).Peer.peer}}", "{{(index .Nodes 2).Peer.raft}}"},
		Log: []servers.LogPattern{{Is: "started", Match: regexp.MustCompile("^ready")}},
	}
	next := f.profile
	next.Set = map[string]string{"release": "new"}
	f.profile.Next, f.cluster.cfg.Server = &next, &f.profile
	return f
}

func startGuests(t *testing.T) fixture {
	t.Helper()
	f := buildGuests(t)
	if err := f.Start(f.ctx); err != nil {
		t.Fatal(err)
	}
	return f
}

// A pattern that finds no start in the log is told from a node that does not start.
func TestLongAStartThatTheLogDoesNotTell(t *testing.T) {
	longtest.Mark(t)
	for name, want := range map[string]string{
		"":  ": it answers clients, and its log has no line that matches started: ^steady; its log ends: ",
		"1": ": it has not answered clients within 8s, and its log has no line that matches started: ^steady; its log ends: ready old",
	} {
		t.Run("deaf"+name, func(t *testing.T) {
			f := buildGuests(t)
			f.profile.Env["DEAF"] = name
			f.profile.Log = []servers.LogPattern{{Is: "started", Match: regexp.MustCompile("^steady")}}
			f.profile.StartWithin = 8 * time.Second
			if err := f.Start(f.ctx); err == nil || !strings.HasPrefix(err.Error(), "starting n") || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v", err)
			}
		})
	}
}

// releases are those with which a node has started, in their order.
func (f fixture) releases(t *testing.T, id int32) (all string) {
	t.Helper()
	log, err := os.ReadFile(f.node(id).log)
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(log)) {
		if release, ok := strings.CutPrefix(line, "ready "); ok {
			all += strings.TrimSpace(release) + " "
		}
	}
	return all
}

// A node keeps the release that it was upgraded to, whatever ends it, until it is taken back.
func TestUpgradesOfNodes(t *testing.T) {
	f := startGuests(t)
	for i, s := range []chaos.Spec{{Kind: chaos.Upgrade, Nodes: []int32{2}}, {Kind: chaos.Kill, Nodes: []int32{2}}, {Kind: chaos.Downgrade, Nodes: []int32{2}}} {
		s.ID = i + 1
		f.inject(t, s)
		f.heal(t, s.ID)
	}
	if got := f.releases(t, 2); got != "old new new old " {
		t.Errorf("n2 started with %s", got)
	}
	if got := f.releases(t, 1); got != "old " {
		t.Errorf("n1 started with %s", got)
	}
}

// heard waits for what a node hears from now on, until it is what is wanted.
func (f fixture) heard(t *testing.T, id int32, want ...string) {
	t.Helper()
	slices.Sort(want)
	var got []string
	for f.ctx.Err() == nil {
		info, err := os.Stat(f.node(id).log)
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(200 * time.Millisecond)
		log, err := os.ReadFile(f.node(id).log)
		if err != nil {
			t.Fatal(err)
		}
		got = nil
		for _, line := range bytes.Split(log[info.Size():], []byte("\n")) {
			if who, ok := bytes.CutPrefix(line, []byte("heard ")); ok && !slices.Contains(got, string(who)) {
				got = append(got, string(who))
			}
		}
		slices.Sort(got)
		if slices.Equal(got, want) {
			return
		}
	}
	t.Errorf("n%d hears %q, want %q", id, got, want)
}

// All nodes reach a port at one address, and still each pair can be cut off, in one direction too. A node
// always reaches itself.
func TestLinksBetweenNodesThatTellEachOtherOneAddress(t *testing.T) {
	longtest.Medium(t)
	itself := []string{"2 at 0", "2 at 1", "2 at 2"} // n2 at its port for clients, and at its two others
	withoutOne := append(slices.Clone(itself), "3 at 0", "3 at 2")
	all := append(slices.Clone(withoutOne), "1 at 0", "1 at 1", "1 at 2")
	f := startGuests(t)
	f.heard(t, 2, all...)

	f.inject(t, chaos.Spec{ID: 1, Kind: chaos.OneWay, Nodes: []int32{1}, Parameters: chaos.Parameters{Way: chaos.WayOut}})
	f.heard(t, 2, withoutOne...)
	f.heard(t, 1, "1 at 0", "1 at 1", "1 at 2", "2 at 0", "2 at 1", "2 at 2", "3 at 0", "3 at 1", "3 at 2")
	f.heal(t, 1)
	f.heard(t, 2, all...)

	f.inject(t, chaos.Spec{ID: 2, Kind: chaos.AllApart, Nodes: []int32{1, 2, 3}})
	f.heard(t, 2, itself...)
	if _, err := f.Probe(f.ctx, 2); err != nil {
		t.Error(err)
	}
	f.heal(t, 2)

	e := f.inject(t, chaos.Spec{ID: 3, Kind: chaos.Delay, Nodes: []int32{3}, Parameters: chaos.Parameters{By: 50 * time.Millisecond}})
	if got := strings.Join(names(e, "during"), " "); got != "n1→n3 n2→n3 n3→n1 n3→n2" {
		t.Errorf("it delays %s", got)
	}
	f.heal(t, 3)

	// A node that comes back has another process, and the same links.
	f.inject(t, chaos.Spec{ID: 4, Kind: chaos.Kill, Nodes: []int32{1}})
	f.heard(t, 2, withoutOne...)
	f.heal(t, 4)
	f.heard(t, 2, all...)
	f.inject(t, chaos.Spec{ID: 5, Kind: chaos.Bridge, Nodes: []int32{1, 2}})
	f.heard(t, 2, withoutOne...)
	f.heal(t, 5)
}
