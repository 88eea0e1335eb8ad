package platform

import (
	"context"
	"encoding/binary"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// refuseLogins is a connection to a listener that wants SASL PLAIN, and knows no user.
func refuseLogins(c net.Conn) {
	defer c.Close()
	for {
		var size uint32
		if binary.Read(c, binary.BigEndian, &size) != nil || size < 8 || size > 1<<16 {
			return
		}
		req := make([]byte, size)
		if _, err := io.ReadFull(c, req); err != nil {
			return
		}
		var resp kmsg.Response
		key := kmsg.Key(binary.BigEndian.Uint16(req))
		switch key {
		case kmsg.ApiVersions:
			resp = &kmsg.ApiVersionsResponse{ApiKeys: []kmsg.ApiVersionsResponseApiKey{{ApiKey: 3, MaxVersion: 8}, {ApiKey: 17, MaxVersion: 1}, {ApiKey: 18, MaxVersion: 3}, {ApiKey: 36, MaxVersion: 1}}}
		case kmsg.SASLHandshake:
			shake := &kmsg.SASLHandshakeResponse{SupportedMechanisms: []string{"PLAIN"}}
			if !strings.HasSuffix(string(req), "PLAIN") {
				shake.ErrorCode = kerr.UnsupportedSaslMechanism.Code
			}
			resp = shake
		case kmsg.SASLAuthenticate:
			resp = &kmsg.SASLAuthenticateResponse{ErrorCode: kerr.SaslAuthenticationFailed.Code}
		default:
			return
		}
		resp.SetVersion(int16(binary.BigEndian.Uint16(req[2:])))
		body := resp.AppendTo(req[4:8:8])
		if _, err := c.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...)); err != nil {
			return
		}
	}
}

func TestNoOtherPortIsTriedAfterARefusedLogin(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			go refuseLogins(c)
		}
	}()
	login := func(mechanism, module string) string {
		return "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=" + mechanism + "\nsasl.jaas.config=org.apache.kafka.common.security." + module + ` required username="a" password="b";`
	}
	for name, c := range map[string]struct {
		settings string
		stops    bool
	}{
		"no settings":       {"", true},
		"no login in them":  {"security.protocol=PLAINTEXT", true},
		"a wrong password":  {login("PLAIN", "plain.PlainLoginModule"), true},
		"another mechanism": {login("SCRAM-SHA-256", "scram.ScramLoginModule"), false},
	} {
		e := Endpoint{Bootstrap: []string{l.Addr().String()}}
		if c.settings != "" {
			e.Config = filepath.Join(t.TempDir(), "client.properties")
			if err := os.WriteFile(e.Config, []byte(c.settings), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := e.Open(t.Context(), t.Logf); err == nil || (notLetIn(err, e.Config) != nil) != c.stops {
			t.Errorf("%s: %v", name, err)
		}
	}
	closed := Endpoint{Bootstrap: []string{l.Addr().String()}, Tunnel: func(context.Context, string) (net.Conn, error) {
		return nil, &net.OpError{Op: "dial", Err: io.EOF}
	}}
	if _, err := closed.Open(t.Context(), t.Logf); err == nil || notLetIn(err, "") != nil {
		t.Errorf("nothing listens: %v", err)
	}
}
