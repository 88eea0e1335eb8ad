package shape

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"io"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	saslplain "github.com/twmb/franz-go/pkg/sasl/plain"

	"soak/servers"
	"soak/servers/profiles/internal/configfile"
	"soak/workloads/connect/properties"
)

func TestASubjectGivesItsPrincipal(t *testing.T) {
	for _, c := range [][3]string{
		{"", `CN=node,O=A\, B,DC=com`, `CN=node,O=A\, B,DC=com`},
		{"", "CN=node, O=A", ""}, // Java prints no such space
		{"", "admin", ""},
		{"RULE:^CN=(.*?),OU=Services.*$/$1/,DEFAULT", "kafka", "CN=kafka,OU=Services"},
		{"RULE:^CN=(.*?),.*$/$1/L", "kafka", "CN=kafka,O=x"},
		{"RULE:^CN=(.*?),.*$/$1/L", "Kafka", ""},
		{"RULE:^CN=([^,]+),OU=(.*?),O=(.*)$/$2/", "kafka", "CN=x,OU=kafka,O=x"},
	} {
		if got := subjectOf(c[0], []string{c[1]}); got != c[2] {
			t.Errorf("%q makes %s of %q, want of %q", c[0], c[1], got, c[2])
		}
	}
}

func TestASessionIsRenewedBehindTheClientsBack(t *testing.T) {
	ours, broker := net.Pipe()
	var asked []kmsg.Key
	go func() {
		defer broker.Close()
		for range 3 {
			var size uint32
			_ = binary.Read(broker, binary.BigEndian, &size) // a failure shows in asked
			frame := make([]byte, max(size, 8))
			_, _ = io.ReadFull(broker, frame)
			asked = append(asked, kmsg.Key(binary.BigEndian.Uint16(frame)))
			resp := asked[len(asked)-1].Response()
			resp.SetVersion(1)
			body := resp.AppendTo(frame[4:8])
			_, _ = broker.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...))
		}
	}()
	s := &session{Conn: ours, login: saslplain.Auth{User: "a", Pass: "b"}.AsMechanism(), renew: time.Unix(1, 0)}
	request, logins := kmsg.NewRequestFormatter().AppendRequest(nil, &kmsg.HeartbeatRequest{Version: 1}, 7), make(chan []byte, 1)
	go func() { _ = s.send(bufio.NewReader(bytes.NewReader(request)), logins) }() // it ends with its input
	var got bytes.Buffer
	err := s.receive(&got, logins)
	if !slices.Equal(asked, []kmsg.Key{kmsg.SASLHandshake, kmsg.SASLAuthenticate, kmsg.Heartbeat}) || got.String() != "\x00\x00\x00\x0a\x00\x00\x00\x07\x00\x00\x00\x00\x00\x00" {
		t.Errorf("the broker got %v, and the client %q: %v", asked, got.String(), err)
	}
}

func FuzzPlan(f *testing.F) {
	f.Add("process.roles=broker\nlisteners=A://:1,B://:2\ncontroller.listener.names=C\ninter.broker.listener.name=B\nssl.client.auth=required\n"+
		"listener.security.protocol.map=A:SASL_SSL,B:SSL,C:SASL_SSL\nssl.principal.mapping.rules=RULE:^CN=(.*),O=a$/$1/L\nsuper.users=User:k\nbroker.rack=a\n"+
		"listener.name.a.plain.sasl.jaas.config=security.plain.PlainLoginModule required username=\"k\" user_k='p';", true)
	f.Fuzz(func(t *testing.T, text string, literal bool) {
		all, err := properties.Parse([]byte(text))
		if err != nil {
			return
		}
		n := configfile.Node{Settings: all, Literal: literal}
		plan, _ := Read([]configfile.Node{n})
		if plan.String() == "" || Mistake(n) != "" {
			return
		}
		if _, err := Parse(plan.String()); err != nil {
			t.Fatalf("%s: %v", plan, err)
		}
		view := servers.NodeView{ID: 1, Broker: true, Controller: literal, Nodes: []servers.PeerView{{ID: 1, Peer: map[string]string{}}}}
		_, _, _ = plan.Build(Run{Brokers: 3, Controllers: 3}).Files(view, "") // it must not panic
	})
}
