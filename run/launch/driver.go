package launch

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/chaos/sim"
	"soak/drivers/docker"
	"soak/drivers/nodeprogram"
	"soak/results"
	"soak/run"
	"soak/workloads/coordinator"
	"soak/workloads/gen"
	"soak/workloads/workload"
)

// engineTime is how long an engine that is asked for by name may take to answer.
const engineTime = 15 * time.Second

// ChooseDriver settles on a driver and says why. available answers nil if an engine can be used.
func ChooseDriver(ctx context.Context, asked, image string, getenv func(string) string, available func(context.Context) error) (driver, why string, err error) {
	if asked == "process" || asked == "sim" {
		return asked, "as asked", nil
	}
	if asked == "docker" || image != "" || ciSet(getenv) {
		// Nothing else will do, so a slow engine is waited for.
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, engineTime)
		defer cancel()
	}
	err = available(ctx)
	switch {
	case asked == "docker" && err == nil:
		return asked, "as asked", nil
	case err == nil && image == "" && !ciSet(getenv) && noNodeProgram() != nil:
		return "process", noNodeProgram().Error(), nil
	case err == nil:
		return "docker", "a Docker daemon responds", nil
	case asked == "docker":
		return "", "", &results.Problem{Msg: "--driver docker", Err: err, Hint: "start the daemon, or use --driver process, which needs none"}
	case image != "":
		return "", "", &results.Problem{Msg: "--image needs a Docker daemon", Err: err, Hint: "start the daemon, or leave out --image"}
	case ciSet(getenv):
		// A build that lost its engine must not go on testing less than it did before.
		return "", "", &results.Problem{Msg: "CI is set, so --driver auto needs a Docker daemon", Err: err, Hint: "start the daemon, or use --driver process"}
	}
	return "process", err.Error(), nil
}

// chooseForReference settles the driver of the reference broker. If nothing demands containers, and
// only processes can inject all faults here, it takes those.
func (s *Setup) chooseForReference(ctx context.Context, available func(context.Context) error, runnable func(driver string) error) (err error) {
	needsContainers := s.Driver == "docker" || s.Image != "" || ciSet(s.Getenv)
	s.Driver, s.Why, err = ChooseDriver(ctx, s.Driver, s.Image, s.Getenv, available)
	if err != nil {
		return err
	}
	refusal := runnable(s.Driver)
	if refusal == nil || s.Driver != "docker" || needsContainers || runnable("process") != nil {
		return refusal
	}
	s.Driver, s.Why = "process", refusal.Error()
	return nil
}

// noNodeProgram says why containers would lack their part of Soak; nil if they have it.
var noNodeProgram = sync.OnceValue(nodeprogram.Lacking)

func ciSet(getenv func(string) string) bool {
	return !slices.Contains([]string{"", "0", "false", "no"}, strings.ToLower(getenv("CI")))
}

// Tried is what a driver can do here for faults of these kinds. Where some need what not every
// engine's kernel has, that is tried. Where trying fails, the run will say why.
func Tried(ctx context.Context, driver string, kinds []string, say func(string, ...any)) chaos.Capabilities {
	if driver == "docker" && slices.ContainsFunc(kinds, docker.NeedsKernel) {
		ctx, cancel := context.WithTimeout(ctx, tryTime)
		defer cancel()
		if can, err := docker.Try(ctx, say); err == nil {
			return can
		}
	}
	return capabilities(driver)
}

// triedForProfile is Tried for the nodes of a profile, whose disk faults need more of the kernel.
func triedForProfile(ctx context.Context, driver string, kinds []string, say func(string, ...any)) chaos.Capabilities {
	if driver == "docker" {
		ctx, cancel := context.WithTimeout(ctx, tryTime)
		defer cancel()
		if can, err := docker.TryFor(ctx, kinds, say); err == nil {
			return can
		}
	}
	return capabilities(driver)
}

// tryTime bounds that. The node image may have to be made first.
const tryTime = time.Minute

// Runnable refuses a driver that cannot run the scenario here on the reference broker. Where only a
// try tells, it is tried.
func Runnable(ctx context.Context, driver string, plan *scenario.Scenario, say func(string, ...any)) error {
	for _, kind := range plan.FaultKinds() {
		if why := chaos.ReferenceLacks(kind); why != "" && !chaos.Needs(kind, chaos.WallClock) && (driver != run.Simulated || !sim.Capabilities().Has(kind)) {
			return problem("the scenario has the fault "+kind+", and "+why, "run it on a server that can, as with --profile kafka")
		}
	}
	if slices.Contains(coordinator.Needs(plan.Workloads.Active()), workload.ShareGroups) {
		return problem("the reference broker has no share groups, which the scenario needs", coordinator.SharesHint)
	}
	if err := Carries(driver, plan); err != nil {
		return err
	}
	can := Tried(ctx, driver, plan.FaultKinds(), say)
	if driver != run.Simulated {
		can.Without(chaos.WallClock, chaos.NoClock)
	}
	return capable(driver, can, plan.FaultKinds())
}

// Carries refuses a driver that cannot run the scenario, as far as that is known without trying.
func Carries(driver string, plan *scenario.Scenario) error {
	if err := plan.Simulable(); driver == "sim" && err != nil {
		return err
	}
	if err := capable(driver, capabilities(driver), plan.FaultKinds()); err != nil {
		return err
	}
	if p := plan.Workloads.Produce; driver == "sim" && p.Rate > 0 && gen.BatchBytes(p.Batch, p.Shape.RecordBytes(p.ValueBytes)) > gen.MaxBatch {
		return problem(fmt.Sprintf("%d records of %d bytes: simulated clients send them as one batch, and it holds %d bytes", p.Batch, p.ValueBytes, gen.MaxBatch),
			"lower the scenario's value_bytes or batch; the clients of real clusters split what is larger")
	}
	if plan.Liveness.On() && driver != "sim" {
		return problem(fmt.Sprintf("the driver %s cannot run the scenario's liveness phase: it cannot leave nodes broken while it heals others", driver),
			"the driver sim can; or leave the scenario's liveness out")
	}
	return nil
}

// capable refuses a driver that cannot do what is asked: a fault is never silently left out.
func capable(driver string, can chaos.Capabilities, kinds []string) error {
	for _, k := range kinds {
		if !can.Has(k) {
			return problem(fmt.Sprintf("the driver %s cannot do the fault %s here: %s", driver, k, cmp.Or(can[k], "it does not know this fault")),
				"it can do "+strings.Join(can.Kinds(), ", ")+"; soak faults shows what each driver can do")
		}
	}
	return nil
}

// capabilities is what a driver can do on this machine.
func capabilities(driver string) chaos.Capabilities {
	if driver == run.Simulated {
		return sim.Capabilities()
	}
	return run.Capabilities(driver)
}
