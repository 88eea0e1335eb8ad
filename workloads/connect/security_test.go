package connect

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// authority signs certificates for brokers and clients.
type authority struct {
	t    *testing.T
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
	file string // its certificate
}

func newAuthority(t *testing.T, name string) *authority {
	a := &authority{t: t}
	a.cert = &x509.Certificate{Subject: pkix.Name{CommonName: name}, IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign}
	made := a.issue(a.cert)
	a.cert, a.key = made.Leaf, made.PrivateKey.(*ecdsa.PrivateKey)
	a.file = filepath.Join(t.TempDir(), "ca.pem")
	a.write(a.file, "CERTIFICATE", a.cert.Raw)
	return a
}

func (a *authority) write(file, kind string, der []byte) {
	a.t.Helper()
	f, err := os.OpenFile(file, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err == nil {
		err = pem.Encode(f, &pem.Block{Type: kind, Bytes: der})
	}
	if err != nil {
		a.t.Fatal(err)
	}
	f.Close()
}

// issue signs a certificate that is valid today, unless it says otherwise.
func (a *authority) issue(c *x509.Certificate) tls.Certificate {
	a.t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		a.t.Fatal(err)
	}
	c.SerialNumber = big.NewInt(1)
	if c.NotAfter.IsZero() {
		c.NotBefore, c.NotAfter = time.Now().Add(-time.Hour), time.Now().Add(time.Hour)
	}
	signer := a.key
	if signer == nil { // its own certificate
		signer = key
	}
	der, err := x509.CreateCertificate(rand.Reader, c, a.cert, key.Public(), signer)
	if err != nil {
		a.t.Fatal(err)
	}
	leaf, err := x509.ParseCertificate(der)
	if err != nil {
		a.t.Fatal(err)
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key, Leaf: leaf}
}

func (a *authority) broker(names ...string) *tls.Config {
	c := &x509.Certificate{Subject: pkix.Name{CommonName: "broker"}}
	for _, name := range names {
		if ip := net.ParseIP(name); ip != nil {
			c.IPAddresses = append(c.IPAddresses, ip)
		} else {
			c.DNSNames = append(c.DNSNames, name)
		}
	}
	return &tls.Config{Certificates: []tls.Certificate{a.issue(c)}}
}

// client writes a key store for a client.
func (a *authority) client(c *x509.Certificate) (file string) {
	made := a.issue(c)
	der, err := x509.MarshalPKCS8PrivateKey(made.PrivateKey)
	if err != nil {
		a.t.Fatal(err)
	}
	file = filepath.Join(a.t.TempDir(), "client.pem")
	a.write(file, "PRIVATE KEY", der)
	a.write(file, "CERTIFICATE", made.Certificate[0])
	return file
}

const (
	password = "top-secret"
	asAlice  = "sasl.mechanism=PLAIN\nsasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username=alice password=" + password + ";\n"
)

func config(t *testing.T, lines ...string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "client.properties")
	if err := os.WriteFile(path, []byte(strings.Join(lines, "\n")), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// Behind a tunnel, a broker's certificate has the name that it advertises, and not the one that is dialled.
func TestEncryptedLoginThroughATunnel(t *testing.T) {
	ca := newAuthority(t, "test CA")
	fake := newFakeCluster(t, 1, 2)
	fake.brokers[1].set(func(b *fakeBroker) { b.password, b.encrypt = password, ca.broker("127.0.0.1") })
	fake.brokers[2].set(func(b *fakeBroker) {
		b.password, b.encrypt, b.advertised = password, ca.broker("kafka-2"), "kafka-2:9092"
	})
	c, err := Open(t.Context(), Options{Bootstrap: []string{fake.brokers[1].addr()}, Map: map[int32]string{2: fake.brokers[2].addr()},
		Config: config(t, "security.protocol=SASL_SSL", "ssl.truststore.location="+ca.file, "client.id=billing", "acks=all", asAlice)})
	if err != nil {
		t.Fatal(err)
	}
	if all := fmt.Sprintf("%+v %#v %+v", c, c, *c.security); strings.Contains(all, password) {
		t.Error("the password is in a printed cluster")
	}
}

func TestWrongSecurityIsExplained(t *testing.T) {
	ca, other := newAuthority(t, "test CA"), newAuthority(t, "other CA")
	trust := "ssl.truststore.location=" + ca.file
	past := time.Date(2020, 2, 29, 12, 0, 0, 0, time.UTC)
	expired := &tls.Config{Certificates: []tls.Certificate{ca.issue(&x509.Certificate{NotBefore: past.AddDate(-1, 0, 0), NotAfter: past})}}
	mutual := ca.broker("127.0.0.1")
	mutual.ClientAuth, mutual.ClientCAs = tls.RequireAndVerifyClientCert, x509.NewCertPool()
	mutual.ClientCAs.AddCert(ca.cert)
	known := ca.client(&x509.Certificate{Subject: pkix.Name{CommonName: "alice"}, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}})
	foreign := other.client(&x509.Certificate{Subject: pkix.Name{CommonName: "bob"}})
	old := ca.client(&x509.Certificate{Subject: pkix.Name{CommonName: "carol"}, NotBefore: past.AddDate(-1, 0, 0), NotAfter: past})

	for name, tc := range map[string]struct {
		encrypt  *tls.Config
		password string
		settings []string
		msg      string // "" = it works
		hint     string
	}{
		"unknown CA":                 {other.broker("127.0.0.1"), "", []string{"security.protocol=SSL", trust}, "signed by other CA, which is not trusted", "to the truststore"},
		"no truststore":              {ca.broker("127.0.0.1"), "", []string{"security.protocol=SSL"}, "signed by test CA, which is not trusted", "ssl.truststore.location"},
		"expired":                    {expired, "", []string{"security.protocol=SSL", trust}, "expired on 2020-02-29", "renew"},
		"other name":                 {ca.broker("kafka-1", "10.0.0.1"), "", []string{"security.protocol=SSL", trust}, "is for kafka-1, 10.0.0.1, and not for 127.0.0.1", "ssl.endpoint.identification.algorithm"},
		"any name":                   {ca.broker("kafka-1"), "", []string{"security.protocol=SSL", trust, "ssl.endpoint.identification.algorithm="}, "", ""},
		"plain text to TLS":          {ca.broker("127.0.0.1"), "", nil, "speaks TLS", "security.protocol=SSL"},
		"login in plain text to TLS": {ca.broker("127.0.0.1"), password, []string{"security.protocol=SASL_PLAINTEXT", asAlice}, "speaks TLS", "security.protocol=SASL_SSL in "},
		"TLS to plain text":          {nil, "", []string{"security.protocol=SSL", trust}, "speaks plain text", "security.protocol=PLAINTEXT"},
		"TLS to a plain login":       {nil, password, []string{"security.protocol=SASL_SSL", trust, asAlice}, "speaks plain text", "security.protocol=SASL_PLAINTEXT"},
		"client certificate":         {mutual, "", []string{"security.protocol=SSL", trust, "ssl.keystore.location=" + known}, "", ""},
		"no client certificate":      {mutual, "", []string{"security.protocol=SSL", trust}, "wants a client certificate", "ssl.keystore.location"},
		"foreign client certificate": {mutual, "", []string{"security.protocol=SSL", trust, "ssl.keystore.location=" + foreign}, "refused the client certificate of bob", "signed by other CA"},
		"old client certificate":     {mutual, "", []string{"security.protocol=SSL", trust, "ssl.keystore.location=" + old}, "refused the client certificate of carol", "expired on 2020-02-29"},
		"no login":                   {nil, password, nil, "wants a login", "security.protocol=SASL_PLAINTEXT, sasl.jaas.config and sasl.mechanism into a file, and name the file with --command-config; it takes PLAIN"},
		"login where none is":        {nil, "", []string{"security.protocol=SASL_PLAINTEXT", asAlice}, "takes no SASL login", "security.protocol=PLAINTEXT"},
		"wrong password":             {nil, "other", []string{"security.protocol=SASL_PLAINTEXT", asAlice}, "refused the login: invalid credentials", "check the user name"},
		"wrong mechanism": {nil, password, []string{"security.protocol=SASL_PLAINTEXT", strings.NewReplacer("PLAIN", "SCRAM-SHA-256", "plain.Plain", "scram.Scram").Replace(asAlice)},
			"does not log in with SCRAM-SHA-256", "sasl.mechanism to one that it offers: PLAIN"},
	} {
		t.Run(name, func(t *testing.T) {
			fake := newFakeCluster(t, 1)
			fake.brokers[1].set(func(b *fakeBroker) { b.encrypt, b.password = tc.encrypt, tc.password })
			o := Options{Bootstrap: []string{fake.brokers[1].addr()}}
			if tc.settings != nil {
				o.Config = config(t, tc.settings...)
			}
			_, err := Open(t.Context(), o)
			if tc.msg == "" {
				if err != nil {
					t.Fatal(err)
				}
				return
			}
			wantProblem(t, err, tc.msg, tc.hint)
			if !strings.HasPrefix(err.Error(), fake.brokers[1].addr()+": ") {
				t.Errorf("the address is missing: %v", err)
			}
			if strings.Contains(fmt.Sprintf("%+v", err), password) {
				t.Errorf("a secret is in %v", err)
			}
		})
	}
}

func TestACAMayExpireBeforeItsBroker(t *testing.T) {
	ca, fake := newAuthority(t, "test CA"), newFakeCluster(t, 1)
	for life, want := range map[time.Duration]string{time.Minute: "broker", 48 * time.Hour: "test CA"} {
		own := ca.issue(&x509.Certificate{
			Subject: pkix.Name{CommonName: "broker"}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(life),
		})
		fake.brokers[1].set(func(b *fakeBroker) { b.encrypt = &tls.Config{Certificates: []tls.Certificate{own}} })
		c, err := Open(t.Context(), Options{Bootstrap: []string{fake.brokers[1].addr()}, Config: config(t, "security.protocol=SSL", "ssl.truststore.location="+ca.file)})
		if err != nil {
			t.Fatal(err)
		}
		if first := c.FirstToExpire(c.Brokers()[0]); first == nil || nameOf(first) != want {
			t.Errorf("the certificate of %s is not the first to expire", want)
		}
	}
}
