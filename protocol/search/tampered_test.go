package search_test

import (
	"context"
	"errors"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/protocol/search"
	"soak/protocol/searched"
)

// defect changes a response in place, or returns the error of a connection instead.
type defect func(c *tampered, req kmsg.Request, resp kmsg.Response) error

// tampered is the reference broker with a defect between it and its clients.
type tampered struct {
	search.Cluster
	defect    defect
	crash     error
	restarted bool
	renewals  int
	notes     map[string]bool // for the defect
}

func embedded(t testing.TB, seed uint64) search.Cluster {
	t.Helper()
	c, err := searched.Embedded(searched.Shape{Brokers: 3, Seed: seed, Exact: true})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// options compare a broker with a defect, which may be nil, to one without.
func options(t testing.TB, d defect) search.Options {
	server := &tampered{Cluster: embedded(t, 1), defect: d, notes: map[string]bool{}}
	return search.Options{Server: server, Second: embedded(t, 2), Replicas: 3, Restarts: true, Outages: true, Exact: true, Seed: 1}
}

func (c *tampered) Dial(ctx context.Context, broker int32) (search.Conn, error) {
	conn, err := c.Cluster.Dial(ctx, broker)
	return &tamperedConn{Conn: conn, cluster: c}, err
}

func (c *tampered) Start(ctx context.Context) error {
	c.restarted = true
	return c.Cluster.Start(ctx)
}

func (c *tampered) Renew(ctx context.Context) error {
	c.crash, c.restarted = nil, false
	c.renewals++
	return c.Cluster.Renew(ctx)
}

func (c *tampered) Crashed() error { return errors.Join(c.crash, c.Cluster.Crashed()) }

type tamperedConn struct {
	search.Conn
	cluster *tampered
	request kmsg.Request
}

func (c *tamperedConn) Send(req kmsg.Request) error {
	c.request = req
	return c.Conn.Send(req)
}

func (c *tamperedConn) Await(ctx context.Context, patience time.Duration) (kmsg.Response, error) {
	resp, err := c.Conn.Await(ctx, patience)
	if err == nil && c.cluster.defect != nil {
		err = c.cluster.defect(c.cluster, c.request, resp)
	}
	if errors.Is(err, search.ErrWaiting) {
		c.cluster.Sleep(ctx, patience)
	}
	return resp, err
}

// on is a defect of one kind of response.
func on[R kmsg.Response](change func(R)) defect {
	return func(_ *tampered, _ kmsg.Request, resp kmsg.Response) error {
		if r, is := resp.(R); is {
			change(r)
		}
		return nil
	}
}

func losing(key kmsg.Key, err error) defect {
	return func(_ *tampered, req kmsg.Request, _ kmsg.Response) error {
		if req.Key() == int16(key) {
			return err
		}
		return nil
	}
}

func harmful(r *search.Report) (all []search.Finding) {
	for _, f := range r.Findings {
		if f.Harm != search.Harmless && !f.Unconfirmed {
			all = append(all, f)
		}
	}
	return all
}

func run(t testing.TB, o search.Options) *search.Report {
	t.Helper()
	r, err := search.Run(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	for i := range r.Findings { // a failure prints the findings
		r.Findings[i].GoTest, _, _ = strings.Cut(r.Findings[i].GoTest, "import")
	}
	return r
}

// field changes a number wherever a request's response has it.
func field(key kmsg.Key, name string, change func(int64) int64) defect {
	return func(_ *tampered, req kmsg.Request, resp kmsg.Response) error {
		eachField(reflect.ValueOf(resp), "", func(path string, v reflect.Value) {
			if req.Key() == int16(key) && strings.HasSuffix(path, "."+name) {
				v.SetInt(change(v.Int()))
			}
		})
		return nil
	}
}
