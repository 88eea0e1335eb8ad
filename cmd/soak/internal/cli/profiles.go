package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"soak/chaos"
	"soak/chaos/docker"
	"soak/chaos/process"
	"soak/chaos/profiles"
	"soak/history"
	"soak/internal/yamlfile"
)

func profilesCommand(e *env) *cobra.Command {
	c := e.command("profiles [NAME] [FLAGS]", "list the servers that soak run --profile starts, or print one's profile",
		"List the servers that soak run --profile starts, or print one's profile as YAML: a file to start your own from.", 0, 1, func(fs *pflag.FlagSet) (int, error) {
			name := fs.Arg(0)
			if fs.NArg() == 1 {
				src, known := profiles.Source(name)
				if !known {
					return 0, usage("unknown profile "+quoted(name), didYouMean(name, profiles.Names(), "soak profiles lists them"))
				}
				return exitHolds, e.print("%s", src)
			}
			var entries []entry
			for _, n := range profiles.Names() {
				about, set := profiles.Describe(n)
				entries = append(entries, entry{map[string]any{"name": n, "description": about, "set": set}, []string{n, about, "--set " + strings.Join(set, ", ")}})
			}
			return e.list(entries)
		})
	argument(c, profiles.Names())
	e.jsonFlag(c, "print one JSON object a line")
	return c
}

// leastRounds is how often a run must see what the server does from time to time.
const leastRounds = 10

// foreign takes the profile that the nodes run, settles where they do, and adapts the scenario to both.
func (t *task) foreign(ctx context.Context) error {
	p, err := t.place(ctx, docker.HasImage)
	if err != nil {
		return err
	}
	if len(t.flags.to) > 0 {
		if err := t.upgrade(ctx, &p, docker.HasImage); err != nil {
			return err
		}
	}
	can := process.CapabilitiesOf(p)
	if t.driver == "docker" {
		can = p.Bears(tried(ctx, t.driver, t.asked.FaultKinds(), t.say))
	}
	called := &history.Server{
		Profile: t.flags.profile, Set: map[string]string{}, Logged: p.Logged(), Software: p.Software, MetadataLog: p.MetadataLog, Failover: int64(p.Failover), InSync: int64(p.InSync),
	}
	for name := range t.flags.set {
		called.Set[name] = p.Set[name]
	}
	if p.Next != nil {
		called.To = map[string]string{}
		for name := range t.flags.to {
			called.To[name] = cmp.Or(p.Next.Set[name], t.flags.to[name])
		}
	}
	for _, topic := range t.asked.Topics {
		if strings.EqualFold(topic.Configs()["unclean.leader.election.enable"], "true") {
			called.Unclean = append(called.Unclean, topic.Name)
		}
	}
	t.server, t.called = &p, called
	t.asked, t.notes = t.asked.Outside(p.Session, can)
	if !p.HasRoles() {
		t.asked.Controllers = 0 // each would be one more broker, which holds replicas that nobody reads
	}
	if least := leastRounds * p.Interval; t.asked.Lengthen(least) {
		t.notes = append(t.notes, fmt.Sprintf("made longer: %s are %d intervals of this server", least, leastRounds))
	}
	for _, name := range slices.Sorted(maps.Keys(called.To)) {
		t.notes = append(t.notes, fmt.Sprintf("the upgrade is from %s=%s to %s", name, cmp.Or(p.Set[name], t.flags.image), called.To[name]))
	}
	if err := t.lay(&p); err != nil {
		return err
	}
	called.ReplicaLag = int64(profiles.ReplicaLag(p))
	return nil
}

// toImage is the name that --to has for the image of containers.
const toImage = "image"

// upgrade takes the release that an upgrade starts: the same profile with other values, in
// containers of another image.
func (t *task) upgrade(ctx context.Context, p *chaos.Profile, has func(ctx context.Context, image string) error) error {
	set := maps.Clone(t.flags.set)
	if set == nil {
		set = map[string]string{}
	}
	maps.Copy(set, t.flags.to)
	read, image := profiles.Load, ""
	if t.driver == "process" && t.flags.to[toImage] != "" {
		return usage("--to image is for containers, and the nodes are child processes", "--to home=NEW; or containers: --image OLD --to image=NEW")
	}
	if t.driver == "docker" {
		for _, name := range slices.Sorted(maps.Keys(t.flags.to)) {
			if p.ImageSet[name] != "" {
				return usage(fmt.Sprintf("--to %s=%s is on this machine, and the nodes are containers of %s", name, t.flags.to[name], t.flags.image),
					fmt.Sprintf("--to image=IMAGE; or child processes: --set %s=OLD --to %s=NEW", name, name))
			}
		}
		read, image = profiles.ForImage, cmp.Or(t.flags.to[toImage], t.flags.image)
		if err := has(ctx, image); err != nil {
			return &failure{code: exitUsage, msg: "no image to upgrade to", err: err, hint: imageHint(err, image)}
		}
		delete(set, toImage)
	}
	next, err := read(t.flags.profile, set)
	next.Image = image
	if wrong := (*yamlfile.Error)(nil); errors.As(err, &wrong) {
		wrong.Hint = strings.ReplaceAll(wrong.Hint, "--set", "--to")
	}
	if err == nil {
		p.Next = &next
	}
	return err
}
