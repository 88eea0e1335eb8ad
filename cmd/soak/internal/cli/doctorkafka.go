package cli

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"soak/drivers/process"
	"soak/internal/kafka/kafkarelease"
	"soak/internal/node/nodeclock"
	"soak/internal/text/hinted"
	"soak/run"
	"soak/servers/profiles"
)

// kafkaFindings say whether --release can start Kafka as child processes. That flag chooses its
// driver by the same checks.
func kafkaFindings(ctx context.Context) []finding {
	maven := finding{What: "maven", State: "ok", Value: "fetches Kafka's jars for --release"}
	if !kafkarelease.HasMaven() {
		maven.State, maven.Value, maven.Hint = "missing", "mvn is not in PATH; it "+maven.Value, kafkarelease.InstallMaven
	}
	return []finding{javaFinding(ctx), maven, releasesFinding(), clockFinding(), kafkaFaultsFinding()}
}

func javaFinding(ctx context.Context) finding {
	const use = "; it runs Kafka as child processes"
	version, err := kafkarelease.TryJava(ctx, "java", kafkarelease.Example)
	if err != nil {
		return finding{What: "java", State: "missing", Value: err.Error() + use, Hint: hinted.Hint(err)}
	}
	return finding{What: "java", State: "ok", Value: cmp.Or(version, "unknown version") + use}
}

func clockFinding() finding {
	const use = "; it steps the clocks of child processes (clock-jump)"
	library, err := nodeclock.Find()
	if err != nil {
		return finding{What: nodeclock.Package, State: "missing", Value: err.Error() + use, Hint: "on Debian or Ubuntu: apt install " + nodeclock.Package + "; containers need it in their image"}
	}
	return finding{What: nodeclock.Package, State: "ok", Value: library + use}
}

func releasesFinding() finding {
	f := finding{What: "kafka releases", State: "info"}
	cache, err := kafkarelease.Cache()
	if err != nil {
		f.State = "missing"
		_, f.Value, f.Hint = explain(err)
		return f
	}
	whole, damaged := kafkarelease.Fetched()
	f.Value = cmp.Or(strings.Join(whole, ", "), "none") + " in " + cache
	if len(damaged) > 0 {
		f.Hint = "jars of " + strings.Join(damaged, ", ") + " are damaged or missing; --release fetches them again"
	}
	return f
}

// kafkaFaultsFinding names the faults that Kafka can have in containers, but not as processes here.
func kafkaFaultsFinding() finding {
	f := finding{What: "kafka faults", State: "info"}
	p := profiles.BuiltIn(kafkarelease.Profile).Profile
	kinds := slices.DeleteFunc(run.Capabilities("docker").OnServer(p).Kinds(), process.CapabilitiesOf(p).Has)
	f.Value = "only in containers: " + cmp.Or(strings.Join(kinds, ", "), "none")
	return f
}
