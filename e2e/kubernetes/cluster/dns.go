package cluster

import (
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"strings"

	"golang.org/x/net/dns/dnsmessage"
)

// serviceName is a Service's name in DNS, or with host that of one of its pods.
type serviceName struct{ host, service, namespace string }

var serviceNamePattern = regexp.MustCompile(`^(?:([a-z0-9-]+)\.)?([a-z0-9-]+)\.([a-z0-9-]+)\.svc\.cluster\.local\.$`)

type resolver func(serviceName) ([]netip.Addr, error)

// serveDNS answers pods' questions for Services, and forwards none. There is no kube-proxy, so
// each Service resolves to its pods, as a headless one does.
func serveDNS(conn net.PacketConn, resolve resolver) error {
	for {
		query := make([]byte, 1500)
		n, from, err := conn.ReadFrom(query)
		if err != nil {
			return fmt.Errorf("serving DNS: %w", err)
		}
		go func() {
			if reply, err := answer(query[:n], resolve); err == nil {
				_, _ = conn.WriteTo(reply, from) // the pod asks again
			}
		}()
	}
}

func answer(query []byte, resolve resolver) ([]byte, error) {
	var parser dnsmessage.Parser
	header, err := parser.Start(query)
	if err != nil {
		return nil, err
	}
	q, err := parser.Question()
	if err != nil {
		return nil, err
	}
	reply := dnsmessage.Message{
		Header: dnsmessage.Header{ID: header.ID, Response: true, Authoritative: true,
			RecursionDesired: header.RecursionDesired, RecursionAvailable: true},
		Questions: []dnsmessage.Question{q},
	}
	var addresses []netip.Addr
	if m := serviceNamePattern.FindStringSubmatch(strings.ToLower(q.Name.String())); m != nil {
		addresses, err = resolve(serviceName{host: m[1], service: m[2], namespace: m[3]})
	}
	if err != nil {
		reply.RCode = dnsmessage.RCodeServerFailure
	} else if len(addresses) == 0 {
		reply.RCode = dnsmessage.RCodeNameError
	}
	for _, address := range addresses {
		if q.Type == dnsmessage.TypeA && address.Is4() {
			reply.Answers = append(reply.Answers, dnsmessage.Resource{
				Header: dnsmessage.ResourceHeader{Name: q.Name, Class: dnsmessage.ClassINET, TTL: 1},
				Body:   &dnsmessage.AResource{A: address.As4()},
			})
		}
	}
	return reply.Pack()
}
