package cluster

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"

	"github.com/twmb/franz-go/pkg/kadm"

	"soak/drivers/ports"
)

// startZooKeeper starts one server from Kafka's own jars. Brokers wait for it by themselves.
func (c *Cluster) startZooKeeper() error {
	chosen, err := ports.Choose(1)
	if err != nil {
		return err
	}
	n := &node{zooKeeper: true, client: chosen[0], dir: filepath.Join(c.dir, "zookeeper")}
	c.zooKeeper = n
	if err := os.Mkdir(n.dir, 0o755); err != nil {
		return fmt.Errorf("making ZooKeeper's folder: %w", err)
	}
	settings := properties(map[string]string{
		"dataDir": n.dir, "clientPortAddress": "127.0.0.1", "clientPort": strconv.Itoa(n.client.Number),
		"admin.enableServer": "false",
	})
	if err := os.WriteFile(n.settings(), []byte(settings), 0o644); err != nil {
		return fmt.Errorf("writing ZooKeeper's settings: %w", err)
	}
	_, err = n.launch(c.jars)
	return err
}

// useZooKeeper turns the settings of a KRaft broker into those of a broker with ZooKeeper.
func (c *Cluster) useZooKeeper(s map[string]string) {
	s["broker.id"] = s["node.id"]
	s["zookeeper.connect"] = c.zooKeeper.client.Addr()
	s["zookeeper.connection.timeout.ms"] = strconv.FormatInt(readyTime.Milliseconds(), 10)
	for _, key := range []string{"node.id", "process.roles", "controller.quorum.voters", "controller.listener.names"} {
		delete(s, key)
	}
}

// learnID asks for the cluster's id: with ZooKeeper, the first broker draws it.
func (c *Cluster) learnID(ctx context.Context) error {
	client, err := c.Client(Admin)
	if err != nil {
		return err
	}
	defer client.Close()
	metadata, err := kadm.NewClient(client).BrokerMetadata(ctx)
	c.id = metadata.Cluster
	return err
}
