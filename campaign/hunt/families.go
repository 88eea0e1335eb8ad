package hunt

import (
	"context"
	"os"
	"path/filepath"

	"soak/chaos/scenario"
	"soak/history"
	"soak/run/launch"
)

// loginSettings are those of a cluster whose clients log in. Only its shape is taken: each run
// makes its own addresses and passwords.
const loginSettings = `process.roles=broker,controller
node.id=1
controller.quorum.voters=1@localhost:9093,2@localhost:9193,3@localhost:9293
controller.listener.names=CONTROLLER
listeners=CLIENT://localhost:9092,CONTROLLER://localhost:9093,BROKER://localhost:9094
listener.security.protocol.map=CLIENT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT,BROKER:PLAINTEXT
inter.broker.listener.name=BROKER
sasl.enabled.mechanisms=SCRAM-SHA-256
listener.name.client.scram-sha-256.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:ANONYMOUS
min.insync.replicas=2
default.replication.factor=3
log.dirs=/var/lib/kafka
`

const loginFile = "login.properties"

// families is the scenario of the request families. Each even seed has the features that the
// profile's extra leaves off: a login and a remote store, as far as the server can have them.
func (s *Server) families(ctx context.Context, seed uint64, dir string) (launch.Request, *scenario.Scenario, error) {
	request, source := s.request.Request, launch.Named("all-requests")
	setup, err := s.place(ctx, request, source)
	if err != nil {
		return request, nil, err
	}
	if seed%2 == 1 {
		return request, setup.Scenario, nil
	}
	loggingIn, err := s.withLogin(dir)
	if err != nil {
		return request, nil, err
	}
	if placed, err := s.place(ctx, loggingIn, source); err == nil {
		request, setup = loggingIn, placed
	}
	if placed, err := s.place(ctx, request, withTiers(source)); err == nil {
		setup = placed
	}
	return request, setup.Scenario, nil
}

// withLogin leaves the settings of a user alone.
func (s *Server) withLogin(dir string) (launch.Request, error) {
	request := s.request.Request
	if request.Config != "" || !s.profile.Settings.Shaped {
		return request, nil
	}
	request.Config = filepath.Join(dir, loginFile)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return request, err
	}
	return request, history.WriteFileAtomic(request.Config, []byte(loginSettings))
}

func withTiers(source launch.Source) launch.Source {
	return func(d scenario.Defaults) (*scenario.Scenario, error) {
		plan, err := source(d)
		if err == nil {
			plan.Search.Tiered = true
		}
		return plan, err
	}
}
