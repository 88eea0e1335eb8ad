package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"soak/drivers/ports"
)

const nodes = 3

// brokers are reference brokers as plain processes. No driver starts them, because a driver puts a
// proxy or a container's network on each link, and Kafka gets neither.
type brokers struct {
	dir   string
	ports []ports.Port // for clients, then for peers
	cmds  []*exec.Cmd
}

func startBrokers(ctx context.Context, soak, flush string) (_ *brokers, err error) {
	b := &brokers{}
	defer func() {
		if err != nil {
			b.Close()
		}
	}()
	if b.dir, err = os.MkdirTemp("", "soak-bench-"); err != nil {
		return nil, err
	}
	if b.ports, err = ports.Choose(2 * nodes); err != nil {
		return nil, err
	}
	var peers []string
	for i, port := range b.ports[nodes:] {
		peers = append(peers, fmt.Sprintf("%d=%s", i+1, port.Addr()))
	}
	for i, addr := range b.Addrs() {
		id := strconv.Itoa(i + 1)
		cmd := exec.Command(soak, "broker", "--id", id, "--data", filepath.Join(b.dir, id), "--flush", flush,
			"--listen", addr, "--peers", strings.Join(peers, ","), "--admin-listen", "")
		if err := b.start(cmd, filepath.Join(b.dir, id+".log")); err != nil {
			return nil, fmt.Errorf("starting broker %s: %w", id, err)
		}
	}
	return b, b.waitReady(ctx)
}

// start has a broker log to a file, as Kafka does.
func (b *brokers) start(cmd *exec.Cmd, log string) error {
	out, err := os.Create(log)
	if err != nil {
		return err
	}
	defer out.Close()
	cmd.Stdout, cmd.Stderr = out, os.Stderr
	if err := cmd.Start(); err != nil {
		return err
	}
	b.cmds = append(b.cmds, cmd)
	return nil
}

func (b *brokers) waitReady(ctx context.Context) error {
	c, err := kgo.NewClient(kgo.SeedBrokers(b.Addrs()...), kgo.MetadataMinAge(100*time.Millisecond))
	if err != nil {
		return err
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for ctx.Err() == nil {
		if known, err := kadm.NewClient(c).ListBrokers(ctx); err == nil && len(known) == nodes {
			return nil
		}
		sleep(ctx, 100*time.Millisecond)
	}
	return fmt.Errorf("waiting for %d brokers to register: %w", nodes, ctx.Err())
}

// Addrs returns the addresses for clients.
func (b *brokers) Addrs() (addrs []string) {
	for _, port := range b.ports[:nodes] {
		addrs = append(addrs, port.Addr())
	}
	return addrs
}

// Pids returns the brokers' process ids.
func (b *brokers) Pids() (pids []int) {
	for _, cmd := range b.cmds {
		pids = append(pids, cmd.Process.Pid)
	}
	return pids
}

// Close kills the brokers and removes their data.
func (b *brokers) Close() error {
	for _, cmd := range b.cmds {
		_ = cmd.Process.Kill() // it may have ended by itself
		_ = cmd.Wait()         // reports the kill
	}
	for _, port := range b.ports {
		port.Release()
	}
	return os.RemoveAll(b.dir)
}
