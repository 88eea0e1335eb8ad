package connect

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/sasl"
	franzoauth "github.com/twmb/franz-go/pkg/sasl/oauth"

	"soak/internal/text/hinted"
	"soak/workloads/connect/internal/token"
)

// bearer is the SASL mechanism OAUTHBEARER.
type bearer struct {
	tokens     *token.Source
	extensions func() map[string]string
	lockouts   *lockouts
}

// firstToken fetches a token before any broker is asked: a command may take longer than they may.
func (s *security) firstToken(ctx context.Context) error {
	if s.tokens == nil {
		return nil
	}
	if _, err := s.tokens.Get(ctx); err != nil {
		return tokenProblem(err)
	}
	return nil
}

func tokenProblem(err error) *Problem { return &Problem{Msg: err.Error(), Hint: hinted.Hint(err)} }

// Name implements sasl.Mechanism.
func (*bearer) Name() string { return oauthBearer }

// Authenticate implements sasl.Mechanism.
func (b *bearer) Authenticate(ctx context.Context, addr string) (sasl.Session, []byte, error) {
	began := time.Now()
	t, err := b.tokens.Get(ctx)
	if errors.Is(ctx.Err(), context.Canceled) { // the client was closed
		return nil, nil, ctx.Err()
	}
	if err != nil {
		return nil, nil, b.lockouts.loginFailed(began, tokenProblem(err))
	}
	_, first, err := franzoauth.Auth{Token: t.Secret(), Extensions: b.extensions()}.AsMechanism().Authenticate(ctx, addr)
	return presented{b, t}, first, err
}

// presented is a login whose token was sent.
type presented struct {
	by    *bearer
	token token.Token
}

// Challenge implements sasl.Session. A broker that takes the token says nothing.
func (p presented) Challenge(message []byte) (done bool, reply []byte, err error) {
	if len(message) == 0 {
		return true, nil, nil
	}
	p.by.tokens.Refused(p.token)
	return false, nil, p.by.lockouts.loginFailed(time.Now(), refusedToken(p.token, message))
}

// statusWord is an error code of RFC 6750. Anything else that a broker says may quote the token.
var statusWord = regexp.MustCompile(`^[a-z]{1,20}_[a-z]{1,20}$`)

// refusedToken explains a refusal by the token's claims, because Kafka tells the reason only to
// its own log.
func refusedToken(t token.Token, message []byte) *Problem {
	p := &Problem{Msg: "the broker refused the token", Hint: "the broker's log has the reason"}
	var said struct{ Status string }
	if json.Unmarshal(message, &said) == nil && statusWord.MatchString(said.Status) {
		p.Msg += " (" + said.Status + ")"
	}
	switch {
	case !t.Expires.IsZero() && time.Now().After(t.Expires):
		p.Msg += ": it expired at " + t.Expires.UTC().Format(time.DateTime) + " UTC"
		p.Hint = "renew the token, or check the clock of this machine"
	case said.Status == "insufficient_scope":
		p.Hint = "ask for the scope that the brokers want, with " + oauth + "scope"
	case t.Issuer != "" || len(t.Audience) > 0:
		p.Msg += fmt.Sprintf(": most often its audience (%.200q) or its issuer (%.200q) is wrong", cmp.Or(strings.Join(t.Audience, ", "), "none"), cmp.Or(t.Issuer, "none"))
		p.Hint = "compare them with " + oauth + "expected.audience and expected.issuer of the brokers; " + p.Hint
	}
	return p
}
