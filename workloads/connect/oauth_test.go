package connect

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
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
			module + fmt.Sprintf(`oauth.token.endpoint.uri=%q oauth.client.id="soak" oauth.client.secret=%q oauth.username="alice";`, provider.URL, password),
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
