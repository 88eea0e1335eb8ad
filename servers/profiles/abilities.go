package profiles

import (
	"regexp"
	"slices"
	"time"

	"soak/internal/input/yamlfile"
	"soak/servers"
)

// abilities reads what a run would otherwise ask the server, or assume.
func abilities(o *yamlfile.Object, p *servers.Profile) {
	const mostNodes = 9
	yamlfile.Number(o, "nodes", &p.Nodes, 0, 1, mostNodes)
	yamlfile.Number(o, "replication", &p.Replication, 0, 1, mostNodes)
	p.Idempotence, p.Groups, p.Transactions = stated(o, "idempotence"), stated(o, "groups"), stated(o, "transactions")
	p.SharedStorage = stated(o, "shared_storage")
	o.Flag("exact", &p.Exact)
	o.Flag("no_commit_metadata", &p.NoCommitMetadata)
	o.Flag("prompt_compaction", &p.PromptCompaction)
	o.Flag("side_by_side", &p.SideBySide)
	o.Flag("in_memory", &p.InMemory)
	yamlfile.Number(o, "memory_growth_mib", &p.MemoryGrowthMiB, 0, 1, 1<<20)
	o.Object("timeouts", false, func(o *yamlfile.Object) {
		o.Duration("request", &p.RequestTimeout, 0, time.Second, time.Minute)
		o.Duration("read", &p.ReadTimeout, 0, time.Second, 10*time.Minute)
		o.Duration("start", &p.StartWithin, 0, time.Second, 4*time.Minute)
	})
}

// stated reads a flag, and returns nil if the profile lacks it.
func stated(o *yamlfile.Object, key string) *bool {
	var is bool
	if o.Flag(key, &is); !o.Has(key) {
		return nil
	}
	return &is
}

var version = regexp.MustCompile(`^\d+(\.\d+)*$`)

// older reads what holds only for older releases. Its patterns join the others, as they find
// nothing in the logs of newer ones.
func older(o *yamlfile.Object, p *servers.Profile) {
	always := p.Logged()
	o.Text("than", &p.Older.Than, "")
	o.Duration("interval", &p.Older.Interval, 0, 0, time.Hour)
	yamlfile.List(o, "log", "pattern", &p.Log, pattern)
	p.Older.Logged = slices.DeleteFunc(p.Logged(), func(is string) bool { return slices.Contains(always, is) })
	switch {
	case !version.MatchString(p.Older.Than):
		o.Fail("than", `than: "2.2.7"`, "than: %q is no version", p.Older.Than)
	case !slices.Contains(always, "version"):
		o.Fail("", `{is: version, match: 'version (?P<version>\S+)'}`, "no pattern of log says which release a node is")
	}
}
