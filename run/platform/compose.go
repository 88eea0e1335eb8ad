package platform

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"soak/drivers/docker"
	"soak/internal/text/english"
	"soak/results"
	"soak/workloads/connect"
)

// Compose is the containers of a Compose project, or a list of containers with commas between them.
// If they hold several clusters, the one with the id cluster is meant.
func Compose(name, cluster string, logf Logf) Platform {
	return &compose{name: name, cluster: cluster, logf: logf}
}

type compose struct {
	name, cluster string
	logf          Logf

	project *docker.Project
	passage *docker.Passage // nil: this machine reaches the brokers
	brokers map[int32]*docker.Container
}

func (c *compose) String() string { return "containers of " + c.project.Name }

func (c *compose) Close() { c.passage.Close() }

func (c *compose) Discover(ctx context.Context) (err error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	c.project, err = docker.FindProject(ctx, c.name)
	if errors.Is(err, docker.ErrNoProject) {
		return problem(err.Error(), "docker ps shows what runs; the daemon is the one that the docker command uses")
	}
	if err != nil {
		return &results.Problem{Msg: "looking for the containers of " + c.name, Err: err, Hint: "soak doctor shows what this machine can do; --commands FILE breaks brokers on other machines"}
	}
	c.logf("Docker daemon: %s", c.project.Engine)
	return nil
}

// Dial tries published ports first, and then a container on the project's networks.
func (c *compose) Dial(ctx context.Context, e *Endpoint) (to *connect.Cluster, err error) {
	p, guessed := c.project, len(e.Bootstrap) == 0
	if guessed {
		e.Bootstrap = p.Published()
	}
	if len(e.Bootstrap)+len(p.Inside()) == 0 {
		return nil, problem("no container of "+c.name+" has a port at which a broker listens, as far as its settings say", "name the brokers' containers and an address: --attach kafka-1,kafka-2,kafka-3 --bootstrap kafka-1:9092")
	}
	err = errors.New("no container publishes a port at which a broker listens")
	if len(e.Bootstrap) > 0 {
		to, err = c.open(ctx, e, guessed)
		if failed, is := errors.AsType[*connect.Problem](err); !is || !failed.Away {
			return to, err
		}
	}
	c.logf("%v", err)
	c.logf("so the load comes from a container on the networks of %s", p.Name)
	if c.passage, err = docker.NewPassage(ctx, p, results.NewID(), c.logf); err != nil {
		return nil, &results.Problem{Msg: "starting a container on the networks of " + p.Name, Err: err, Hint: "soak doctor shows what this machine can do"}
	}
	e.Tunnel = c.passage.Dial
	if guessed {
		e.Bootstrap = p.Inside()
	}
	return c.open(ctx, e, guessed)
}

// open connects to the project's cluster; of several, to the one that was named. Each guessed
// address is tried on its own: a broker has several listeners, and only some of them advertise
// addresses that work from here.
func (c *compose) open(ctx context.Context, e *Endpoint, guessed bool) (*connect.Cluster, error) {
	if !guessed {
		return e.Open(ctx, c.logf)
	}
	opened := make([]*connect.Cluster, len(e.Bootstrap))
	var asked sync.WaitGroup
	for i, addr := range e.Bootstrap {
		one := *e
		one.Bootstrap = []string{addr}
		asked.Go(func() { opened[i], _ = one.Open(ctx, func(string, ...any) {}) }) // if all fail, the last try says why
	}
	asked.Wait()
	first, addrs := map[string]*connect.Cluster{}, map[string][]string{} // by cluster id
	for i, to := range opened {
		if to == nil {
			continue
		}
		if first[to.ID()] == nil {
			first[to.ID()] = to
		}
		if slices.Equal(to.Brokers(), first[to.ID()].Brokers()) { // the same listener
			addrs[to.ID()] = append(addrs[to.ID()], e.Bootstrap[i])
		}
	}
	switch ids := slices.Sorted(maps.Keys(addrs)); {
	case len(ids) == 1:
		e.Bootstrap = addrs[ids[0]]
	case c.cluster != "" && addrs[c.cluster] != nil:
		e.Bootstrap = addrs[c.cluster]
	case len(ids) > 1:
		each := english.Join(ids, "; ", func(id string) string { return id + " at " + strings.Join(addrs[id], ", ") })
		return nil, problem(fmt.Sprintf("%s holds %d clusters: %s", c.name, len(ids), each), "say which one: --bootstrap "+addrs[ids[0]][0])
	}
	return e.Open(ctx, c.logf)
}
