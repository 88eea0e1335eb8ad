package cluster

import (
	"errors"
	"net/netip"
	"testing"

	"golang.org/x/net/dns/dnsmessage"
)

func TestDNSAnswers(t *testing.T) {
	one, two := netip.MustParseAddr("10.244.0.2"), netip.MustParseAddr("10.244.0.3")
	resolve := func(name serviceName) ([]netip.Addr, error) {
		if name.namespace == "broken" {
			return nil, errors.New("no API server")
		}
		return map[serviceName][]netip.Addr{{"", "shop", "staging"}: {one, two}, {"shop-0", "shop", "staging"}: {one}}[name], nil
	}
	for _, c := range []struct {
		name    string
		kind    dnsmessage.Type
		code    dnsmessage.RCode
		answers int
	}{
		{"shop.staging.svc.cluster.local.", dnsmessage.TypeA, dnsmessage.RCodeSuccess, 2},
		{"Shop-0.shop.staging.svc.cluster.local.", dnsmessage.TypeA, dnsmessage.RCodeSuccess, 1},
		{"shop-0.shop.staging.svc.cluster.local.", dnsmessage.TypeAAAA, dnsmessage.RCodeSuccess, 0},
		{"shop-9.shop.staging.svc.cluster.local.", dnsmessage.TypeA, dnsmessage.RCodeNameError, 0},
		{"shop-0.shop.staging.svc.svc.cluster.local.", dnsmessage.TypeA, dnsmessage.RCodeNameError, 0},
		{"example.invalid.", dnsmessage.TypeA, dnsmessage.RCodeNameError, 0},
		{"shop.broken.svc.cluster.local.", dnsmessage.TypeA, dnsmessage.RCodeServerFailure, 0},
	} {
		m := dnsmessage.Message{Questions: []dnsmessage.Question{{Name: dnsmessage.MustNewName(c.name), Type: c.kind, Class: dnsmessage.ClassINET}}}
		query, err := m.Pack()
		if err != nil {
			t.Fatal(err)
		}
		reply, err := answer(query, resolve)
		if err := errors.Join(err, m.Unpack(reply)); err != nil || m.RCode != c.code || len(m.Answers) != c.answers {
			t.Errorf("%s %v: %v with %d answers (%v), want %v with %d", c.name, c.kind, m.RCode, len(m.Answers), err, c.code, c.answers)
		}
		if _, err := answer(query[:len(query)-1], resolve); err == nil {
			t.Errorf("%s: a short query was answered", c.name)
		}
	}
}
