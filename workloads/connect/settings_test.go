package connect

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestSettingsThatSoakCannotFollowAreRefusedByName(t *testing.T) {
	const ssl, login = "security.protocol=SSL\n", "security.protocol=SASL_PLAINTEXT\n"
	for text, want := range map[string][2]string{
		"security.protocol=SASL":                                              {`security.protocol is "SASL"`, "SASL_SSL"},
		"security.protocol=SSL\\\nsasl.pasword=secret":                        {`security.protocol is "***"`, ""},
		login + "sasl.mechanism=PLAIN # secret":                               {"the sasl.mechanism PLAIN #*** is not supported", ""},
		ssl + "ssl.truststore.location=a.jks ssl.truststore.pasword=secret":   {"open a.jks ***", ""},
		"security.protocl=SSL":                                                {"security.protocl is no setting", "did you mean security.protocol?"},
		ssl + "ssl.ca.location=none.pem":                                      {"ssl.ca.location cannot be read", "working directory"},
		ssl + "ssl.key.pem=secret":                                            {"ssl.key.pem comes without its certificate", "ssl.certificate.location"},
		ssl + "ssl.certificate.pem=secret":                                    {"ssl.certificate.pem comes without its key", "ssl.key.location"},
		login + "sasl.mechanisms=PLAIN\nsasl.password=secret":                 {"sasl.jaas.config is missing", "sasl.username"},
		ssl + "ssl.engine.factory.class=com.example.X":                        {"ssl.engine.factory.class is not supported", "ssl.keystore.location"},
		ssl + "ssl.enabled.protocols=TLSv1.3, SSLv3":                          {`ssl.enabled.protocols names "SSLv3"`, "TLSv1.3"},
		ssl + "ssl.truststore.location=none.jks":                              {"ssl.truststore.location cannot be read", "working directory"},
		ssl + "ssl.truststore.location=m\xfcller.jks":                         {"ssl.truststore.location cannot be read", "ISO-8859-1"},
		ssl + "ssl.truststore.certificates=secret":                            {"ssl.truststore.certificates: it is neither PEM", ""},
		ssl + "ssl.keystore.key=secret":                                       {"ssl.keystore.key: it is neither PEM", ""},
		login:                                                                 {"GSSAPI (Kerberos), is not supported", "SCRAM-SHA-512"},
		login + "sasl.mechanism=GSSAPI":                                       {"the sasl.mechanism GSSAPI is not supported", "SCRAM-SHA-512"},
		login + "sasl.mechanism=AWS_MSK_IAM":                                  {"AWS_MSK_IAM is not supported", "sasl.mechanism=OAUTHBEARER"},
		login + "sasl.mechanism=PLAIN":                                        {"sasl.jaas.config is missing", "KAFKA_OPTS"},
		login + "sasl.mechanism=PLAIN\nsasl.login.class=X":                    {"sasl.login.class is not supported", "${env:NAME}"},
		login + "sasl.mechanism=PLAIN\nsasl.jaas.config=secret":               {"sasl.jaas.config cannot be read", "backslash"},
		login + "sasl.mechanism=PLAIN\nsasl.jaas.config=secret required;":     {"sasl.jaas.config names another login module than PlainLoginModule", ""},
		login + "sasl.mechanism=PLAIN\nsasl.jaas.config=PlainLoginModule r;":  {"lacks a username or a password", "username="},
		"config.providers.v.class=com.example.Vault\nsasl.mechanism=${v:a:b}": {"com.example.Vault is not supported", ""},
	} {
		path := config(t, text)
		_, err := Open(t.Context(), Options{Bootstrap: []string{"127.0.0.1:1"}, Config: path}) // nothing is dialled
		wantProblem(t, err, want[0], want[1])
		if !strings.Contains(err.Error(), path) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%q: %v", text, err)
		}
	}
}

// Files for Kafka's tools have settings of other things, and names that are nearly those of Soak's.
func TestOtherSettingsAreAccepted(t *testing.T) {
	path := config(t, "client.id=billing", "acks=all", "bootstrap.servers=kafka-1:9092", "security.providers=x", "ssl.provider=x", "ssl.protocol=TLSv1.3",
		"ssl.cipher.suites=x", "ssl.keymanager.algorithm=PKIX", "ssl.trustmanager.algorithm=PKIX", "sasl.kerberos.service.name=kafka", "sasl.login.read.timeout.ms=1",
		"ssl.engine.factory.class=", "sasl.mechanism=GSSAPI", "my.own=1")
	if _, err := readSecurity(path); err != nil {
		t.Error(err)
	}
}

func TestLoginsThatOtherClientsAccept(t *testing.T) {
	for _, text := range []string{
		strings.Replace(asAlice, "plain.PlainLoginModule", "scram.ScramLoginModule", 1),
		"sasl.mechanisms=PLAIN\nsasl.username=alice\nsasl.password=" + password,
	} {
		s, err := readSecurity(config(t, "security.protocol=sasl_plaintext", text))
		if err != nil {
			t.Fatal(err)
		}
		_, sent, err := (&Cluster{security: s}).Access().Login.Begin(t.Context(), "")
		if err != nil || string(sent) != "\x00alice\x00"+password || s.hide(password) == password {
			t.Errorf("%q: sends %q (%v), shows %q", text, sent, err, s.hide(password))
		}
	}
}

func TestTheCertificatesOfKcat(t *testing.T) {
	ca := newAuthority(t, "test CA")
	both := ca.client(ca.cert)
	text, err := os.ReadFile(both)
	if err != nil {
		t.Fatal(err)
	}
	at := strings.Index(string(text), "-----BEGIN CERTIFICATE")
	for key, cert := range map[string]string{config(t, string(text[:at])): config(t, string(text[at:])), both: both} {
		s, err := readSecurity(config(t, "security.protocol=ssl", "ssl.ca.location="+ca.file, "ssl.key.location="+key, "ssl.certificate.location="+cert))
		if err != nil {
			t.Fatal(err)
		}
		if own := s.encrypt.own(); own == nil || len(own.Certificate) != 1 || s.encrypt.trusted == nil {
			t.Error("certificates are missing")
		}
	}
}

// A relative path counts from the working directory, as for Kafka's tools, and not from the file.
func TestRelativePaths(t *testing.T) {
	path := config(t, "security.protocol=SSL", "ssl.truststore.location=ca.pem")
	ca := newAuthority(t, "test CA")
	t.Chdir(filepath.Dir(ca.file))
	if _, err := readSecurity(path); err != nil {
		t.Error(err)
	}
}

// PEM can stand in the settings themselves, as one line or continued with backslashes.
func TestInlineCertificates(t *testing.T) {
	ca := newAuthority(t, "test CA")
	inline := func(file string) string {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		return strings.ReplaceAll(strings.TrimSpace(string(text)), "\n", " \\\n  ")
	}
	key, chain, _ := strings.Cut(inline(ca.client(ca.cert)), "-----BEGIN CERTIFICATE")
	s, err := readSecurity(config(t, "security.protocol=SSL", "ssl.truststore.type=PEM", "ssl.truststore.certificates="+inline(ca.file),
		"ssl.keystore.type=PEM", "ssl.keystore.key="+strings.TrimRight(key, " \\\n"), "ssl.keystore.certificate.chain=-----BEGIN CERTIFICATE"+chain))
	if err != nil {
		t.Fatal(err)
	}
	if s.encrypt.own() == nil || s.encrypt.trusted == nil {
		t.Error("certificates are missing")
	}
}
