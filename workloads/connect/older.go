package connect

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/clientprotocol"
	"soak/internal/kafka/request"
)

// errTooNew is the cause of a Problem that older requests avoid.
var errTooNew = errors.New("it fails at newer versions of ApiVersions or Metadata")

// olderReleases each have an older version of ApiVersions or of Metadata than the one before.
var olderReleases = []string{"4.3", "3.9", "3.5", "2.7"}

// tooNew finds out whether a broker answers clients of an older release; nil if it does not. A
// broker should say which versions it knows. Some hang up instead, as if the port wanted TLS.
func (s *security) tooNew(ctx context.Context, to endpoint) *Problem {
	answers := func(release string) bool {
		older := *s
		older.protocolOf = release
		_, err := older.ask(ctx, to, request.Metadata())
		return err == nil
	}
	i := slices.IndexFunc(olderReleases, answers)
	if i < 0 || answers(s.protocolOf) { // or it was away for a moment
		return nil
	}
	return onlyUpTo(olderReleases[i])
}

func onlyUpTo(release string) *Problem {
	return &Problem{
		Msg: "the broker answers only clients up to Kafka " + release, Err: errTooNew,
		Hint: fmt.Sprintf("add --client-protocol %s; soak probe shows which versions fail", release),
	}
}

// firstNaming is the version of ApiVersions from which a client names the broker that it wants.
const firstNaming = 5

// takesItsName refuses a broker that hangs up when ApiVersions names it (KIP-1242). Seeds are not
// named, so only the cluster's later clients would fail.
func (c *Cluster) takesItsName(ctx context.Context, b Broker) error {
	own, _ := c.Version(b.ID, kmsg.ApiVersions)
	limit, limited := clientprotocol.Newest(c.security.protocolOf)(int16(kmsg.ApiVersions))
	if c.id == "" || own >= firstNaming || limited && limit < firstNaming {
		return nil
	}
	hangsUp := func(version int16) bool {
		nc, err := c.security.dial(ctx, b.endpoint())
		if err != nil {
			return false
		}
		defer nc.Close()
		defer context.AfterFunc(ctx, func() { nc.Close() })()
		req := apiVersions().(*kmsg.ApiVersionsRequest)
		req.Version, req.ClusterID, req.NodeID = version, &c.id, b.ID
		if _, err = nc.Write(kmsg.NewRequestFormatter(kmsg.FormatterClientID(clientID)).AppendRequest(nil, req, 0)); err == nil {
			_, err = nc.Read(make([]byte, 1))
		}
		return errors.Is(err, io.EOF)
	}
	if !hangsUp(firstNaming) || hangsUp(own) { // or it is going away
		return nil
	}
	p := onlyUpTo(olderReleases[0])
	p.Msg = b.Address + ": " + p.Msg
	return p
}

// Open asks the bootstrap addresses for the cluster's brokers, and checks that each of them can be
// reached at the address that it advertises. Its errors are of type *Problem.
func Open(ctx context.Context, o Options) (*Cluster, error) {
	c, err := open(ctx, o)
	for _, o.ClientProtocol = range o.Fallback {
		if !errors.Is(err, errTooNew) {
			break
		}
		c, err = open(ctx, o)
	}
	return c, err
}
