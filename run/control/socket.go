package control

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"time"

	"soak/chaos/scenario"
	"soak/history"
)

// Bounds of the protocol.
const (
	maxRequest  = 64 << 10         // bytes of a request
	maxReply    = 16 << 20         // bytes of a reply
	maxCallers  = 16               // connections at one time
	requestTime = 5 * time.Second  // for a request to come in, or a reply to go out
	callTime    = 60 * time.Second // for a whole call: a fault waits for its evidence, an end for the nodes
)

// Operations of a request.
const (
	opStatus = "status"
	opFault  = "fault"
	opHeal   = "heal"
	opDown   = "down"
	opAwait  = "await"
)

// protocol is the version that a request names. An owner of another one refuses it.
const protocol = 1

type controlRequest struct {
	V      int               `json:"v"`
	Op     string            `json:"op"`
	Fields map[string]string `json:"fields,omitempty"` // of a fault
	Fault  int               `json:"fault,omitempty"`  // to be awaited, or healed; 0: all
}

type reply struct {
	Error   string        `json:"error,omitempty"`
	Hint    string        `json:"hint,omitempty"`
	Refused bool          `json:"refused,omitempty"`
	Status  *Status       `json:"status,omitempty"`
	Faults  []FaultStatus `json:"faults,omitempty"`
}

// listen opens the socket and begins to serve. Only the user can reach it: the folder around it is the user's alone, and so is it.
func (s *Server) listen() (err error) {
	path := filepath.Join(s.info.Home, socketFile)
	if s.socket, err = net.Listen("unix", path); err != nil {
		return fmt.Errorf("opening the cluster's socket: %w", err)
	}
	if err := os.Chmod(path, 0o600); err != nil {
		return fmt.Errorf("closing the cluster's socket to others: %w", err)
	}
	slots := make(chan struct{}, maxCallers)
	s.serving.Go(func() {
		for {
			conn, err := s.socket.Accept()
			if err != nil {
				return // closed
			}
			select {
			case slots <- struct{}{}:
				s.serving.Go(func() {
					defer func() { <-slots }()
					defer conn.Close()
					s.serve(conn)
				})
			default:
				conn.Close()
			}
		}
	})
	return nil
}

// serve answers one request.
func (s *Server) serve(conn net.Conn) {
	conn.SetDeadline(time.Now().Add(requestTime))
	var q controlRequest
	d := json.NewDecoder(io.LimitReader(conn, maxRequest))
	d.DisallowUnknownFields()
	var r reply
	if err := d.Decode(&q); err != nil {
		r = failed(refused("", "reading the request: %v", err))
	} else {
		r = s.answer(q)
	}
	b, err := json.Marshal(r)
	if err != nil {
		b, _ = json.Marshal(failed(fmt.Errorf("encoding the reply: %w", err)))
	}
	conn.SetDeadline(time.Now().Add(requestTime))
	conn.Write(append(b, '\n')) // a caller that has gone misses its answer
}

func failed(err error) reply {
	r := reply{Error: err.Error()}
	if e := (*scenario.Error)(nil); errors.As(err, &e) {
		r.Hint, r.Refused = e.Hint, true
	}
	return r
}

func refused(hint, format string, args ...any) error {
	return &scenario.Error{Msg: fmt.Sprintf(format, args...), Hint: hint}
}

func (s *Server) answer(q controlRequest) reply {
	switch {
	case q.V != protocol:
		return failed(refused("take it down with the program that brought it up, or end process "+fmt.Sprint(s.info.PID), "the cluster's owner speaks version %d of the protocol, and not %d", protocol, q.V))
	case q.Op == opDown && s.info.Test != "":
		return failed(refused("it ends with the test", "cluster %s belongs to the Go test %s", s.info.ID, s.info.Test))
	case q.Op == opDown:
		s.downOnce.Do(func() { close(s.down) })
		<-s.ended
		if s.endedErr != nil {
			return reply{Error: s.endedErr.Error(), Hint: "soak clean removes what is left"}
		}
		return reply{}
	case q.Op == opStatus:
		st := s.Status(context.Background())
		return reply{Status: &st}
	case q.Op == opFault:
		f, err := s.cluster.Break(q.Fields, true)
		if err != nil {
			return failed(err)
		}
		return reply{Faults: s.stand(f)}
	case q.Op == opHeal:
		return s.heal(q.Fault)
	case q.Op == opAwait:
		return s.await(q.Fault)
	}
	return failed(refused("", "unknown request %q", q.Op))
}

// heal ends the fault with this id, or all of them if id is 0. What has ended is told with an
// error, too.
func (s *Server) heal(id int) reply {
	var healed []history.Fault
	var err error
	switch {
	case id == 0:
		healed, err = s.cluster.HealAll()
	case !slices.ContainsFunc(s.cluster.Active(), func(f history.Fault) bool { return f.ID == id }):
		return failed(refused("soak cluster status shows those that are", "fault %d is not in effect", id))
	default:
		var f history.Fault
		if f, err = s.cluster.Heal(id); err == nil {
			healed = append(healed, f)
		}
	}
	var r reply
	if err != nil {
		r = reply{Error: err.Error(), Hint: "it is tried again each second; soak cluster down ends the cluster"}
	}
	r.Faults = s.stand(healed...)
	return r
}

// call asks the owner of a cluster.
func call(ctx context.Context, i Info, q controlRequest) (reply, error) {
	ctx, cancel := context.WithTimeout(ctx, callTime)
	defer cancel()
	var d net.Dialer
	conn, err := d.DialContext(ctx, "unix", filepath.Join(i.Home, socketFile))
	if err != nil {
		return reply{}, fmt.Errorf("reaching the owner of cluster %s: %w", i.ID, err)
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.SetDeadline(time.Unix(1, 0)) })()
	q.V = protocol
	b, err := json.Marshal(q)
	if err != nil {
		return reply{}, fmt.Errorf("encoding the request: %w", err)
	}
	if _, err := conn.Write(append(b, '\n')); err != nil {
		return reply{}, fmt.Errorf("asking the owner of cluster %s: %w", i.ID, err)
	}
	var r reply
	if err := json.NewDecoder(bufio.NewReader(io.LimitReader(conn, maxReply))).Decode(&r); err != nil {
		return reply{}, fmt.Errorf("waiting for the answer of cluster %s: %w", i.ID, err)
	}
	if r.Error != "" {
		return r, &Problem{Msg: r.Error, Hint: r.Hint, Refused: r.Refused}
	}
	return r, nil
}

// Problem is what an owner answered instead of doing what it was asked for.
type Problem struct {
	Msg  string
	Hint string
	// Refused says that nothing was done: the request itself is at fault. Otherwise it was tried.
	Refused bool
}

func (p *Problem) Error() string { return p.Msg }

// Advice returns the hint.
func (p *Problem) Advice() string { return p.Hint }

// AskStatus asks a cluster's owner how it stands.
func AskStatus(ctx context.Context, i Info) (Status, error) {
	r, err := call(ctx, i, controlRequest{Op: opStatus})
	if err == nil && r.Status == nil {
		err = errors.New("the cluster's owner gave no status")
	}
	if err != nil {
		return Status{}, err
	}
	return *r.Status, nil
}

// AskFault asks for a fault. It comes at once, and lasts until it is healed or its time is over.
func AskFault(ctx context.Context, i Info, fields map[string]string) (FaultStatus, error) {
	r, err := call(ctx, i, controlRequest{Op: opFault, Fields: fields})
	if err == nil && len(r.Faults) != 1 {
		err = errors.New("the cluster's owner gave no fault")
	}
	if err != nil {
		return FaultStatus{}, err
	}
	return r.Faults[0], nil
}

// AskHeal asks for the end of a fault, or of all if id is 0. What has ended is given with an error too.
func AskHeal(ctx context.Context, i Info, id int) ([]FaultStatus, error) {
	r, err := call(ctx, i, controlRequest{Op: opHeal, Fault: id})
	return r.Faults, err
}

// AskDown asks for the cluster's end, and returns when all of it is gone.
func AskDown(ctx context.Context, i Info) error {
	_, err := call(ctx, i, controlRequest{Op: opDown})
	return err
}
