package shape

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"
	saslplain "github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"soak/internal/kafka/request"
)

const (
	// ownCorrelation marks the requests of a login. Clients count up from zero.
	ownCorrelation = -7654
	headBytes      = 8 // a response's size and correlation id
	mostLoginBytes = 64 << 10
)

// session is a connection on which a client has been let in.
type session struct {
	net.Conn
	authority int // of the node's certificate; 0 without TLS

	login sasl.Mechanism // nil without SASL
	renew time.Time      // when to log in again; zero for never
}

// enter returns by the deadline of ctx.
func (c *Cluster) enter(ctx context.Context, conn net.Conn, id identity) (*session, error) {
	deadline, _ := ctx.Deadline()
	_ = conn.SetDeadline(deadline) // if this fails, so does the first write
	s := &session{Conn: conn}
	if id.protocol.encrypts() {
		if err := s.encrypt(ctx, c.keys, id.subject); err != nil {
			return nil, err
		}
	}
	switch password := c.passwords[id.user]; id.mechanism {
	case plain:
		s.login = saslplain.Auth{User: id.user, Pass: password}.AsMechanism()
	case scram256:
		s.login = scram.Auth{User: id.user, Pass: password}.AsSha256Mechanism()
	case scram512:
		s.login = scram.Auth{User: id.user, Pass: password}.AsSha512Mechanism()
	}
	if s.login != nil {
		if err := s.logIn(func() ([]byte, error) { return readResponse(s) }); err != nil {
			return nil, err
		}
	}
	return s, conn.SetDeadline(time.Time{})
}

func (s *session) encrypt(ctx context.Context, k *keys, subject string) error {
	issuer, err := k.issuer()
	if err != nil {
		return err
	}
	config := &tls.Config{ServerName: "localhost", RootCAs: x509.NewCertPool(), DynamicRecordSizingDisabled: true}
	for _, authority := range issuer.authorities {
		config.RootCAs.AddCert(authority)
	}
	for _, suite := range append(tls.CipherSuites(), tls.InsecureCipherSuites()...) { // the user's file chooses
		config.CipherSuites = append(config.CipherSuites, suite.ID)
	}
	config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
		own, err := issuer.issue(secondAuthority, subject, "")
		if err != nil {
			return nil, err
		}
		return &tls.Certificate{Certificate: [][]byte{own.Raw}, PrivateKey: issuer.key}, nil
	}
	secured := tls.Client(s.Conn, config)
	if err := secured.HandshakeContext(ctx); err != nil {
		return err
	}
	chain := secured.ConnectionState().VerifiedChains[0]
	s.Conn, s.authority = secured, 1+slices.IndexFunc(issuer.authorities, chain[len(chain)-1].Equal)
	return nil
}

// readResponse returns the body of one response to a login.
func readResponse(r io.Reader) ([]byte, error) {
	var head [headBytes]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return nil, err
	}
	size := binary.BigEndian.Uint32(head[:])
	if size < 4 || size > mostLoginBytes {
		return nil, fmt.Errorf("a response of %d bytes to a login", size)
	}
	body := make([]byte, size-4)
	_, err := io.ReadFull(r, body)
	return body, err
}

func (s *session) logIn(next func() ([]byte, error)) error {
	ask := func(req kmsg.Request, resp kmsg.Response) error {
		if _, err := s.Write(kmsg.NewRequestFormatter(kmsg.FormatterClientID("soak")).AppendRequest(nil, req, ownCorrelation)); err != nil {
			return err
		}
		body, err := next()
		if err != nil {
			return err
		}
		return resp.ReadFrom(body)
	}
	greeted := &kmsg.SASLHandshakeResponse{Version: 1}
	err := ask(request.InVersion(1, request.SASLHandshake(s.login.Name())), greeted)
	if err = errors.Join(err, kerr.ErrorForCode(greeted.ErrorCode)); err != nil {
		return err
	}
	exchange, message, err := s.login.Authenticate(context.Background(), "")
	for done := false; !done && err == nil; {
		resp := &kmsg.SASLAuthenticateResponse{Version: 1}
		err = ask(request.InVersion(1, request.SASLAuthenticate(message)), resp)
		if err = errors.Join(err, kerr.ErrorForCode(resp.ErrorCode)); err != nil {
			return err
		}
		if life := min(resp.SessionLifetimeMillis, time.Hour.Milliseconds()); life > 0 {
			s.renew = time.Now().Add(max(time.Duration(life)*time.Millisecond/2, time.Second)) // Kafka allows one a second
		}
		done, message, err = exchange.Challenge(resp.SASLAuthBytes)
	}
	return err
}

// DialController implements servers.Shape. It comes as a broker does, which may read the log.
func (c *Cluster) DialController(ctx context.Context, network, addr string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, enterWithin)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(ctx, network, addr)
	if err != nil || c.broker == nil {
		return conn, err
	}
	s, err := c.enter(ctx, conn, identity{
		protocol: c.broker.protocol(c.quorum), subject: c.subjects[c.quorum], mechanism: c.between(c.broker, c.quorum), user: c.user(c.broker, c.quorum),
	})
	if c.explain(c.quorum, err); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return s, nil
}

// explain says if a listener's first answer is a refusal, as clients only see their connections
// break. Later ones come from nodes that are still loading their users.
func (c *Cluster) explain(listener string, err error) {
	_, refused := errors.AsType[*kerr.Error](err)
	if op, is := errors.AsType[*net.OpError](err); err != nil && !refused && (!is || op.Op != "remote error") {
		return
	}
	if _, before := c.keys.met.LoadOrStore(listener, true); !before && err != nil {
		c.run.Logf("the listener %s has turned Soak away: %v", listener, err)
	}
}
