// Package token gets OAuth access tokens from a token endpoint, a file or a command, and renews
// them. Package connect logs in with them.
//
//	source := token.NewSource(token.FromFile("/run/secrets/token"))
//	t, err := source.Get(ctx)
//	send(t.Secret())
//
// No error and no printed value may show a token or a client's secret.
package token

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"strings"
	"time"

	"soak/internal/input/userfile"
)

// maxSize bounds what is read for one token. Kafka takes logins of half of that.
const maxSize = 1 << 20

// Token is an access token. The claims are those of a JWT, and are not verified.
type Token struct {
	Secret   func() string // a function, so that printing a Token does not show it
	Expires  time.Time     // zero: unknown
	Audience []string
	Issuer   string
}

var errNoToken = errors.New("it is neither a token, nor JSON with access_token")

// parse reads a bare token, or a JSON object as token endpoints and the tools of clouds write it.
func parse(src []byte, now time.Time) (Token, error) {
	if len(src) > maxSize {
		return Token{}, errors.New("it has more than a megabyte")
	}
	text, err := userfile.Text(src)
	if err != nil {
		return Token{}, err
	}
	text = strings.TrimSpace(text)
	secret, lasts := strings.TrimPrefix(text, "Bearer "), 0.0
	if strings.HasPrefix(text, "{") {
		var o struct {
			OAuth     string      `json:"access_token"`
			Azure     string      `json:"accessToken"`
			Plain     string      `json:"token"`
			Identity  string      `json:"id_token"`
			ExpiresIn json.Number `json:"expires_in"` // some servers quote it
		}
		if json.Unmarshal([]byte(text), &o) != nil { // its error may quote the text
			return Token{}, errNoToken
		}
		secret = cmp.Or(o.OAuth, o.Azure, o.Plain, o.Identity)
		lasts, _ = o.ExpiresIn.Float64()
	}
	if secret == "" || strings.ContainsFunc(secret, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return Token{}, errNoToken
	}
	t := claimsOf(secret)
	t.Secret = func() string { return secret }
	// The lifetime does not depend on this machine's clock, and the claim does.
	if end := now.Add(seconds(lasts)); lasts > 0 && (!t.Expires.After(now) || end.Before(t.Expires)) {
		t.Expires = end
	}
	return t, nil
}

// seconds is bounded, so that no sum with it overflows.
func seconds(n float64) time.Duration {
	const century = 100 * 365 * 24 * 3600
	return time.Duration(min(max(n, 0), century) * float64(time.Second))
}

// claimsOf is empty for a token that is no JWT.
func claimsOf(secret string) (t Token) {
	parts := strings.Split(secret, ".")
	if len(parts) != 3 {
		return t
	}
	payload, err := base64.RawURLEncoding.DecodeString(strings.TrimRight(parts[1], "="))
	var claims struct {
		Exp float64
		Iss string
		Aud json.RawMessage // one name, or a list
	}
	if err != nil || json.Unmarshal(payload, &claims) != nil {
		return t
	}
	if t.Issuer = claims.Iss; claims.Exp > 0 {
		t.Expires = time.Unix(0, 0).Add(seconds(claims.Exp))
	}
	var one string
	if json.Unmarshal(claims.Aud, &t.Audience) != nil && json.Unmarshal(claims.Aud, &one) == nil {
		t.Audience = []string{one}
	}
	return t
}
