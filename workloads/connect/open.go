package connect

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"soak/internal/kafka/clientprotocol"
	"soak/internal/kafka/request"
)

// check refuses options that cannot work, before anything is dialled.
func (o *Options) check() error {
	if len(o.Bootstrap) == 0 {
		return &Problem{Msg: "no address of the cluster is given", Hint: "name one broker or more: kafka-1:9092"}
	}
	for _, addr := range o.Bootstrap {
		if why := badAddress(addr); why != "" {
			return &Problem{Msg: fmt.Sprintf("%q is not HOST:PORT: %s", addr, why), Hint: "for example kafka-1:9092"}
		}
	}
	for _, release := range append([]string{o.ClientProtocol}, o.Fallback...) {
		if err := clientprotocol.Check(release); err != nil {
			return &Problem{Msg: "the clients' protocol cannot be limited", Err: err, Hint: "for example --client-protocol 3.9"}
		}
	}
	for id, addr := range o.Map {
		if why := badAddress(addr); why != "" {
			return &Problem{Msg: fmt.Sprintf("broker %d is mapped to %q, which is not HOST:PORT: %s", id, addr, why), Hint: "for example 1=localhost:19092"}
		}
	}
	return nil
}

func badAddress(addr string) string {
	host, port, err := net.SplitHostPort(addr)
	if err != nil {
		if bad, ok := errors.AsType[*net.AddrError](err); ok {
			return bad.Err
		}
		return err.Error()
	}
	if host == "" {
		return "the host is missing"
	}
	if strings.ContainsAny(host, " /@") {
		return "a host has no blank, / or @"
	}
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 {
		return "the port is no number from 1 to 65535"
	}
	return ""
}

// bootstrap asks the addresses that the user named.
func (c *Cluster) bootstrap(ctx context.Context) (*kmsg.MetadataResponse, error) {
	var named []endpoint
	for _, addr := range c.options.Bootstrap {
		named = append(named, newEndpoint(addr))
	}
	meta, err := c.askAny(ctx, named)
	var known *Problem
	switch {
	case err == nil:
		return meta, nil
	case errors.As(err, &known):
		return nil, known
	}
	return nil, &Problem{Away: true, Msg: "the cluster cannot be reached", Err: err, Hint: "check the address and the port, and that a broker runs there"}
}

// askAny asks several brokers at once. The first answer counts, so that one that is away costs no time.
func (c *Cluster) askAny(ctx context.Context, brokers []endpoint) (*kmsg.MetadataResponse, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type answer struct {
		meta kmsg.Response
		err  error
	}
	answers := make(chan answer, len(brokers))
	for _, to := range brokers {
		go func() {
			meta, err := c.security.ask(ctx, to, request.Metadata())
			if err != nil {
				err = c.explain(ctx, to, err)
			}
			answers <- answer{meta, err}
		}()
	}
	var errs []error
	for range brokers {
		a := <-answers
		if a.err == nil {
			return a.meta.(*kmsg.MetadataResponse), nil
		}
		errs = append(errs, a.err)
	}
	return nil, errors.Join(errs...)
}

// reachAll checks all brokers at once, each at the address that clients will be sent to.
func (c *Cluster) reachAll(ctx context.Context) error {
	brokers := c.Brokers()
	errs := make([]error, len(brokers))
	var asked sync.WaitGroup
	for i, b := range brokers {
		asked.Go(func() {
			resp, err := c.security.ask(ctx, b.endpoint(), apiVersions())
			if err != nil {
				errs[i] = c.explain(ctx, b.endpoint(), err)
				return
			}
			c.mu.Lock()
			c.versions[b.ID] = kversion.FromApiVersionsResponse(resp.(*kmsg.ApiVersionsResponse))
			c.mu.Unlock()
			errs[i] = c.takesItsName(ctx, b)
		})
	}
	asked.Wait()
	enough := c.options.Partial && slices.Contains(errs, nil)
	c.unreached = map[int32]error{}
	for i, b := range brokers {
		if errs[i] == nil {
			continue
		}
		if !enough || errors.Is(errs[i], errTooNew) {
			return unreachable(b, errs[i])
		}
		c.unreached[b.ID] = errs[i]
	}
	return nil
}

// unreachable explains the most common mistake of clusters behind containers, tunnels and clouds.
func unreachable(b Broker, err error) error {
	if known, ok := errors.AsType[*Problem](err); ok {
		return &Problem{Msg: fmt.Sprintf("broker %d at %s", b.ID, known.Msg), Err: known.Err, Hint: known.Hint}
	}
	if b.Address != b.Advertised {
		return &Problem{Away: true, Msg: fmt.Sprintf("broker %d cannot be reached at %s, which is mapped to it", b.ID, b.Address), Err: err,
			Hint: fmt.Sprintf("it advertises %s: check the mapped address, and that a broker runs there", b.Advertised)}
	}
	return &Problem{Away: true, Msg: fmt.Sprintf("broker %d advertises %s, which cannot be reached from here", b.ID, b.Advertised), Err: err,
		Hint: fmt.Sprintf("name an address that works from here, --map %d=localhost:19092, or run Soak inside the cluster's network", b.ID)}
}
