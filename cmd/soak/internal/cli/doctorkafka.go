package cli

import (
	"cmp"
	"context"
	"os/exec"
	"regexp"
	"strconv"
	"strings"

	"soak/internal/kafkarelease"
)

// leastJava is what the brokers of Kafka 4 need.
const leastJava = 17

var javaVersion = regexp.MustCompile(`version "((\d+)[^"]*)"`)

// kafkaFindings say whether --release can start Kafka as child processes.
func kafkaFindings(ctx context.Context) []finding {
	maven := finding{What: "maven", State: "ok", Value: "fetches Kafka's jars for --release"}
	if !kafkarelease.HasMaven() {
		maven.State, maven.Value, maven.Hint = "missing", "mvn is not in PATH; it "+maven.Value, kafkarelease.InstallMaven
	}
	releases := finding{What: "kafka releases", State: "info"}
	if cache, err := kafkarelease.Cache(); err != nil {
		releases.State = "missing"
		_, releases.Value, releases.Hint = explain(err)
	} else {
		releases.Value = cmp.Or(strings.Join(kafkarelease.Fetched(), ", "), "none") + " in " + cache
	}
	return []finding{javaFinding(ctx), maven, releases}
}

func javaFinding(ctx context.Context) finding {
	const use = "; it runs Kafka as child processes"
	f := finding{What: "java", State: "missing", Value: "no working java is in PATH" + use, Hint: kafkarelease.InstallJava}
	out, err := exec.CommandContext(ctx, "java", "-version").CombinedOutput()
	version := javaVersion.FindStringSubmatch(string(out))
	if err != nil || version == nil {
		return f
	}
	if major, _ := strconv.Atoi(version[2]); major < leastJava {
		f.Value = version[1] + " is too old for Kafka 4"
		return f
	}
	return finding{What: f.What, State: "ok", Value: version[1] + use}
}
