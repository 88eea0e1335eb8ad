package docker

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"

	"soak/chaos"
)

// kafkaContainer is a broker's as Compose makes it, after a change.
func kafkaContainer(name, port string, change func(*container.InspectResponse)) *Container {
	inside := network.MustParsePort("9092/tcp")
	bound := network.PortMap{inside: {{HostPort: port}}}
	r := &container.InspectResponse{
		ID: "id of " + name, Name: "/shop-" + name + "-1",
		Config: &container.Config{
			Image: "apache/kafka", Hostname: "0123456789ab", Labels: map[string]string{composeService: name},
			Env: []string{"KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://" + name + ":19092,HOST://localhost:" + port, "DB_URL=postgres://db:5432/x"},
		},
		HostConfig: &container.HostConfig{PortBindings: bound},
		NetworkSettings: &container.NetworkSettings{
			Ports:    bound,
			Networks: map[string]*network.EndpointSettings{"shop_default": {IPAddress: netip.MustParseAddr("172.18.0.2"), Aliases: []string{name}}},
		},
	}
	r.Config.ExposedPorts = network.PortSet{inside: {}}
	if change != nil {
		change(r)
	}
	return lentFrom(r)
}

func TestContainersThatWouldNotComeBackAreNeverKilled(t *testing.T) {
	for name, c := range map[string]struct {
		change     func(*container.InspectResponse)
		want       []string
		why        string
		advertised string
	}{
		"as Compose makes it": {nil, []string{chaos.Kill, chaos.Stop, chaos.Pause, chaos.Partition}, "", ""},
		"--rm":                {func(r *container.InspectResponse) { r.HostConfig.AutoRemove = true }, []string{chaos.Pause, chaos.Partition}, "--rm", ""},
		"a random port": {func(r *container.InspectResponse) {
			r.HostConfig.PortBindings = network.PortMap{network.MustParsePort("9092/tcp"): {{}}}
		}, []string{chaos.Pause, chaos.Partition}, "port", ""},
		"files in memory":    {func(r *container.InspectResponse) { r.HostConfig.Tmpfs = map[string]string{"/data": ""} }, []string{chaos.Pause, chaos.Partition}, "tmpfs", ""},
		"the host's network": {func(r *container.InspectResponse) { r.HostConfig.NetworkMode = "host" }, []string{chaos.Kill, chaos.Stop, chaos.Pause}, "network of the machine", ""},
		"another's network":  {func(r *container.InspectResponse) { r.HostConfig.NetworkMode = "container:x" }, []string{chaos.Kill, chaos.Stop, chaos.Pause}, "another container", ""},
		"a changing address": {nil, []string{chaos.Pause, chaos.Partition}, "might lose", "172.18.0.2:9092"},
		"a fixed address": {func(r *container.InspectResponse) {
			r.NetworkSettings.Networks["shop_default"].IPAMConfig = &network.EndpointIPAMConfig{IPv4Address: netip.MustParseAddr("172.18.0.2")}
		}, []string{chaos.Kill, chaos.Stop, chaos.Pause, chaos.Partition}, "", "172.18.0.2:9092"},
	} {
		kinds, why := kafkaContainer("kafka-1", "9092", c.change).Kinds(cmp.Or(c.advertised, "localhost:9092"), "")
		if !slices.Equal(kinds, c.want) || !strings.Contains(why, c.why) || (why == "") != (c.why == "") {
			t.Errorf("%s: %q, %q", name, kinds, why)
		}
	}
}
