package cluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Project is a cluster in containers, as `docker compose` runs them. Of its other methods, only
// those that make clients are to be used.
type Project struct {
	*Cluster
	Name   string // also of its network
	beside []string
}

// StartProject starts the brokers of a Compose project, and waits until each knows all others.
func StartProject(ctx context.Context, name string, options Options) (*Project, error) {
	if err := options.fill(); err != nil {
		return nil, err
	}
	image, err := Image(ctx, options.Version, options.Logf)
	if err != nil {
		return nil, err
	}
	jars, err := Jars(ctx, options.Version, options.Logf)
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp("", "soak-kafka-")
	if err != nil {
		return nil, fmt.Errorf("making a folder for Kafka's data: %w", err)
	}
	p := &Project{Cluster: &Cluster{options: options, id: newID(), jars: jars, dir: dir}, Name: name}
	if err := p.start(ctx, image); err != nil {
		return nil, errors.Join(err, p.Close())
	}
	return p, nil
}

func (p *Project) start(ctx context.Context, image string) error {
	if err := p.prepare(ctx); err != nil {
		return err
	}
	if _, err := Docker(ctx, "network", "create", "--label", projectLabel+p.Name, p.Name); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, readyTime)
	defer cancel()
	return p.each(func(n *node) error {
		if err := p.launch(ctx, n, image); err != nil {
			return err
		}
		client, err := kgo.NewClient(kgo.SeedBrokers(n.client.Addr()), kgo.RetryTimeout(time.Second))
		if err != nil {
			return err
		}
		defer client.Close()
		for {
			err := n.answers(ctx, client, len(p.nodes))
			if err == nil {
				return nil
			}
			select {
			case <-ctx.Done():
				log, _ := exec.Command("docker", "logs", "--tail", "20", p.container(n)).CombinedOutput()
				return fmt.Errorf("node %d is not ready: %w; its last lines:\n%s", n.id, err, log)
			case <-time.After(200 * time.Millisecond):
			}
		}
	})
}

const projectLabel = "com.docker.compose.project="

func (p *Project) container(n *node) string { return p.Name + "-kafka-" + strconv.Itoa(n.id) }

// Containers are the names of the brokers' containers, and then of those beside them.
func (p *Project) Containers() []string {
	var names []string
	for _, n := range p.nodes {
		names = append(names, p.container(n))
	}
	return append(names, p.beside...)
}

// launch starts a node in a container. Its settings and data lie where they do without one, and
// have the same owner.
func (p *Project) launch(ctx context.Context, n *node, image string) error {
	name := "kafka-" + strconv.Itoa(n.id)
	var voters []string
	for _, o := range p.nodes {
		voters = append(voters, fmt.Sprintf("%d@kafka-%[1]d:9094", o.id))
	}
	settings := p.settings(n)
	maps.Copy(settings, map[string]string{
		"listeners":                "CLIENT://:9092,BROKER://:9093,CONTROLLER://:9094",
		"advertised.listeners":     "CLIENT://" + n.client.Addr() + ",BROKER://" + name + ":9093",
		"controller.quorum.voters": strings.Join(voters, ","),
	})
	if err := os.WriteFile(n.settings(), []byte(properties(settings)), 0o644); err != nil {
		return fmt.Errorf("writing the settings of node %d: %w", n.id, err)
	}
	if err := n.format(ctx, p.jars, p.id, nil); err != nil {
		return err
	}
	args := []string{
		"run", "--detach", "--name", p.container(n), "--network", p.Name, "--network-alias", name, "--label", projectLabel + p.Name,
		"--label", "com.docker.compose.service=" + name, "--restart", "unless-stopped", "--publish", n.client.Addr() + ":9092",
		"--env", "KAFKA_LISTENERS=" + settings["listeners"], "--volume", n.dir + ":" + n.dir, "--user", fmt.Sprintf("%d:%d", os.Getuid(), os.Getgid()),
		"--entrypoint", "java", image,
	}
	_, err := Docker(ctx, append(args, n.server("/opt/kafka/libs").Args[1:]...)...)
	return err
}

// Close removes all containers of the project, also those that others have added, with its network
// and data.
func (p *Project) Close() error {
	ctx, cancel := context.WithTimeout(context.Background(), stopTime)
	defer cancel()
	names, err := Docker(ctx, "ps", "--all", "--quiet", "--filter", "label="+projectLabel+p.Name)
	if ids := strings.Fields(names); len(ids) > 0 {
		_, err = Docker(ctx, append([]string{"rm", "--force", "--volumes"}, ids...)...)
	}
	_, unlinked := Docker(ctx, "network", "rm", p.Name)
	return errors.Join(err, unlinked, p.Cluster.Close())
}

// RunBeside starts a program of this machine in a container of the project. It finds its libraries
// in Kafka's image.
func (p *Project) RunBeside(ctx context.Context, service, program string, flags ...string) error {
	image, err := Image(ctx, p.options.Version, p.options.Logf)
	if err != nil {
		return err
	}
	inside, name := "/"+filepath.Base(program), p.Name+"-"+service
	p.beside = append(p.beside, name)
	args := append([]string{"run", "--detach", "--name", name, "--network", p.Name, "--network-alias", service, "--label", projectLabel + p.Name,
		"--label", "com.docker.compose.service=" + service, "--volume", program + ":" + inside + ":ro", "--entrypoint", inside}, flags...)
	_, err = Docker(ctx, append(args, image)...)
	return err
}

// Docker runs a docker command and gives its output.
func Docker(ctx context.Context, args ...string) (string, error) {
	out, err := exec.CommandContext(ctx, "docker", args...).Output()
	if failed := (*exec.ExitError)(nil); errors.As(err, &failed) {
		err = fmt.Errorf("%w: %s", err, failed.Stderr)
	}
	if err != nil {
		return "", fmt.Errorf("docker %s: %w", args[0], err)
	}
	return string(out), nil
}
