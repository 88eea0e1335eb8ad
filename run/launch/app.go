package launch

import (
	"cmp"
	"time"

	"soak/chaos/scenario"
	"soak/run"
	"soak/servers"
	"soak/workloads/app"
)

// appSession keeps a busy machine from moving leaders by itself. The application may start a JVM.
const appSession = 3 * time.Second

// LoadApp is Load for a run that tests an application.
func (r Request) LoadApp(test *app.Test) (*Setup, error) {
	if r.Driver == run.Simulated {
		return nil, problem("no application can connect to a simulated cluster", "leave the driver out")
	}
	if r.implied().Profile == "" && r.Image == "" {
		r.Driver = cmp.Or(r.Driver, "process")
	}
	s, err := r.Load(func(d scenario.Defaults) (*scenario.Scenario, error) {
		plan := &scenario.Scenario{Name: "app", Nodes: 3, ElectionInterval: time.Second, SessionTimeout: appSession}
		topics, partitions, _ := test.Cluster()
		replicas := min(cmp.Or(d.Replication, plan.Nodes), plan.Nodes)
		for _, name := range topics {
			plan.Topics = append(plan.Topics, scenario.Topic{
				Name: name, Partitions: int32(partitions), Replication: int16(replicas), MinInsyncReplicas: int16(min(cmp.Or(d.MinISR, 2), replicas)),
			})
		}
		return plan, nil
	})
	if err == nil {
		s.app = test
	}
	return s, err
}

// forApp completes the options of a run that tests an application.
func (s *Setup) forApp(o *run.Options) {
	_, _, port := s.app.Cluster()
	o.App, o.Steered = s.app, true
	o.Configure = func(c *servers.Config) {
		c.Port, c.DiskFaults = port, false
		c.InitialLeader = "balanced" // a leader that moves takes unreplicated records of acks=1 with it
	}
}
