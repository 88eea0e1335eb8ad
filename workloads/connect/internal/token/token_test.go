package token

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func jwt(claims string) string {
	return "head." + base64.RawURLEncoding.EncodeToString([]byte(claims)) + ".signature"
}

func TestFormsOfAToken(t *testing.T) {
	now, signed := time.Unix(1000, 0), jwt(`{"exp":1020,"aud":["a","b"]}`)
	for text, want := range map[string]string{ // the secret, and when it expires
		"abc\n":                      "abc 0",
		"Bearer abc":                 "abc 0",
		"\xff\xfea\x00b\x00":         "ab 0",
		signed:                       signed + " 1020",
		`{"accessToken": "abc"}`:     "abc 0",
		`{"access_token": "a b"}`:    "",
		"Please log in, with secret": "",
		"":                           "",
		`{"access_token": "abc", "expires_in": "60"}`:            "abc 1060",
		`{"access_token": "` + signed + `", "expires_in": 3600}`: signed + " 1020",
	} {
		got := ""
		if token, err := parse([]byte(text), now); err == nil {
			got = fmt.Sprint(token.Secret(), " ", max(0, token.Expires.Unix()))
		}
		if got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add([]byte(jwt(`{"exp":1e300,"aud":"a"}`)))
	f.Add([]byte(`{"access_token":"a","expires_in":-1}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		if token, err := parse(text, time.Unix(1000, 0)); err == nil && (token.Secret() == "" || strings.ContainsAny(token.Secret(), "\x01\n ")) {
			t.Errorf("%q cannot be sent", token.Secret())
		}
	})
}

func TestATokenIsRenewedAndOutlastsAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fetches, down := 0, false
		s := NewSource(func(context.Context) (Token, error) {
			if fetches++; down {
				return Token{}, errors.New("down")
			}
			return parse(fmt.Appendf(nil, `{"token":"t%d","expires_in":20}`, fetches), time.Now())
		})
		for _, step := range []struct {
			after time.Duration
			down  bool
			want  string
		}{{0, false, "t1"}, {9, false, "t1"}, {1, false, "t2"}, {15, true, "t2"}, {6, true, "down"}, {0, false, "down"}, {2, false, "t5"}} {
			time.Sleep(step.after * time.Second)
			down = step.down
			token, err := s.Get(t.Context())
			got := fmt.Sprint(err)
			if err == nil {
				got = token.Secret()
			}
			if got != step.want {
				t.Fatalf("%+v: %s", step, got)
			}
		}
	})
}

func TestSourcesShowNoSecretWhenTheyFail(t *testing.T) {
	const secret = "s3same"
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch _, given, _ := r.BasicAuth(); r.URL.Path {
		case "/good":
			fmt.Fprintf(w, `{"access_token":"for-%s"}`, r.FormValue("scope"))
		case "/moved":
			http.Redirect(w, r, "/good", http.StatusTemporaryRedirect)
		default:
			http.Error(w, `{"error":"invalid_client","error_description":"not `+given+`"}`, http.StatusUnauthorized)
		}
	}))
	defer server.Close()
	at := func(path string) Fetch {
		u, _ := url.Parse(server.URL + path + "?key=" + secret)
		return FromEndpoint(Client{Endpoint: u, ID: "soak", Secret: secret, Scope: "kafka"})
	}
	file := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(file, []byte("filed\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for want, fetch := range map[string]Fetch{
		"for-kafka": at("/good"),
		"filed":     FromFile(file),
		"printed":   FromCommand("echo printed"),

		"status 401: invalid_client": at("/strict"),
		"status 307":                 at("/moved"),
		"no such file":               FromFile(file + "-gone"),
		"exit status 3":              FromCommand("echo " + secret + " >&2; exit 3"),
		"output of the token":        FromCommand("echo wrong " + secret),
	} {
		token, err := fetch(t.Context())
		got := fmt.Sprint(err)
		if err == nil {
			got = token.Secret()
		}
		if !strings.Contains(got, want) || strings.Contains(got, secret) {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
