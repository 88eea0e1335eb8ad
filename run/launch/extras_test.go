package launch

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/internal/input/runspec"
	"soak/internal/kafka/kafkarelease"
	"soak/servers/profiles"
)

// fakeReleases is fakeKafka with a Maven whose jars are named by their release.
func fakeReleases(t *testing.T) {
	fakeKafka(t)
	const mvn = `#!/bin/sh
for last; do :; done
mkdir libs; touch libs/kafka_1.jar "libs/kafka-clients-${last#*=}.jar"`
	const settings = `remote.log.storage.system.enable=true
remote.log.reader.threads=3
remote.log.storage.manager.class.name=org.apache.kafka.OurBucket
remote.log.storage.manager.class.path=/opt/our-bucket
remote.log.metadata.manager.impl.prefix=our-
rsm.config.storage.s3.bucket.name=our-bucket
rlmm.config.remote.log.metadata.common.client.bootstrap.servers=our-cluster:9092
`
	for name, text := range map[string]string{"mvn": mvn, "tiered.properties": settings} {
		if err := os.WriteFile(name, []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
}

func placeOnProcesses(t *testing.T, r Request, source Source) (*Setup, error) {
	r.Driver = "process"
	s, err := r.Load(source)
	if err != nil {
		return nil, err
	}
	return s, s.Place(t.Context())
}

func withFault(kind string) Source {
	return func(d scenario.Defaults) (*scenario.Scenario, error) {
		return scenario.ParseBy("x.yaml", []byte("topics: [{name: a}]\nfaults: [{kind: "+kind+", target: all, at: 3}]"), d)
	}
}

func TestOnlyTheRunsThatNeedAnExtraGetIt(t *testing.T) {
	fakeReleases(t)
	to := map[string]string{"release": "4.4.0"}
	for _, c := range []struct {
		Request
		source Source
		want   string
	}{
		{Request{Spec: runspec.Spec{Release: "4.4.0"}}, Named("takeover"), ""},
		{Request{Spec: runspec.Spec{Release: "4.4.0"}}, Named("tiered"), "store kafka-storage-4.4.0-test-fixtures.jar"},
		{Request{Spec: runspec.Spec{Release: "3.9.0"}}, Named("tiered-aborts"), "store kafka-storage-3.9.0-test.jar"},
		{Request{Spec: runspec.Spec{Release: "3.7.0"}}, Named("log-dirs"), "log2"},
		{Request{Spec: runspec.Spec{Release: "4.4.0"}}, withFault(chaos.RaiseFeatures), "3.9"},
		{Request{Spec: runspec.Spec{Release: "3.9.2", To: to, Finalize: true}}, Named("upgrade"), ""},
	} {
		s, err := placeOnProcesses(t, c.Request, c.source)
		if err != nil {
			t.Fatalf("%+v: %v", c.Request, err)
		}
		p := *s.server
		var got []string
		if p.SharesFolder() {
			got = append(got, "store", p.Set["classpath"][strings.LastIndex(p.Set["classpath"], "/")+1:])
		}
		if strings.HasSuffix(profiles.Given(p, 0)["log.dirs"], "/log2") && slices.Contains(p.Disk.Votes, "log2/meta.properties") {
			got = append(got, "log2")
		}
		if i := slices.Index(p.Prepare[0], "--release-version"); i > 0 {
			got = append(got, p.Prepare[0][i+1])
		}
		// A remote store must not excuse a leader that acknowledges alone.
		if strings.Join(got, " ") != c.want || s.called.SharesStorage() {
			t.Errorf("%s on %s has %q, want %q; shared storage: %v", s.Scenario.Name, c.Release, got, c.want, s.called.SharesStorage())
		}
	}
}

func TestAServerWithoutTheFeatureIsRefused(t *testing.T) {
	fakeReleases(t)
	to := map[string]string{"release": "4.4.0"}
	for _, c := range []struct {
		Request
		source Source
		want   string
	}{
		{Request{}, Named("tiered"), "the reference broker has none"},
		{Request{}, Named("log-dirs"), "the reference broker has one log directory"},
		{Request{}, withFault(chaos.RaiseFeatures), "the reference broker has no feature levels"},
		{Request{Spec: runspec.Spec{Profile: "black-box"}}, Named("tiered"), "the profile black-box has no tiered storage"},
		{Request{Spec: runspec.Spec{Profile: "black-box"}}, Named("log-dirs"), "no second log directory"},
		{Request{Spec: runspec.Spec{Release: "3.8.1"}}, Named("tiered"), "tiered storage needs Kafka 3.9 or newer, and this is 3.8.1"},
		{Request{Spec: runspec.Spec{Release: "3.6.2"}}, Named("log-dirs"), "needs Kafka 3.7 or newer"},
		{Request{Spec: runspec.Spec{Release: "3.9.2"}}, withFault(chaos.RaiseFeatures), "without an upgrade needs Kafka 4.0"},
		{Request{Spec: runspec.Spec{Profile: "kafka", Set: map[string]string{"home": "own"}}}, Named("tiered"), "nor the jars' names show a release"},
		{Request{Spec: runspec.Spec{Release: "4.4.0", Finalize: true}}, Named("takeover"), "--finalize belongs to --to"},
		{Request{Spec: runspec.Spec{Release: "3.9.2", To: to, Finalize: true, Back: true}}, Named("upgrade"), "exclude each other"},
	} {
		if _, err := placeOnProcesses(t, c.Request, c.source); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: got %v, want %q", c.Request, err, c.want)
		}
	}
}

func TestSettingsThatEnableTieringGetTheRunsOwnStore(t *testing.T) {
	fakeReleases(t)
	for release, tiered := range map[string]bool{"4.4.0": true, "3.8.1": false} {
		s, err := placeOnProcesses(t, Request{Spec: runspec.Spec{Release: release, Config: "tiered.properties"}}, Named("takeover"))
		if err != nil {
			t.Fatal(err)
		}
		given := profiles.Given(*s.server, 0)
		if file := s.server.Files["server.properties"]; strings.Contains(file, "our-") || strings.Contains(file, "OurBucket") {
			t.Errorf("%s: the nodes learn of the user's store:\n%s", release, file)
		}
		uses := given[tieredSwitch] == "true" && given["remote.log.storage.manager.class.name"] == kafkarelease.TierClass
		if uses != tiered || s.Scenario.Tiered() != tiered || s.Scenario.ReadsTiers() != tiered || given["remote.log.reader.threads"] != "3" {
			t.Errorf("%s: tiered topics %v, readers %v, settings %v", release, s.Scenario.Tiered(), s.Scenario.ReadsTiers(), given)
		}
		if left := slices.Contains(s.called.NotTaken["tiered storage"], tieredSwitch) && given[tieredSwitch] == ""; left == tiered {
			t.Errorf("%s: not taken: %v", release, s.called.NotTaken)
		}
	}
}

func TestAProfileWithoutTheExtraMustProveThatItTiers(t *testing.T) {
	text, err := os.ReadFile("../../servers/profiles/kafka.yaml")
	if err != nil {
		t.Fatal(err)
	}
	fakeReleases(t)
	own := regexp.MustCompile(`(?m)^  tiered:\n(    .*\n)+`).ReplaceAll(text, nil)
	if err := os.WriteFile("kafka.yaml", own, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, schedule := range []string{"", "server: kafka\nworkloads: {tiered: {}}"} {
		s, err := placeOnProcesses(t, Request{Spec: runspec.Spec{Profile: "kafka.yaml", Set: map[string]string{"home": "own"}}}, func(d scenario.Defaults) (*scenario.Scenario, error) {
			return scenario.ParseBy("x.yaml", []byte("topics: [{name: a, configs: {remote.storage.enable: \"true\"}}]\n"+schedule), d)
		})
		if err != nil || !s.Scenario.ReadsTiers() || s.server.SharesFolder() {
			t.Errorf("%q: no readers, or a store of the run; error %v", schedule, err)
		}
	}
}
