package connect

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"soak/internal/input/consent"
	"soak/workloads/connect/internal/token"
)

const (
	oauthBearer = "OAUTHBEARER"
	oauth       = "sasl.oauthbearer."
	tokenURL    = oauth + "token.endpoint.url"
	// tokenCommand is Soak's own setting. Kafka's tools ignore it.
	tokenCommand = "soak.oauthbearer.token.command"
	byCommand    = "set " + tokenCommand + " to a command that prints a token (docs/your-cluster.md)"
)

// tokenClasses are the Java classes whose work Soak does itself, without their packages.
var tokenClasses = []string{
	"OAuthBearerLoginCallbackHandler", "DefaultJwtRetriever", "ClientCredentialsJwtRetriever", "FileJwtRetriever", strimziHandler,
}

// oauthSettings are a client's settings, and the options of its login module. Java's clients,
// Strimzi's library and librdkafka each have names of their own.
type oauthSettings struct{ p, jaas map[string]string }

// logInByToken sets up OAUTHBEARER. It fetches no token yet.
func (s *security) logInByToken(p map[string]string) error {
	o := oauthSettings{p: p}
	if text := p["sasl.jaas.config"]; text != "" {
		module, err := parseJAAS(text)
		if err != nil {
			return &Problem{Msg: "sasl.jaas.config cannot be read", Hint: `write it as org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required clientId="ID" clientSecret="SECRET";`}
		}
		o.jaas = module.options
	}
	if o.ofStrimzi() {
		o.jaas = withStrimziVariables(o.jaas)
	}
	fetch, err := o.fetch()
	if err != nil {
		return err
	}
	extensions, err := o.extensions()
	if err != nil {
		return err
	}
	s.tokens = token.NewSource(fetch)
	s.login = &bearer{tokens: s.tokens, extensions: func() map[string]string { return extensions }, lockouts: s.lockouts}
	s.hide = s.tokens.Hide // the client's secret never reaches a broker
	return nil
}

// fetch finds where tokens come from. A command comes first, so that a file which is written for
// a cloud's Java library needs only one more line.
func (o oauthSettings) fetch() (token.Fetch, error) {
	if command := o.p[tokenCommand]; command != "" {
		return token.FromCommand(command), nil
	}
	for _, key := range []string{"sasl.login.class", "sasl.login.callback.handler.class", "sasl.client.callback.handler.class", oauth + "jwt.retriever.class"} {
		if class := (loginModule{class: o.p[key]}).name(); class != "" && !slices.Contains(tokenClasses, class) {
			return nil, &Problem{Msg: key + " names Java code, which Soak cannot run", Hint: byCommand}
		}
	}
	if path := o.jaas["oauth.access.token.location"]; path != "" {
		return token.FromFile(path), nil
	}
	if text := o.jaas["oauth.access.token"]; text != "" {
		return token.FromText(text), nil
	}
	written := cmp.Or(o.p[tokenURL], o.jaas["oauth.token.endpoint.uri"])
	switch endpoint, err := url.Parse(written); {
	case written == "":
		return nil, &Problem{Msg: "OAUTHBEARER needs a source of tokens", Hint: "set " + tokenURL + " to https://… or file:PATH; or " + byCommand}
	case err == nil && endpoint.Scheme == "file":
		return token.FromFile(cmp.Or(endpoint.Opaque, endpoint.Path)), nil
	case err != nil || endpoint.Host == "" || endpoint.Scheme != "https" && endpoint.Scheme != "http":
		return nil, &Problem{Msg: tokenURL + " is no URL", Hint: "it begins with https://, http:// or file:"}
	default:
		return o.credentials(endpoint)
	}
}

func (o oauthSettings) credentials(endpoint *url.URL) (_ token.Fetch, err error) {
	// With client credentials instead, the run would be another user than the one that was meant.
	for _, option := range otherGrants {
		if o.jaas[option] != "" {
			return nil, &Problem{Msg: option + " asks for another grant than client credentials, which Soak does not have", Hint: byCommand}
		}
	}
	c := token.Client{
		Endpoint: endpoint,
		ID:       cmp.Or(o.p[oauth+"client.credentials.client.id"], o.jaas["clientId"], o.jaas["oauth.client.id"], o.p[oauth+"client.id"]),
		Secret:   cmp.Or(o.p[oauth+"client.credentials.client.secret"], o.jaas["clientSecret"], o.jaas["oauth.client.secret"], o.p[oauth+"client.secret"]),
		Scope:    cmp.Or(o.p[oauth+"scope"], o.jaas["scope"]),
		Grant:    o.jaas["oauth.client.credentials.grant.type"],
		Audience: o.jaas["oauth.audience"],
		Encode:   strings.EqualFold(o.p[oauth+"header.urlencode"], "true"),
	}
	// Java's client sends a scope as it is written, so people encode it themselves.
	if decoded, err := url.QueryUnescape(c.Scope); err == nil && !c.Encode {
		c.Scope = decoded
	}
	c.Scope = cmp.Or(c.Scope, o.jaas["oauth.scope"])
	if c.ID == "" || c.Secret == "" {
		return nil, &Problem{
			Msg:  "the client's id or secret for the token endpoint is missing",
			Hint: "set clientId and clientSecret in sasl.jaas.config; for assertions and other grants, " + byCommand,
		}
	}
	if c.TLS, err = o.endpointTLS(); err != nil {
		return nil, err
	}
	return token.FromEndpoint(c), nil
}

// endpointTLS does not take the stores that are for brokers, as no other client does.
func (o oauthSettings) endpointTLS() (*tls.Config, error) {
	p := map[string]string{"ssl.ca.location": o.p["https.ca.location"], "ssl.ca.pem": o.p["https.ca.pem"]}
	for key, value := range o.jaas {
		p[strings.TrimPrefix(key, "oauth.")] = value
	}
	e, err := newEncryption(p)
	if err != nil {
		return nil, err
	}
	config := &tls.Config{RootCAs: e.trusted, MinVersion: e.min, MaxVersion: e.max}
	if own := e.own(); own != nil {
		config.Certificates = []tls.Certificate{*own}
	}
	return config, nil
}

// extensions go to the broker with the token (KIP-342), as Confluent Cloud's logicalCluster does.
func (o oauthSettings) extensions() (map[string]string, error) {
	all := map[string]string{}
	for pair := range strings.SplitSeq(o.p[oauth+"extensions"], ",") {
		if name, value, _ := strings.Cut(strings.TrimSpace(pair), "="); name != "" {
			all[name] = value
		}
	}
	for key, value := range o.jaas {
		for _, prefix := range []string{"extension_", "oauth.sasl.extension."} {
			if name, is := strings.CutPrefix(key, prefix); is {
				all[name] = value
			}
		}
	}
	for i, name := range slices.Sorted(maps.Keys(all)) {
		letters := strings.Trim(strings.ToLower(name), "abcdefghijklmnopqrstuvwxyz") == ""
		if name == "" || name == "auth" || !letters || all[name] == "" || strings.ContainsRune(all[name], 1) {
			return nil, &Problem{Msg: fmt.Sprintf("extension %d of the login is malformed", i+1), Hint: "its name has only letters and is not auth, and it has a value"}
		}
	}
	return all, nil
}

// allowTokenCommand requires consent if a file among results has a command that fetches tokens.
// Only the command is shown, as the file may hold passwords.
func allowTokenCommand(ctx context.Context, path string) error {
	if path == "" || !consent.AmongResults(path) {
		return nil
	}
	settings, err := readSettings(path)
	command := settings[tokenCommand]
	if err != nil || command == "" {
		return err
	}
	return consent.Require(ctx, consent.Request{Source: "the file " + path, Lines: []string{command}, Key: consent.Key(tokenCommand, command)})
}
