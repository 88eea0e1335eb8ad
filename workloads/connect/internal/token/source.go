package token

import (
	"context"
	"strings"
	"sync"
	"time"

	"soak/internal/text/hinted"
)

// Fetch gets a new token.
type Fetch func(context.Context) (Token, error)

// Times of a Source.
const (
	fetchWithin = 30 * time.Second
	unknownLife = time.Minute // a token that does not say when it expires is fetched again so often
	leastPause  = time.Second // between two fetches; it doubles while they fail
	longestRest = 30 * time.Second
	// patience is how long logins wait for a new token while the old one is still valid. Clients
	// log in again just before it expires, and a session ends with its token.
	patience = time.Second
)

// Source keeps one token for all connections, and renews it after half of its lifetime. It works
// only when it is asked, so it needs no closing. It is safe for concurrent use.
type Source struct {
	fetch Fetch

	mu       sync.Mutex
	current  Token
	former   Token
	err      error // of the last fetch
	failures int   // in a row
	fetched  time.Time
	due      time.Time
	renewal  *renewal // nil: none is under way
}

type renewal struct {
	began time.Time
	done  chan struct{}
}

// NewSource fetches nothing yet.
func NewSource(fetch Fetch) *Source { return &Source{fetch: fetch} }

// Get returns the token to log in with. If a renewal fails, that is the old one while it lasts.
func (s *Source) Get(ctx context.Context) (Token, error) {
	s.mu.Lock()
	if now := time.Now(); s.renewal == nil && !now.Before(s.due) {
		s.renewal = &renewal{began: now, done: make(chan struct{})}
		go s.renew(s.renewal)
	}
	r, valid := s.renewal, s.valid()
	s.mu.Unlock()
	if r != nil {
		var impatient <-chan time.Time
		if valid {
			impatient = time.After(patience - time.Since(r.began))
		}
		select {
		case <-r.done:
		case <-impatient:
		case <-ctx.Done():
			if !valid {
				return Token{}, &hinted.Problem{Msg: "no new token came in time", Hint: "check why the token endpoint or command is slow"}
			}
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err != nil && !s.valid() {
		return Token{}, s.err
	}
	return s.current, nil // even a new one that seems expired: the broker's clock decides
}

func (s *Source) valid() bool {
	return s.current.Secret != nil && (s.current.Expires.IsZero() || time.Now().Before(s.current.Expires))
}

// renew does not end with the login that began it: others wait for it too.
func (s *Source) renew(r *renewal) {
	defer close(r.done)
	ctx, cancel := context.WithTimeout(context.Background(), fetchWithin)
	defer cancel()
	t, err := s.fetch(ctx)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.renewal, s.err, s.fetched = nil, err, time.Now()
	if err != nil {
		s.due = s.fetched.Add(min(leastPause<<min(s.failures, 5), longestRest))
		s.failures++
		return
	}
	s.former, s.current, s.failures = s.current, t, 0
	s.due = s.fetched.Add(unknownLife)
	if !t.Expires.IsZero() {
		s.due = s.fetched.Add(max(t.Expires.Sub(s.fetched)/2, leastPause))
	}
}

// Refused has a token that a broker did not take replaced soon: it may have been revoked.
func (s *Source) Refused(t Token) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if soon := s.fetched.Add(2 * leastPause); s.err == nil && t.Secret() == s.current.Secret() && soon.Before(s.due) {
		s.due = soon
	}
}

// Hide removes the tokens in use from a text that somebody else wrote.
func (s *Source) Hide(text string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, t := range []Token{s.current, s.former} {
		if t.Secret != nil {
			text = strings.ReplaceAll(text, t.Secret(), "[token]")
		}
	}
	return text
}
