package control

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos/runloop"
	"soak/history"
	"soak/internal/kafka/roster"
	"soak/internal/kafka/tap"
	"soak/run"
)

// closeTime bounds the end of a cluster: what is broken is healed first.
const closeTime = 60 * time.Second

// Cluster is what others reach: a *run.Session.
type Cluster interface {
	Addrs() []string
	Status() runloop.Status
	Active() []history.Fault
	Break(fields map[string]string, now bool) (history.Fault, error)
	Heal(id int) (history.Fault, error)
	HealAll() ([]history.Fault, error)
}

// fencedCluster is a Cluster that knows which advertised addresses are its own.
// Groups are asked there.
type fencedCluster interface{ Dialer() tap.Dial }

var _ fencedCluster = (*run.Session)(nil)

// Server answers those who ask for a cluster.
type Server struct {
	info    Info
	cluster Cluster
	client  *kgo.Client
	ask     func(ctx context.Context, node int32) (*kmsg.MetadataResponse, error) // nil: the client
	socket  net.Listener
	serving sync.WaitGroup

	down     chan struct{} // closed when somebody has asked for the cluster's end
	downOnce sync.Once
	ended    chan struct{} // closed when the cluster has ended, or has been given up; then:
	endedErr error
}

// Serve opens the socket of a cluster that is up, in the home that Home has made, and writes down where
// it is.
func Serve(i Info, c Cluster) (*Server, error) {
	i.PID, i.Started, i.Bootstrap = os.Getpid(), time.Now(), c.Addrs()
	s := &Server{info: i, cluster: c, down: make(chan struct{}), ended: make(chan struct{})}
	dial := roster.Only(i.Bootstrap...)
	if f, is := c.(fencedCluster); is {
		dial = f.Dialer()
	}
	var err error
	if s.client, err = kgo.NewClient(kgo.SeedBrokers(i.Bootstrap...), tap.FranzDialer(dial), kgo.RequestRetries(0),
		kgo.RequestTimeoutOverhead(askTime), kgo.ClientID("soak-cluster")); err != nil {
		return nil, fmt.Errorf("making a client: %w", err)
	}
	if err = s.listen(); err == nil {
		err = i.write()
	}
	if err != nil {
		s.Close(nil)
		return nil, err
	}
	return s, nil
}

// Info describes the cluster.
func (s *Server) Info() Info { return s.info }

// Asked is closed when somebody has asked for the cluster's end.
func (s *Server) Asked() <-chan struct{} { return s.down }

// Close tells those who have asked for the end what came of it, and answers nobody any more. It removes
// the cluster's home, unless something of the cluster is left.
func (s *Server) Close(left error) error {
	if s.socket != nil {
		s.socket.Close() // removes the socket
	}
	if left == nil {
		if err := os.RemoveAll(s.info.Home); err != nil {
			left = fmt.Errorf("removing the cluster's home: %w", err)
		}
	}
	s.endedErr = left
	close(s.ended)
	s.serving.Wait()
	s.client.Close()
	return left
}

// Owned is a cluster that this process keeps for somebody to work with.
type Owned struct {
	*Server
	session *run.Session
}

// Up starts the cluster of a run that has been prepared with run.New, and returns once every node
// answers. With an error, nothing is left of it but what the error names. The caller ends it with
// Down.
func Up(ctx context.Context, r *run.Run, i Info, logf func(format string, args ...any)) (*Owned, error) {
	home, err := Home(i.ID)
	if err != nil {
		return nil, err
	}
	i.Home = home
	if err := r.Keep(home); err != nil {
		return nil, errors.Join(err, os.RemoveAll(home))
	}
	o := &Owned{session: r.Begin(run.Hooks{Logf: logf, Observe: func(record any) { tell(record, logf) }})}
	stop := context.AfterFunc(ctx, o.session.Stop)
	up := o.session.Wait(func(s runloop.Status) bool { return s.Phase == runloop.PhaseFaults })
	if !stop() || !up {
		<-o.session.Done()
		err := o.session.Err()
		if err == nil {
			err = errors.New(o.session.Why())
		}
		return nil, errors.Join(err, os.RemoveAll(home))
	}
	if o.Server, err = Serve(i, o.session); err != nil {
		o.session.Stop()
		<-o.session.Done()
		return nil, errors.Join(err, o.session.Err())
	}
	return o, nil
}

// tell logs what happens to the cluster that nobody has asked for.
func tell(record any, logf func(format string, args ...any)) {
	e, is := record.(*history.Event)
	if !is {
		return
	}
	switch b := e.Body.(type) {
	case *history.Exit:
		if !b.Asked {
			how := fmt.Sprintf("exit code %d", b.Code)
			if b.Signal != "" {
				how = "signal: " + b.Signal
			}
			logf("n%d ended, and nobody asked for it (%s)", b.Of, how)
		}
	case *history.LogLine:
		logf("n%d logged (%s): %s", b.Of, b.What, strings.TrimSpace(b.Line))
	}
}

// Down ends the cluster and removes all that was made for it. What it cannot remove it names, and soak
// clean finds it later.
func (o *Owned) Down() error {
	o.session.End("taken down")
	patience := time.NewTimer(closeTime)
	defer patience.Stop()
	select {
	case <-o.session.Done():
	case <-patience.C:
		o.session.Stop()
		<-o.session.Done()
	}
	return o.Close(o.session.Err())
}
