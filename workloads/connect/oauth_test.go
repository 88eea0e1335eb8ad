package connect

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
)

func tokenFor(audience string) string {
	return "head." + base64.RawURLEncoding.EncodeToString(fmt.Appendf(nil, `{"iss":"login","aud":%q}`, audience)) + ".signature"
}

func TestLoginByToken(t *testing.T) {
	provider := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if id, secret, _ := r.BasicAuth(); id != "soak" || secret != password {
			w.WriteHeader(http.StatusUnauthorized)
		}
		fmt.Fprintf(w, `{"access_token":%q}`, tokenFor(r.FormValue("scope")))
	}))
	defer provider.Close()
	broker := newFakeCluster(t, 1).brokers[1]
	broker.set(func(b *fakeBroker) { b.token = tokenFor("kafka") })
	const module = "sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required "
	endpoint := tokenURL + "=" + provider.URL + "\n"
	java := func(secret, scope string) string {
		return endpoint + module + fmt.Sprintf(`clientId="soak" clientSecret=%q scope=%q;`, secret, scope)
	}
	for name, c := range map[string]struct{ settings, msg, hint string }{
		"Java":       {settings: java(password, "kafka")},
		"librdkafka": {settings: endpoint + oauth + "client.id=soak\n" + oauth + "client.secret=" + password + "\n" + oauth + "scope=kafka"},
		"Strimzi": {settings: module + fmt.Sprintf(`oauth.token.endpoint.uri=%q oauth.client.id="soak" oauth.client.secret=%q oauth.scope="kafka";`,
			provider.URL, password)},
		"a file":    {settings: tokenURL + "=file:" + config(t, tokenFor("kafka"))},
		"a command": {settings: "sasl.login.callback.handler.class=a.Cloud\n" + tokenCommand + "=echo " + tokenFor("kafka")},

		"a wrong audience": {java(password, "billing"), `its audience ("billing")`, "expected.audience"},
		"a wrong secret":   {java("guess", "kafka"), "status 401", "secret"},
		"another grant": {
			module + fmt.Sprintf(`oauth.token.endpoint.uri=%q oauth.client.id="soak" oauth.client.secret=%q oauth.password.grant.username="alice";`, provider.URL, password),
			"another grant", tokenCommand,
		},
		"Java code": {"sasl.login.callback.handler.class=a.Cloud", "Java code", tokenCommand},
	} {
		t.Run(name, func(t *testing.T) {
			cluster, err := Open(t.Context(), Options{
				Bootstrap: []string{broker.addr()}, Config: config(t, "security.protocol=SASL_PLAINTEXT", "sasl.mechanism=OAUTHBEARER", c.settings),
			})
			if c.msg != "" {
				wantProblem(t, err, c.msg, c.hint)
			} else if err != nil {
				t.Fatal(err)
			}
			if shown := fmt.Sprintf("%+v %+v", cluster, err); strings.Contains(shown, password) || strings.Contains(shown, "head.") {
				t.Errorf("a secret is in %s", shown)
			}
		})
	}
}

func TestTheTokenEndpointIsAskedAsByJavaAndStrimzi(t *testing.T) {
	var asked atomic.Int32
	provider := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if asked.Add(1) == 1 {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		_, secret, _ := r.BasicAuth()
		fmt.Fprintf(w, `{"id_token":"%s,%s,%s"}`, secret, r.FormValue("grant_type"), strings.ReplaceAll(r.FormValue("scope"), " ", "_"))
	}))
	defer provider.Close()
	t.Setenv("OAUTH_CLIENT_SECRET", "variable")
	for options, want := range map[string]string{
		`clientId="a" clientSecret="file" scope="a%20b"`:                     "file,client_credentials,a_b",
		`clientId="a" clientSecret="file" scope="a b"`:                       "file,client_credentials,a_b",
		`oauth.client.id="a" oauth.client.secret="file" oauth.scope="a%20b"`: "variable,client_credentials,a%20b",
		`oauth.client.id="a" oauth.client.credentials.grant.type="own"`:      "variable,own,",
		`oauth.client.id="a" oauth.refresh.token.location="file"`:            "another grant",
	} {
		var s security
		err := s.logInByToken(map[string]string{tokenURL: provider.URL, "sasl.jaas.config": "a.OAuthBearerLoginModule required " + options + ";"})
		got := fmt.Sprint(err)
		if err == nil {
			token, err := s.tokens.Get(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			got = token.Secret()
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %s", options, got, want)
		}
	}
}
