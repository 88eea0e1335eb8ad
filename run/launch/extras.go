package launch

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"soak/chaos"
	"soak/history"
	"soak/internal/kafka/kafkarelease"
	"soak/internal/text/hinted"
	"soak/run"
	"soak/servers"
	"soak/servers/profiles"
)

// This file gives the nodes the extras of their profile that a run needs.

// tieredSwitch is the broker setting that enables tiered storage.
const tieredSwitch = "remote.log.storage.system.enable"

// tokenSecret is the broker setting that enables delegation tokens.
const tokenSecret = "delegation.token.secret.key"

// leastTiered is the shortest run in which segments roll, leave the disks and are read again.
const leastTiered = 40 * time.Second

// tierLoading is how long a broker that has started may take to load the metadata of its remote
// segments. Before, it cannot serve them, nor catch up if it has fallen behind the leader's disk.
const tierLoading = 10 * time.Second

// usualRead is how long the final read may make no progress, unless the profile says so.
const usualRead = 5 * time.Second

// useExtras comes after the scenario has lost the faults that the server cannot have.
func (s *Setup) useExtras(ctx context.Context, p *servers.Profile) error {
	var used []servers.ExtraName
	if s.Scenario.FaultsNeed(chaos.SecondLogDir) {
		used = append(used, servers.ExtraLogDir)
	}
	if s.Scenario.FaultsNeed(chaos.FeatureLevels) && !s.Scenario.Upgrades() {
		used = append(used, servers.ExtraOldLevels)
		if s.needsShareLevel(p) {
			used = append(used, servers.ExtraShareLevel)
		}
	}
	dynamic, err := s.useDynamicQuorum(p)
	if err != nil {
		return err
	}
	if dynamic {
		used = append(used, servers.ExtraDynamicQuorum)
	}
	used = append(used, s.extrasForFamilies(p)...)
	tiered, err := s.useTiers(ctx, p)
	if err != nil {
		return err
	}
	if tiered {
		used = append(used, servers.ExtraTiered)
		if s.called.InSync > 0 {
			s.called.InSync += int64(tierLoading)
		}
		p.ReadTimeout = cmp.Or(p.ReadTimeout, usualRead) + tierLoading
	}
	profiles.UseExtras(p, used)
	return run.RefuseOlder(*p, s.Release, used...)
}

// needsShareLevel reports whether the load cannot do without share groups, which old levels lack.
func (s *Setup) needsShareLevel(p *servers.Profile) bool {
	_, isOffered := p.Extras[servers.ExtraShareLevel]
	return isOffered && slices.Contains(s.Scenario.Workloads.Required().Coordinators(), history.ShareCoordinator)
}

// extrasForFamilies switches on all that the release is known to have. A user's --config
// decides for itself which features the nodes have, but it cannot pass on the secret of tokens.
func (s *Setup) extrasForFamilies(p *servers.Profile) (used []servers.ExtraName) {
	wanted := []servers.ExtraName{servers.ExtraFamilies, servers.ExtraLogDir, servers.ExtraDynamicQuorum}
	if !s.Scenario.Search.Families {
		if !s.Scenario.AllFeatures || s.settings != nil {
			return nil
		}
		wanted = wanted[:1] // the others change what faults may do
	}
	if x, offered := p.Extras[servers.ExtraFamilies]; s.settings != nil {
		if !offered || x.Settings[tokenSecret] == "" {
			return nil
		}
		p.Extras = maps.Clone(p.Extras)
		p.Extras[servers.ExtraFamilies] = servers.Extra{Settings: map[string]string{tokenSecret: x.Settings[tokenSecret]}}
		return []servers.ExtraName{servers.ExtraFamilies}
	}
	release := s.releaseOf(*p, s.Image)
	for _, name := range wanted {
		x, offered := p.Extras[name]
		if offered && (x.Since == "" || release != "" && run.RefuseOlder(*p, release, name) == nil) {
			used = append(used, name)
		}
	}
	return used
}

// useTiers reports whether the nodes get a remote store, and adapts the scenario to it. If only the
// user's settings ask for one and there is none, the run goes without and says so.
func (s *Setup) useTiers(ctx context.Context, p *servers.Profile) (bool, error) {
	_, offered := p.Extras[servers.ExtraTiered]
	wanted := s.settings != nil && strings.EqualFold(s.settings.Written()[tieredSwitch], "true")
	asked := s.Scenario.ReadsTiers() && s.Scenario.Server != p.Name // a schedule has the readers that its run got
	needed := asked || s.Scenario.Search.Tiered || offered && s.Scenario.Tiered()
	if !needed && !(wanted && offered) {
		s.Scenario = s.Scenario.WithTieredReaders() // the profile's own settings may tier, and they must prove it
		return false, nil
	}
	switch err := s.addTierPlugin(ctx, p); {
	case err == nil:
	case needed || ctx.Err() != nil:
		return false, err
	default:
		s.settings.Leave("tiered storage", tieredSwitch)
		s.Notes = append(s.Notes, "tiered storage is left out: "+err.Error())
		return false, nil
	}
	if !needed && s.Scenario.Workloads.Produce.Rate > 0 && s.Scenario.Expected() >= leastTiered {
		if s.Scenario = s.Scenario.WithTieredTopics(); s.Scenario.Tiered() {
			s.Notes = append(s.Notes, "test topics use tiered storage in a folder of the run, as "+s.Config+" enables it")
		}
	}
	s.Scenario = s.Scenario.WithTieredReaders()
	return true, nil
}

// Offers reports whether scenarios can use an extra on a release of the server. If the profile has
// the extra and they cannot, it says why. It is for after Place, and may fetch a plugin.
func (s *Setup) Offers(ctx context.Context, name servers.ExtraName, version string) (has bool, why error) {
	p := s.plain
	if _, has := p.Extras[name]; !has {
		return false, nil
	}
	if why = run.RefuseOlder(p, s.levelsOr(version), name); why == nil && name == servers.ExtraTiered {
		why = s.addTierPlugin(ctx, &p)
	}
	return why == nil, why
}

// addTierPlugin puts Kafka's local plugin on each release's class path, if the profile uses it.
func (s *Setup) addTierPlugin(ctx context.Context, p *servers.Profile) error {
	x, offered := p.Extras[servers.ExtraTiered]
	if !offered {
		return problem("the profile "+p.Name+" has no tiered storage", "Apache Kafka has it: --release "+kafkarelease.Example+"; another server's profile needs extras: {tiered: …}")
	}
	if p.Next != nil {
		p.Next = new(*p.Next)
		if err := s.addTierPluginTo(ctx, p.Next, x, p.Next.Image); err != nil {
			return err
		}
	}
	return s.addTierPluginTo(ctx, p, x, s.Image)
}

func (s *Setup) addTierPluginTo(ctx context.Context, p *servers.Profile, x servers.Extra, image string) error {
	if !isKafka(*p) || !slices.Contains(slices.Collect(maps.Values(x.Settings)), kafkarelease.TierClass) {
		return nil
	}
	version := s.releaseOf(*p, image)
	switch _, own := s.Set[setClasspath]; {
	case own && (version == "" || s.Within.Image != ""):
		return nil
	case s.Within.Image != "":
		return problem("a pod cannot fetch the plugin of tiered storage", "put the test jar of kafka-storage into the image, and name it with --set classpath=libs:JAR")
	case version == "":
		return problem("tiered storage needs the plugin of Kafka's release, and neither the image's tag nor the jars' names show a release",
			"use --release; or add the test jar of kafka-storage with --set classpath=libs:JAR")
	}
	if err := run.RefuseOlder(*p, version, servers.ExtraTiered); err != nil {
		return err
	}
	jar, err := kafkarelease.FetchTierPlugin(ctx, version, s.Logf)
	if err != nil {
		return &hinted.Problem{Msg: "getting Kafka's plugin for tiered storage", Err: err, Hint: "it needs Maven and its repository once: " + kafkarelease.InstallMaven}
	}
	if s.Driver == "docker" {
		p.Plugins, jar = []string{jar}, path.Join(servers.FilesFolder, filepath.Base(jar))
	}
	p.Set = maps.Clone(p.Set)
	p.Set[setClasspath] += ":" + jar
	return nil
}

// refuseLackingExtra refuses a scenario that exists for one fault of Kafka's, which the server
// cannot have. Its load alone would hold.
func (s *Setup) refuseLackingExtra(can chaos.Capabilities) error {
	kinds := s.Scenario.FaultKinds()
	for _, kind := range kinds {
		essential := len(kinds) == 1 && chaos.Needs(kind, chaos.SecondLogDir|chaos.FeatureLevels) || s.Finalize && chaos.Does(kind, chaos.Raising)
		if essential && !can.Has(kind) {
			return problem(fmt.Sprintf("the scenario %s needs the fault %s, and %s", s.Scenario.Name, kind, can[kind]), "Apache Kafka can have it: --release "+kafkarelease.Example)
		}
	}
	return nil
}
