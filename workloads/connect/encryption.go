package connect

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"strings"
	"sync"

	"soak/internal/input/userfile"
	"soak/internal/kafka/harmless"
	"soak/workloads/connect/internal/stores"
)

// encryption makes TLS connections as Kafka's clients do.
type encryption struct {
	trusted   *x509.CertPool // nil = those of the system
	checkName bool           // whether a broker's certificate must be for the name that was dialled
	min, max  uint16         // TLS versions; 0 = Go's choice
	own       func() *tls.Certificate
	expiring  sync.Map // by the address that was dialled: the *x509.Certificate that ends first
}

func newEncryption(p map[string]string) (*encryption, error) {
	e := &encryption{checkName: true, own: func() *tls.Certificate { return nil }}
	if algorithm, set := p["ssl.endpoint.identification.algorithm"]; set {
		e.checkName = algorithm != "" && algorithm != "none" // Java's way to say no, and librdkafka's
	}
	if err := refuse(p, "name the certificates with ssl.truststore.location and ssl.keystore.location", "ssl.engine.factory.class"); err != nil {
		return nil, err
	}
	if err := e.setVersions(p["ssl.enabled.protocols"]); err != nil {
		return nil, err
	}

	data, from, err := trustStore(p)
	if err != nil {
		return nil, err
	}
	if data != nil {
		certs, err := stores.Trusted(data, p["ssl.truststore.password"])
		if err != nil {
			return nil, storeProblem(from, err, "ssl.truststore.password")
		}
		e.trusted = x509.NewCertPool()
		for _, c := range certs {
			e.trusted.AddCert(c)
		}
	}

	if data, from, err = keyStore(p); err != nil {
		return nil, err
	}
	if data != nil {
		data = append(data, p["ssl.keystore.certificate.chain"]...)
		cert, err := stores.Identity(data, p["ssl.keystore.password"], p["ssl.key.password"])
		if err != nil {
			return nil, storeProblem(from, err, "ssl.keystore.password and ssl.key.password")
		}
		e.own = func() *tls.Certificate { return &cert }
	}
	return e, nil
}

// maxStore is far above the 200 KiB of all public certificate authorities.
const maxStore = 16 << 20

// storeOf returns what a store holds: a file, or text in the settings themselves. from says which.
func storeOf(p map[string]string, location, inline string) (data []byte, from string, err error) {
	if path := p[location]; path != "" {
		data, err = userfile.ReadFile(path, maxStore)
		if failed, is := errors.AsType[*fs.PathError](err); is {
			failed.Path = harmless.List(path) // a slip may have joined the password's line to it
			p := &Problem{Msg: location + " cannot be read", Err: err, Hint: "a relative path counts from the working directory"}
			if beyondASCII(path) {
				p.Hint = latin
			}
			return nil, "", p
		}
		return data, location + " " + path, nil
	}
	if text := p[inline]; text != "" {
		return []byte(text), inline, nil
	}
	return nil, "", nil
}

func storeProblem(from string, err error, passwords string) error {
	p := &Problem{Msg: from, Err: err}
	if errors.Is(err, stores.ErrPassword) {
		p.Hint = "check " + passwords
	}
	return p
}

func (e *encryption) setVersions(protocols string) error {
	known := map[string]uint16{"TLSV1": tls.VersionTLS10, "TLSV1.1": tls.VersionTLS11, "TLSV1.2": tls.VersionTLS12, "TLSV1.3": tls.VersionTLS13}
	for name := range strings.SplitSeq(protocols, ",") {
		if name = strings.TrimSpace(name); name == "" {
			continue
		}
		v, ok := known[strings.ToUpper(name)]
		if !ok {
			return &Problem{Msg: fmt.Sprintf("ssl.enabled.protocols names %q", name), Hint: "TLSv1.2 and TLSv1.3 are common"}
		}
		e.max = max(e.max, v)
		if e.min == 0 || v < e.min {
			e.min = v
		}
	}
	return nil
}

// wrap encrypts a connection to a broker. The first name is the one that proxies in front of it are told.
func (e *encryption) wrap(ctx context.Context, nc net.Conn, to endpoint) (net.Conn, error) {
	c := tls.Client(nc, &tls.Config{
		ServerName: to.names[0],
		MinVersion: e.min,
		MaxVersion: e.max,
		// verify does the same checks, but for two that Java's clients do in another way.
		InsecureSkipVerify: true,
		VerifyConnection:   func(state tls.ConnectionState) error { return e.verify(state.PeerCertificates, to) },
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			if own := e.own(); own != nil {
				return own, nil
			}
			return &tls.Certificate{}, nil // none
		},
	})
	return c, c.HandshakeContext(ctx)
}

// verify checks who signed a broker's certificate, and whose it is. As in Java, the second can be switched
// off, and a certificate without alternative names is for its common name.
func (e *encryption) verify(chain []*x509.Certificate, to endpoint) error {
	cert := chain[0]
	between := x509.NewCertPool()
	for _, c := range chain[1:] {
		between.AddCert(c)
	}
	chains, err := cert.Verify(x509.VerifyOptions{Roots: e.trusted, Intermediates: between})
	if err != nil {
		return e.distrust(cert, err)
	}
	e.expiring.Store(to.addr, firstToExpire(chains))
	if !e.checkName {
		return nil
	}
	for _, name := range to.names {
		named := *cert
		if len(cert.DNSNames) == 0 && net.ParseIP(name) == nil {
			named.DNSNames = []string{cert.Subject.CommonName}
		}
		if named.VerifyHostname(name) == nil {
			return nil
		}
	}
	return wrongName(cert, to.names)
}
