package cluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"time"
)

// Options of a cluster. The zero value gives Kubernetes' defaults.
type Options struct {
	// MaxRestartDelay limits the kubelet's back-off before it restarts a container: 1 s to 5 min.
	MaxRestartDelay time.Duration
}

// Cluster is a running Kubernetes, with an administrator's access to it.
type Cluster struct {
	*Access
	dir    folder
	keeper *keeper // nil if another process started the cluster
}

// startTimeout is generous, because a busy machine needs many times the usual ten seconds.
const startTimeout = 5 * time.Minute

// Start starts a cluster, and returns when it can run pods. The program must have called Serve.
// The cluster ends with Stop, or with this process.
func Start(ctx context.Context, o Options) (*Cluster, error) {
	if d := o.MaxRestartDelay; d != 0 && (d < time.Second || d > 5*time.Minute) {
		return nil, fmt.Errorf("the kubelet takes a restart delay from 1s to 5m, not %v", d)
	}
	if err := Missing(ctx); err != nil {
		return nil, err
	}
	dir, err := newFolder(o)
	if err != nil {
		return nil, fmt.Errorf("writing the files of Kubernetes: %w", err)
	}
	k, err := startKeeper(dir)
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(string(dir)))
	}
	c, err := Attach(string(dir))
	if err != nil {
		return nil, errors.Join(err, k.stop())
	}
	c.keeper = k

	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	go func() {
		<-k.ended
		cancel()
	}()
	if err := c.prepare(ctx); err != nil {
		logs := dir.logTails()
		return nil, fmt.Errorf("starting Kubernetes: %w%s", errors.Join(err, c.Stop()), logs)
	}
	return c, nil
}

// Attach uses the cluster whose Dir is given, through a relay of its own. Stop leaves it running.
func Attach(dir string) (*Cluster, error) {
	token, err := os.ReadFile(folder(dir).path(tokenFile))
	if err != nil {
		return nil, fmt.Errorf("no Kubernetes runs in %s: %w", dir, err)
	}
	admin, err := newAccess(folder(dir), string(token), "default")
	if err != nil {
		return nil, err
	}
	return &Cluster{Access: admin, dir: folder(dir)}, nil
}

// Dir is the cluster's folder. The logs of Kubernetes' programs are in its folder "log".
func (c *Cluster) Dir() string { return string(c.dir) }

// Ended is closed when a cluster that this process started has ended. Stop then says why.
func (c *Cluster) Ended() <-chan struct{} {
	if c.keeper == nil {
		return nil
	}
	return c.keeper.ended
}

// Stop ends all processes of the cluster, and removes its files.
func (c *Cluster) Stop() error {
	c.Close()
	if c.keeper == nil {
		return nil
	}
	return c.keeper.stop()
}

// prepare waits for the node, and adds what pods need.
func (c *Cluster) prepare(ctx context.Context) error {
	if err := BuildImage(ctx, ToolsImage, "scratch", "sh", "bash", "ls", "cat", "sleep", "tini", "ip", "getent"); err != nil {
		return err
	}
	if err := retry(ctx, func() error { return c.LoadImage(ctx, ToolsImage) }); err != nil {
		return err
	}
	api, err := c.dir.apiClient()
	if err != nil {
		return err
	}
	if err := retry(ctx, func() error { return api.schedulable(ctx) }); err != nil {
		return err
	}
	if err := c.awaitServiceAccount(ctx, "default"); err != nil {
		return err
	}
	return c.AddVolumes(ctx, 12)
}

// retry calls try until it succeeds or the context ends.
func retry(ctx context.Context, try func() error) error {
	var last error
	for {
		err := try()
		if err == nil {
			return nil
		}
		if last == nil || ctx.Err() == nil { // an interrupted attempt says nothing
			last = err
		}
		select {
		case <-ctx.Done():
			return errors.Join(last, ctx.Err())
		case <-time.After(250 * time.Millisecond):
		}
	}
}

// output runs a command. An error holds the command's own words.
func output(cmd *exec.Cmd) (string, error) {
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Run(); err != nil {
		return stdout.String(), fmt.Errorf("%s %v: %w: %s", filepath.Base(cmd.Path), cmd.Args[1:], err, bytes.TrimSpace(stderr.Bytes()))
	}
	return stdout.String(), nil
}

// keeper is the caller's handle on the process that runs keep.
type keeper struct {
	stdin io.Closer
	ended chan struct{}
	err   error // set before ended is closed
}

func startKeeper(dir folder) (*keeper, error) {
	if !served {
		return nil, errors.New("call cluster.Serve first, in main or TestMain")
	}
	self, err := os.Executable()
	if err != nil {
		return nil, fmt.Errorf("finding this program, which also keeps the cluster: %w", err)
	}
	cmd := exec.Command(self)
	cmd.Env = append(os.Environ(), keeperVariable+"="+string(dir))
	cmd.SysProcAttr = keeperAttributes()
	var said bytes.Buffer
	cmd.Stderr = &said
	k := &keeper{ended: make(chan struct{})}
	if k.stdin, err = cmd.StdinPipe(); err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return nil, fmt.Errorf("starting the keeper of Kubernetes: %w", err)
	}
	go func() {
		defer close(k.ended)
		if err := cmd.Wait(); err != nil {
			k.err = fmt.Errorf("the cluster failed: %w: %s", err, bytes.TrimSpace(said.Bytes()))
		}
	}()
	return k, nil
}

func (k *keeper) stop() error {
	k.stdin.Close()
	<-k.ended
	return k.err
}
