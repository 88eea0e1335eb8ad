package token

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"soak/internal/concurrent"
	"soak/internal/text/hinted"
)

// Client is a client of a token endpoint, with the grant client_credentials (RFC 6749, 4.4).
type Client struct {
	Endpoint        *url.URL
	ID, Secret      string
	Scope, Audience string // "": not asked for
	Grant           string // the provider's own name for the grant; "": the RFC's
	// Encode has id and secret form-encoded in the header, as the RFC demands. Kafka's clients do
	// that only if they are told to.
	Encode bool
	TLS    *tls.Config // nil: the system's trust
}

// FromEndpoint asks a token endpoint.
func FromEndpoint(c Client) Fetch {
	web := &http.Client{
		Transport: &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: c.TLS, DisableKeepAlives: true},
		// A redirect would take the secret to an address that the user has not named.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	name := "the token endpoint " + (&url.URL{Scheme: c.Endpoint.Scheme, Host: c.Endpoint.Host, Path: c.Endpoint.Path}).String()
	var asked atomic.Bool
	return func(ctx context.Context) (Token, error) {
		began := time.Now()
		status, body, err := c.post(ctx, web)
		// Without a first token no run starts. A Source repeats later fetches by itself.
		if !asked.Swap(true) {
			for pause := firstRetry; passing(status, err) && pause <= lastRetry && concurrent.Sleep(ctx, pause) == nil; pause *= 2 {
				began = time.Now()
				status, body, err = c.post(ctx, web)
			}
		}
		switch {
		case err != nil:
			return Token{}, &hinted.Problem{Msg: name + " cannot be reached", Err: err, Hint: unreachedHint(err)}
		case status != http.StatusOK:
			return Token{}, &hinted.Problem{Msg: fmt.Sprintf("%s answers with status %d%s", name, status, c.reason(body)), Hint: statusHint(status)}
		}
		t, err := parse(body, began)
		if err != nil {
			return t, &hinted.Problem{Msg: "the response of " + name + " cannot be used", Err: err, Hint: "check the URL"}
		}
		return t, nil
	}
}

// The pauses between attempts double as in Java's client, and add up to six seconds.
const firstRetry, lastRetry = 100 * time.Millisecond, 3200 * time.Millisecond

// passing reports whether a failure is that of a busy provider, not of wrong settings.
func passing(status int, err error) bool {
	return status >= http.StatusInternalServerError || status == http.StatusTooManyRequests || status == http.StatusRequestTimeout ||
		errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET)
}

func (c Client) basic() string {
	id, secret := c.ID, c.Secret
	if c.Encode {
		id, secret = url.QueryEscape(id), url.QueryEscape(secret)
	}
	return base64.StdEncoding.EncodeToString([]byte(id + ":" + secret))
}

func (c Client) post(ctx context.Context, web *http.Client) (status int, body []byte, err error) {
	form := url.Values{"grant_type": {cmp.Or(c.Grant, "client_credentials")}}
	for name, value := range map[string]string{"scope": c.Scope, "audience": c.Audience} {
		if value != "" {
			form.Set(name, value)
		}
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, c.Endpoint.String(), strings.NewReader(form.Encode()))
	if err != nil {
		return 0, nil, errors.New("its URL is malformed")
	}
	req.Header.Set("Authorization", "Basic "+c.basic())
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	req.Header.Set("Accept", "application/json")
	resp, err := web.Do(req)
	if err != nil {
		return 0, nil, errors.Unwrap(err) // without the URL, whose query may be secret
	}
	defer resp.Body.Close()
	body, err = io.ReadAll(io.LimitReader(resp.Body, maxSize+1))
	return resp.StatusCode, body, err
}

// longestReason keeps an error to a line or two.
const longestReason = 200

// reason is the error of a response (RFC 6749, 5.2). Nothing else of its body is shown.
func (c Client) reason(body []byte) string {
	var o struct {
		Error       string `json:"error"`
		Description string `json:"error_description"`
	}
	if json.Unmarshal(body, &o) != nil || o.Error == "" {
		return ""
	}
	hide := strings.NewReplacer(c.basic(), "[secret]", url.QueryEscape(c.Secret), "[secret]", c.Secret, "[secret]")
	text := strings.Join(strings.Fields(hide.Replace(strings.TrimSuffix(o.Error+": "+o.Description, ": "))), " ")
	return fmt.Sprintf(": %.*s", longestReason, text)
}

func statusHint(status int) string {
	switch status {
	case http.StatusBadRequest, http.StatusUnauthorized, http.StatusForbidden:
		return "check the client's id, secret and scope; a secret with + or % may need sasl.oauthbearer.header.urlencode=true"
	}
	return "check the URL, and that the identity provider works"
}

func unreachedHint(err error) string {
	if _, is := errors.AsType[*tls.CertificateVerificationError](err); is {
		return `name the certificate of its CA in sasl.jaas.config, as ssl.truststore.location="FILE"`
	}
	return "check the URL, and HTTPS_PROXY if this machine needs a proxy"
}
