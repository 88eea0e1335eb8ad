package cli

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"soak/chaos/docker"
	"soak/results"
	"soak/workloads/connect"
)

// reach connects to the cluster that runs already. Of one in containers it finds the addresses, and
// project is not nil.
func (t *task) reach() (to *connect.Cluster, project *docker.Project, err error) {
	a := &t.flags.attach
	if a.project == "" {
		to, err = a.open(t.stop.ctx, t.say)
		return to, nil, err
	}
	if project, err = t.findProject(); err != nil {
		return nil, nil, err
	}
	away := error(errors.New("no container publishes a port at which a broker listens"))
	if len(a.addrs) > 0 {
		to, err = t.openProject()
		if problem, is := errors.AsType[*connect.Problem](err); err == nil || !is || !problem.Away {
			return to, project, err
		}
		away = err
	}
	to, err = t.openInside(project, away)
	return to, project, err
}

// findProject finds the containers, and where a broker may answer unless the user has said so.
func (t *task) findProject() (*docker.Project, error) {
	a := &t.flags.attach
	ctx, cancel := context.WithTimeout(t.stop.ctx, time.Minute)
	defer cancel()
	p, err := docker.FindProject(ctx, a.project)
	if errors.Is(err, docker.ErrNoProject) {
		return nil, usage(err.Error(), "docker ps shows what runs; the engine is the one that the docker command uses")
	}
	if err != nil {
		return nil, &failure{code: exitUsage, msg: "looking for the containers of " + a.project, err: err, hint: "soak doctor shows what this machine can do; --nodes FILE breaks brokers on other machines"}
	}
	t.say("engine: %s", p.Engine)
	if a.named = len(a.addrs) > 0; !a.named {
		a.addrs = p.Published()
	}
	if len(a.addrs)+len(p.Inside()) == 0 {
		return nil, usage("no container of "+a.project+" has a port at which a broker listens, as far as its settings say", "name the brokers' containers and an address: --attach kafka-1,kafka-2,kafka-3 --bootstrap kafka-1:9092")
	}
	return p, nil
}

// openProject connects to the project's cluster; of several, to the one that --yes names. Each address
// that was guessed is tried on its own: a broker has several listeners, and only some of them
// advertise addresses that work from here.
func (t *task) openProject() (*connect.Cluster, error) {
	a := &t.flags.attach
	if a.named {
		return a.open(t.stop.ctx, t.say)
	}
	opened := make([]*connect.Cluster, len(a.addrs))
	var asked sync.WaitGroup
	for i, addr := range a.addrs {
		one := a.bootstrapFlags
		one.addrs = []string{addr}
		asked.Go(func() { opened[i], _ = one.open(t.stop.ctx, func(string, ...any) {}) }) // if all fail, the last try says why
	}
	asked.Wait()
	first, addrs := map[string]*connect.Cluster{}, map[string][]string{} // by cluster id
	for i, c := range opened {
		if c == nil {
			continue
		}
		if first[c.ID()] == nil {
			first[c.ID()] = c
		}
		if slices.Equal(c.Brokers(), first[c.ID()].Brokers()) { // the same listener
			addrs[c.ID()] = append(addrs[c.ID()], a.addrs[i])
		}
	}
	switch ids := slices.Sorted(maps.Keys(addrs)); {
	case len(ids) == 1:
		a.addrs = addrs[ids[0]]
	case a.yes != "" && addrs[a.yes] != nil:
		a.addrs = addrs[a.yes]
	case len(ids) > 1:
		var each []string
		for _, id := range ids {
			each = append(each, id+" at "+strings.Join(addrs[id], ", "))
		}
		return nil, usage(fmt.Sprintf("%s holds %d clusters: %s", a.project, len(ids), strings.Join(each, "; ")), "say which one: --bootstrap "+addrs[ids[0]][0])
	}
	return a.open(t.stop.ctx, t.say)
}

// openInside connects to the cluster from a container on the project's networks, where this machine
// cannot.
func (t *task) openInside(p *docker.Project, why error) (*connect.Cluster, error) {
	a := &t.flags.attach
	t.say("%v", why)
	t.say("so the load comes from a container on the networks of %s", p.Name)
	var err error
	if t.passage, err = docker.NewPassage(t.stop.ctx, p, results.NewID(), t.say); err != nil {
		return nil, &failure{code: exitUsage, msg: "starting a container on the networks of " + p.Name, err: err, hint: "soak doctor shows what this machine can do"}
	}
	a.reach = t.passage.Dial
	if !a.named {
		a.addrs = p.Inside()
	}
	return t.openProject()
}
