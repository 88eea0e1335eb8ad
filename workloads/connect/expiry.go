package connect

import (
	"crypto/x509"
	"slices"
)

// FirstToExpire is the certificate whose end makes a broker untrusted: its own, or a CA's. It is
// nil if no encrypted connection to the broker was made.
func (c *Cluster) FirstToExpire(b Broker) *x509.Certificate {
	if c.security.encrypt == nil {
		return nil
	}
	if first, seen := c.security.encrypt.expiring.Load(b.Address); seen {
		return first.(*x509.Certificate)
	}
	return nil
}

// firstToExpire is that of the chain which lasts longest: any one of them is enough.
func firstToExpire(chains [][]*x509.Certificate) *x509.Certificate {
	byEnd := func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }
	var firsts []*x509.Certificate
	for _, chain := range chains {
		firsts = append(firsts, slices.MinFunc(chain, byEnd))
	}
	return slices.MaxFunc(firsts, byEnd)
}
