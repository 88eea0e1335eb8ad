package kafka_test

import (
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"soakkafka/cluster"
)

const clientSecret = "open-sesame-4711"

// issuer is an identity provider. A token lasts 20 s, and its audience is the scope asked for.
type issuer struct {
	*httptest.Server
	key    *rsa.PrivateKey
	issued atomic.Int64
}

var base64URL = base64.RawURLEncoding.EncodeToString

// tokenHead begins every token.
var tokenHead = base64URL([]byte(`{"alg":"RS256","typ":"JWT","kid":"only"}`))

func newIssuer(t *testing.T) *issuer {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	i, mux := &issuer{key: key}, http.NewServeMux()
	mux.HandleFunc("GET /keys", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"keys":[{"kty":"RSA","use":"sig","alg":"RS256","kid":"only","e":"AQAB","n":%q}]}`, base64URL(key.N.Bytes()))
	})
	mux.HandleFunc("POST /token", i.token)
	i.Server = httptest.NewServer(mux)
	t.Cleanup(i.Close)
	return i
}

func (i *issuer) token(w http.ResponseWriter, r *http.Request) {
	id, secret, _ := r.BasicAuth()
	if secret != clientSecret || r.FormValue("grant_type") != "client_credentials" {
		http.Error(w, `{"error":"invalid_client"}`, http.StatusUnauthorized)
		return
	}
	now := time.Now().Unix()
	claims, _ := json.Marshal(map[string]any{"iss": i.URL, "sub": id, "aud": r.FormValue("scope"), "iat": now, "exp": now + 20})
	signed := tokenHead + "." + base64URL(claims)
	sum := sha256.Sum256([]byte(signed))
	signature, _ := rsa.SignPKCS1v15(nil, i.key, crypto.SHA256, sum[:])
	i.issued.Add(1)
	fmt.Fprintf(w, `{"access_token":%q,"token_type":"Bearer","expires_in":20}`, signed+"."+base64URL(signature))
}

// cluster has Kafka's own validator, ends each session with its token, and lets the user "team"
// use names that begin with "team." only.
func (i *issuer) cluster() cluster.Options {
	const listener = "listener.name.client."
	security := cluster.Security{SASL: true, Users: map[string]string{"team": "unused"}}
	for resource, operations := range map[string]string{"topic": "Create Delete Describe DescribeConfigs Read Write", "group": "Read Delete", "transactional_id": "Write"} {
		for _, operation := range strings.Fields(operations) {
			security.ACLs = append(security.ACLs, cluster.ACL{User: "team", Operation: operation, Resource: resource, Name: "team.*"})
		}
	}
	return cluster.Options{
		Version: "4.4.0", Security: security,
		JVM: []string{"-Xmx384m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=" + i.URL + "/keys"},
		Config: map[string]string{
			listener + "sasl.enabled.mechanisms":                        "OAUTHBEARER,SCRAM-SHA-512",
			listener + "oauthbearer.sasl.jaas.config":                   "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;",
			listener + "oauthbearer.sasl.server.callback.handler.class": "org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler",
			listener + "oauthbearer.connections.max.reauth.ms":          "3600000",
			"sasl.oauthbearer.jwks.endpoint.url":                        i.URL + "/keys",
			"sasl.oauthbearer.expected.audience":                        "kafka",
			"sasl.oauthbearer.expected.issuer":                          i.URL,
		},
	}
}

// settings writes the file that Kafka's own tools take.
func (i *issuer) settings(t *testing.T, audience string) string {
	path := filepath.Join(t.TempDir(), "client.properties")
	text := fmt.Sprintf(`security.protocol=SASL_PLAINTEXT
sasl.mechanism=OAUTHBEARER
sasl.oauthbearer.token.endpoint.url=%s/token
sasl.login.callback.handler.class=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler
sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required clientId="team" clientSecret=%q scope=%q;
`, i.URL, clientSecret, audience)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestATeamWithOAuthWatchesARollingRestart(t *testing.T) {
	variantOf(t, "TestAUserWithTheLeastPermissions")
	provider := newIssuer(t)
	c := start(t, provider.cluster())
	owner, err := c.Client(cluster.Admin)
	if err != nil {
		t.Fatal(err)
	}
	defer owner.Close()
	as := func(audience string, args ...string) *soakRun {
		return soakIn(t, folder(t), append(args, "--bootstrap", c.Addrs()[0], "--command-config", provider.settings(t, audience))...)
	}
	for want, run := range map[string]*soakRun{
		`its audience ("billing")`: as("billing", "run", "--prefix", "team."),
		"--prefix":                 as("kafka", "run"),
	} {
		if code := run.end(t); code != 2 || !strings.Contains(run.err.String(), want) {
			t.Errorf("exit code %d, want 2 and the words %s", code, want)
		}
		keepsSecrets(t, run)
	}

	watching := map[string]*soakRun{}
	for _, scenario := range []string{"groups", "transactions"} {
		watching[scenario] = as("kafka", "run", scenario, "--prefix", "team.", "--records", "plain", "--duration", "150s")
	}
	for _, run := range watching {
		run.await(t, "history.jsonl", `"produce":`, 400)
	}
	for id := 1; id <= 3; id++ {
		if err := c.Restart(t.Context(), id); err != nil {
			t.Fatal(err)
		}
		for _, run := range watching {
			run.await(t, "faults.jsonl", `"broker-away"`, id)
		}
	}
	for scenario, run := range watching {
		t.Run(scenario, func(t *testing.T) {
			run.heldBy(t, checkersOf[scenario]...)
			keepsSecrets(t, run)
		})
	}
	nothingLeft(t, owner, "team.")
	if n := provider.issued.Load(); n < 14 || n > 100 {
		t.Errorf("%d tokens for two runs that renew theirs every 10 s", n)
	}
}

// keepsSecrets looks into all that a run which has ended has written or printed.
func keepsSecrets(t *testing.T, run *soakRun) {
	t.Helper()
	check := func(where, text string) {
		if strings.Contains(text, clientSecret) || strings.Contains(text, tokenHead) {
			t.Errorf("%s holds the secret or a token", where)
		}
	}
	check("the output", run.out.String()+run.err.String())
	if err := filepath.WalkDir(run.dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		text, err := os.ReadFile(path)
		check(path, string(text))
		return err
	}); err != nil {
		t.Error(err)
	}
}
