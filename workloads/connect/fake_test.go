package connect

import (
	"crypto/tls"
	"encoding/binary"
	"io"
	"net"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// fakeCluster is a cluster of brokers on loopback that only say who they are.
type fakeCluster struct {
	t       *testing.T
	id      string
	mu      sync.Mutex
	brokers map[int32]*fakeBroker
}

// fakeBroker is one of them. Its settings are changed with set.
type fakeBroker struct {
	cluster    *fakeCluster
	id         int32
	advertised string // "" = where it listens
	ln         net.Listener
	encrypt    *tls.Config // nil = plain text
	password   string      // that PLAIN wants of every user; "" = no login
	token      string      // that OAUTHBEARER wants; "" = it is not offered
}

func newFakeCluster(t *testing.T, ids ...int32) *fakeCluster {
	c := &fakeCluster{t: t, id: "cluster-of-" + t.Name(), brokers: map[int32]*fakeBroker{}}
	for _, id := range ids {
		c.add(id)
	}
	return c
}

// add starts a broker that belongs to the cluster from now on.
func (c *fakeCluster) add(id int32) *fakeBroker {
	c.t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		c.t.Fatal(err)
	}
	b := &fakeBroker{cluster: c, id: id, ln: ln}
	c.mu.Lock()
	c.brokers[id] = b
	c.mu.Unlock()

	var serving sync.WaitGroup
	var mu sync.Mutex
	var open []net.Conn
	serving.Go(func() {
		for {
			nc, err := ln.Accept()
			if err != nil {
				return
			}
			mu.Lock()
			open = append(open, nc)
			mu.Unlock()
			serving.Go(func() {
				defer nc.Close()
				b.serve(nc)
			})
		}
	})
	c.t.Cleanup(func() {
		ln.Close()
		mu.Lock()
		for _, nc := range open {
			nc.Close()
		}
		mu.Unlock()
		serving.Wait()
	})
	return b
}

func (b *fakeBroker) addr() string { return b.ln.Addr().String() }

// set changes how the broker treats new connections.
func (b *fakeBroker) set(change func(*fakeBroker)) {
	b.cluster.mu.Lock()
	defer b.cluster.mu.Unlock()
	change(b)
}

// serve answers until the client goes away or sends what is not understood.
func (b *fakeBroker) serve(nc net.Conn) {
	b.cluster.mu.Lock()
	encrypt, password, token := b.encrypt, b.password, b.token
	b.cluster.mu.Unlock()
	if encrypt != nil {
		nc = tls.Server(nc, encrypt)
	}
	known := password == "" && token == ""
	for {
		req, corr, ok := readRequest(nc)
		if !ok {
			return
		}
		resp := b.answer(req)
		switch req := req.(type) {
		case *kmsg.SASLHandshakeRequest:
			resp = mechanismsAnswer(req.Mechanism, password != "")
			if token != "" {
				resp = &kmsg.SASLHandshakeResponse{SupportedMechanisms: []string{oauthBearer}}
			}
		case *kmsg.SASLAuthenticateRequest:
			if token != "" {
				known = strings.Contains(string(req.SASLAuthBytes), "\x01auth=Bearer "+token+"\x01")
				resp = tokenAnswer(known)
				break
			}
			known = string(req.SASLAuthBytes) == "\x00alice\x00"+password
			resp = loginAnswer(known)
		case *kmsg.MetadataRequest:
			if !known {
				return // as Kafka does
			}
		}
		if resp == nil || !writeResponse(nc, resp, req.GetVersion(), corr) {
			return
		}
	}
}

func (b *fakeBroker) answer(req kmsg.Request) kmsg.Response {
	switch req := req.(type) {
	case *kmsg.ApiVersionsRequest:
		resp := kmsg.NewPtrApiVersionsResponse()
		for key, most := range map[kmsg.Key]int16{kmsg.ApiVersions: 4, kmsg.Metadata: 12, kmsg.SASLHandshake: 1, kmsg.SASLAuthenticate: 2} {
			k := kmsg.NewApiVersionsResponseApiKey()
			k.ApiKey, k.MaxVersion = int16(key), most
			resp.ApiKeys = append(resp.ApiKeys, k)
		}
		return resp
	case *kmsg.MetadataRequest:
		return b.cluster.metadata(req)
	}
	return nil
}

func mechanismsAnswer(wanted string, login bool) kmsg.Response {
	resp := kmsg.NewPtrSASLHandshakeResponse()
	switch {
	case !login:
		resp.ErrorCode = kerr.IllegalSaslState.Code
	case wanted != "PLAIN":
		resp.ErrorCode = kerr.UnsupportedSaslMechanism.Code
		fallthrough
	default:
		resp.SupportedMechanisms = []string{"PLAIN"}
	}
	return resp
}

// tokenAnswer refuses as Kafka does: by a challenge, and without an error code.
func tokenAnswer(known bool) kmsg.Response {
	resp := kmsg.NewPtrSASLAuthenticateResponse()
	if !known {
		resp.SASLAuthBytes = []byte(`{"status":"invalid_token"}`)
	}
	return resp
}

func loginAnswer(known bool) kmsg.Response {
	resp := kmsg.NewPtrSASLAuthenticateResponse()
	if !known {
		resp.ErrorCode, resp.ErrorMessage = kerr.SaslAuthenticationFailed.Code, kmsg.StringPtr("invalid credentials")
	}
	return resp
}

func (c *fakeCluster) metadata(*kmsg.MetadataRequest) kmsg.Response {
	c.mu.Lock()
	defer c.mu.Unlock()
	resp := kmsg.NewPtrMetadataResponse()
	resp.ClusterID = &c.id
	for id, b := range c.brokers {
		addr := b.advertised
		if addr == "" {
			addr = b.addr()
		}
		host, port, _ := net.SplitHostPort(addr)
		n, _ := strconv.Atoi(port)
		k := kmsg.NewMetadataResponseBroker()
		k.NodeID, k.Host, k.Port = id, host, int32(n)
		resp.Brokers = append(resp.Brokers, k)
	}
	return resp
}

func readRequest(r io.Reader) (req kmsg.Request, corr []byte, ok bool) {
	var size [4]byte
	if _, err := io.ReadFull(r, size[:]); err != nil {
		return nil, nil, false
	}
	n := binary.BigEndian.Uint32(size[:])
	if n < 10 || n > 1<<20 {
		return nil, nil, false
	}
	frame := make([]byte, n)
	if _, err := io.ReadFull(r, frame); err != nil {
		return nil, nil, false
	}
	req = kmsg.RequestForKey(int16(binary.BigEndian.Uint16(frame)))
	if req == nil {
		return nil, nil, false
	}
	req.SetVersion(int16(binary.BigEndian.Uint16(frame[2:])))
	body := frame[8:]
	if n := int16(binary.BigEndian.Uint16(body)); n > 0 {
		body = body[n:]
	}
	body = body[2:]
	if req.IsFlexible() {
		body = body[1:] // no tags
	}
	return req, frame[4:8], req.ReadFrom(body) == nil
}

func writeResponse(w io.Writer, resp kmsg.Response, version int16, corr []byte) bool {
	resp.SetVersion(version)
	out := append([]byte{0, 0, 0, 0}, corr...)
	if resp.IsFlexible() && resp.Key() != int16(kmsg.ApiVersions) {
		out = append(out, 0)
	}
	out = resp.AppendTo(out)
	binary.BigEndian.PutUint32(out, uint32(len(out)-4))
	_, err := w.Write(out)
	return err == nil
}
