package connect

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
)

// explain finds out why a connection failed, and what to change. A broker that is spoken to in the wrong
// way only hangs up. So the same address is asked again, in other ways.
//
// The result is a *Problem that names the address, or err if nothing answers there.
func (c *Cluster) explain(ctx context.Context, to endpoint, err error) error {
	dialling, is := errors.AsType[*net.OpError](err)
	if is && dialling.Op == "dial" || ctx.Err() != nil {
		return err
	}
	p := c.security.refusal(err)
	if p == nil {
		p = c.security.tooNew(ctx, to)
	}
	if p == nil {
		p = c.security.misfit(ctx, to, err)
	}
	if p == nil {
		return err
	}
	return &Problem{Msg: to.addr + ": " + p.Msg, Hint: p.Hint, Err: p.Err}
}

// refusal is what an error itself says about the connection's settings; nil if nothing.
func (s *security) refusal(err error) *Problem {
	var p *Problem
	if errors.As(err, &p) {
		return p
	}
	if errors.Is(err, kerr.SaslAuthenticationFailed) {
		return s.refusedLogin(err)
	}
	var alert *net.OpError
	if s.encrypt == nil || !errors.As(err, &alert) || alert.Op != "remote error" {
		return nil
	}
	if !strings.Contains(alert.Err.Error(), "certificate") {
		return &Problem{Msg: "the broker refused the TLS handshake", Err: alert.Err, Hint: "check ssl.enabled.protocols, and whether the broker wants a client certificate"}
	}
	own := s.encrypt.own()
	if own == nil {
		return &Problem{Msg: "the broker wants a client certificate", Hint: s.advise("ssl.keystore.location and ssl.keystore.password")}
	}
	p = &Problem{Msg: fmt.Sprintf("the broker refused the client certificate of %s", nameOf(own.Leaf)), Err: alert.Err,
		Hint: fmt.Sprintf("it is signed by %s: the broker must trust that", cmp.Or(own.Leaf.Issuer.CommonName, own.Leaf.Issuer.String()))}
	if end := own.Leaf.NotAfter; time.Now().After(end) {
		p.Hint = "it expired on " + end.Format(time.DateOnly) + ": renew it"
	}
	return p
}

func (s *security) refusedLogin(err error) *Problem {
	p := &Problem{Msg: "the broker refused the login", Err: kerr.SaslAuthenticationFailed, Hint: "check the user name, the password and sasl.mechanism"}
	if _, said, _ := strings.Cut(err.Error(), kerr.SaslAuthenticationFailed.Error()+": "); said != "" {
		p.Err = errors.New(s.hide(said))
	}
	if s.tokens != nil {
		p.Hint = "check the token's subject and the login's extensions; the broker's log has the reason"
	}
	if s.letters {
		p.Hint += "; " + latin
	}
	return p
}

// misfit tries the other ways to speak to a broker that hung up, or refused to begin a login; nil
// if none works.
func (s *security) misfit(ctx context.Context, to endpoint, err error) *Problem {
	if _, answered := errors.AsType[*kerr.Error](err); answered {
		return s.wrongLogin(ctx, to)
	}
	if s.encrypt != nil {
		if p := s.awaitAlert(ctx, to); p != nil {
			return p
		}
		plain := &security{file: s.file, reach: s.reach}
		if _, err := plain.ask(ctx, to, apiVersions()); err == nil {
			if plain.wrongLogin(ctx, to) != nil {
				plain.login = s.login
			}
			return &Problem{Msg: "the port speaks plain text, and security.protocol is " + s.protocol(true),
				Hint: "use the port of an encrypted listener, or " + s.advise("security.protocol="+plain.protocol(false))}
		}
	} else if s.speaksTLS(ctx, to) {
		return &Problem{Msg: "the port speaks TLS, and the connection is in plain text", Hint: s.advise("security.protocol=" + s.protocol(true))}
	}
	return s.wrongLogin(ctx, to)
}

// protocol is the value of security.protocol with the same login, and with or without encryption.
func (s *security) protocol(encrypted bool) string {
	name := "PLAINTEXT"
	if encrypted {
		name = "SSL"
	}
	if s.login != nil {
		name = "SASL_" + name
	}
	return name
}

// awaitAlert learns why a broker ends an encrypted connection. With TLS 1.3 it judges the client's
// certificate after the handshake, and its alert is lost if a request is on its way then.
func (s *security) awaitAlert(ctx context.Context, to endpoint) *Problem {
	nc, err := s.dial(ctx, to)
	if err != nil {
		return s.refusal(err)
	}
	defer nc.Close()
	nc.SetReadDeadline(time.Now().Add(time.Second)) // a broker that accepts the certificate says nothing
	_, err = nc.Read(make([]byte, 1))
	return s.refusal(err)
}

// speaksTLS reports whether a port takes part in a TLS handshake, whatever would become of it.
func (s *security) speaksTLS(ctx context.Context, to endpoint) bool {
	nc, err := s.connect(ctx, to.addr)
	if err != nil {
		return false
	}
	defer nc.Close()
	seen := false
	_ = tls.Client(nc, &tls.Config{ServerName: to.names[0], InsecureSkipVerify: true, VerifyConnection: func(tls.ConnectionState) error {
		seen = true
		return errClosed // no more is needed
	}}).HandshakeContext(ctx)
	return seen
}

// wrongLogin compares the login with what a listener takes; nil if it fits.
func (s *security) wrongLogin(ctx context.Context, to endpoint) *Problem {
	answer, err := (&security{encrypt: s.encrypt, reach: s.reach}).ask(ctx, to, request.SASLHandshake("PLAIN"))
	if err != nil {
		return nil
	}
	resp := answer.(*kmsg.SASLHandshakeResponse)
	none := resp.ErrorCode == kerr.IllegalSaslState.Code
	offered := strings.Join(slices.Sorted(slices.Values(resp.SupportedMechanisms)), ", ")
	switch {
	case none && s.login != nil:
		return &Problem{Msg: "the broker takes no SASL login at this address",
			Hint: "use the address of its SASL listener, or " + s.advise("security.protocol="+strings.TrimPrefix(s.protocol(s.encrypt != nil), "SASL_"))}
	case !none && s.login == nil:
		return &Problem{Msg: "the broker wants a login",
			Hint: s.advise("security.protocol=SASL_"+s.protocol(s.encrypt != nil)+", sasl.jaas.config and sasl.mechanism") + "; it takes " + offered}
	case !none && !slices.Contains(resp.SupportedMechanisms, s.login.Name()):
		return &Problem{Msg: "the broker does not log in with " + s.login.Name(), Hint: "set sasl.mechanism to one that it offers: " + offered}
	}
	return nil
}
