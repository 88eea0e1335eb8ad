package docker

import (
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
)

func TestWhereBrokersAnswer(t *testing.T) {
	db := lentFrom(&container.InspectResponse{
		ID: "db", Name: "/shop-db-1", Config: &container.Config{Env: []string{"PGPORT=5432"}}, HostConfig: &container.HostConfig{},
		NetworkSettings: &container.NetworkSettings{
			Ports:    network.PortMap{network.MustParsePort("5432/tcp"): {{HostPort: "5432"}}},
			Networks: map[string]*network.EndpointSettings{"shop_default": {IPAddress: netip.MustParseAddr("172.18.0.9")}},
		},
	})
	first, second := kafkaContainer("kafka-1", "29091", nil), kafkaContainer("kafka-2", "29092", nil)
	p := &Project{Containers: []*Container{db, first, second}}
	if got := p.Published(); !slices.Equal(got, []string{"localhost:29091", "localhost:29092"}) {
		t.Errorf("published: %q", got)
	}
	if got := p.Inside(); slices.ContainsFunc(got, func(a string) bool { return strings.Contains(a, "db") || strings.Contains(a, "5432") }) || !slices.Contains(got, "shop-kafka-1-1:19092") {
		t.Errorf("inside: %q", got)
	}
	host := kafkaContainer("kafka-9", "9099", func(r *container.InspectResponse) {
		r.HostConfig.NetworkMode, r.NetworkSettings = "host", &container.NetworkSettings{}
	})
	p.Containers = append(p.Containers, host)
	first.networks["shop_default"] = netip.MustParseAddr("172.18.0.3")
	hosts := map[string]string{"localhost": "127.0.0.1", "shop.test": "127.0.0.1", "172.18.0.2": "172.18.0.2", "kafka-1": "203.0.113.7", "first.test": "172.18.0.3"}
	lookup := func(host string) (found []netip.Addr, own bool) {
		if ip, err := netip.ParseAddr(hosts[host]); err == nil {
			return []netip.Addr{ip}, ip.IsLoopback()
		}
		return nil, false
	}
	for address, want := range map[string]*Container{
		"localhost:29091": first, "shop.test:29092": second, "localhost:9093": nil, "elsewhere:29091": nil, "localhost:9099": host,
		"172.18.0.2:19092": second, "first.test:19092": first, "172.18.0.2:5432": nil,
		"kafka-1:19092": nil, // another cluster has that name for this machine
	} {
		if got := p.At(address, lookup); got != want {
			t.Errorf("%s leads to %+v", address, got)
		}
	}
	for address, want := range map[string]*Container{"kafka-1:19092": first, "kafka-2:19092": second, "kafka-3:9092": nil, "172.18.0.2:9092": second, "localhost:29091": nil} {
		if got := p.At(address, nil); got != want {
			t.Errorf("on the project's networks, %s leads to %+v", address, got)
		}
	}
}

func TestPortsThatSettingsName(t *testing.T) {
	for _, c := range []struct {
		env  string
		cmd  []string
		want string
	}{
		{env: "KAFKA_LISTENERS=PLAINTEXT://:19092,PLAINTEXT_HOST://0.0.0.0:9092", want: "19092 9092"},
		{env: "KAFKA_CFG_ADVERTISED_LISTENERS=A://kafka:1, B://[::1]:2,\n C://localhost:3", want: "1 2 3"},
		{cmd: []string{"kafka.Kafka", "--override", "listeners=A://:1", "--override", "url=jdbc://db:5432"}, want: "1"},
		{cmd: []string{"start", "--kafka-addr", "internal://0.0.0.0:1", "--pandaproxy-addr", "internal://0.0.0.0:8082"}, want: "1"},
		{env: "SCHEMA_REGISTRY_LISTENERS=http://0.0.0.0:8081"},
		{env: "KAFKA_BOOTSTRAP=PLAINTEXT://localhost:9092"},
	} {
		if _, got := listenersOf(&container.Config{Env: []string{c.env}, Cmd: c.cmd}); strings.Join(got, " ") != c.want {
			t.Errorf("%s%s: %v, want %s", c.env, c.cmd, got, c.want)
		}
	}
}

func loopback(host string) ([]netip.Addr, bool) { return []netip.Addr{netip.MustParseAddr(host)}, true }

// On the machine's network no published port says whose an address is, and a controller has the
// image of a broker.
func TestBrokersOnTheNetworkOfTheMachine(t *testing.T) {
	with := func(name, env string) *Container {
		return kafkaContainer(name, "", func(r *container.InspectResponse) {
			r.Config.Env, r.HostConfig.NetworkMode, r.NetworkSettings = []string{env}, "host", &container.NetworkSettings{}
		})
	}
	broker := with("kafka", "KAFKA_LISTENERS=PLAINTEXT://:9092")
	p := &Project{Containers: []*Container{
		with("app", "KAFKA_BOOTSTRAP=PLAINTEXT://localhost:9092"), with("controller", "KAFKA_LISTENERS=CONTROLLER://:9093"), broker,
	}}
	if got := p.At("127.0.0.1:9092", loopback); got != broker {
		t.Errorf("the broker is taken to run in %+v", got)
	}
	p.Containers = append(p.Containers, with("tools", "KAFKA_LISTENERS=PLAINTEXT://:9092")) // by the same env_file
	if got := p.At("127.0.0.1:9092", loopback); got != nil {
		t.Errorf("of two that could be the broker, %s is chosen", got.Name)
	}
}

func TestAPortThatIsPublishedAtOneAddress(t *testing.T) {
	broker := kafkaContainer("kafka", "9092", nil)
	broker.published[0].ip = netip.MustParseAddr("127.0.0.2")
	p := &Project{Containers: []*Container{broker}}
	if got := p.Published(); !slices.Equal(got, []string{"127.0.0.2:9092"}) {
		t.Errorf("published: %q", got)
	}
	if p.At("127.0.0.2:9092", loopback) != broker || p.At("127.0.0.1:9092", loopback) != nil {
		t.Error("the same port at another address belongs to somebody else")
	}
}
