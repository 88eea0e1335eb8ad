package profiles

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"soak/internal/input/yamlfile"
	"soak/servers"
)

var releaseNumber = regexp.MustCompile(`^\d+(\.\d+)*$`)

// extras reads what the nodes get only in runs that need it.
func extras(o *yamlfile.Object, p *servers.Profile) {
	p.Extras = map[servers.ExtraName]servers.Extra{}
	read := func(name servers.ExtraName, own func(*yamlfile.Object, *servers.Extra)) {
		o.Object(string(name), false, func(o *yamlfile.Object) {
			var x servers.Extra
			if o.Text("since", &x.Since, ""); x.Since != "" && !releaseNumber.MatchString(x.Since) {
				o.Fail("since", `since: "3.9"`, "since: %q is no release", x.Since)
			}
			own(o, &x)
			p.Extras[name] = x
		})
	}
	settings := func(o *yamlfile.Object, x *servers.Extra) {
		o.Texts("settings", &x.Settings)
		if _, known := p.Files[p.Settings.File]; !known {
			o.Fail("", "config: {file: server.properties}", "its settings need a file, and config names none of the profile's files")
		}
	}
	prepare := func(o *yamlfile.Object, x *servers.Extra) {
		yamlfile.Values(o, "prepare", &x.Prepare, word)
		if len(p.Prepare) == 0 {
			o.Fail("prepare", "", "prepare: the profile has no such command to add these words to")
		}
	}
	read(servers.ExtraTiered, settings)
	read(servers.ExtraFamilies, settings)
	read(servers.ExtraLogDir, func(o *yamlfile.Object, x *servers.Extra) {
		settings(o, x)
		o.Text("dir", &x.Dir, "")
		if _, err := insideData(x.Dir); err != nil {
			o.Fail("dir", "dir: log2", "dir: %v", err)
		}
		yamlfile.Values(o, "logs", &x.Disk.Logs, patternInData)
		yamlfile.Values(o, "votes", &x.Disk.Votes, insideData)
		if p.Disk == nil {
			o.Fail("", "disk: {logs: [\"log/*/*.log\"]}", "a second log directory needs the section disk")
		}
	})
	read(servers.ExtraOldLevels, prepare)
	read(servers.ExtraShareLevel, prepare)
	read(servers.ExtraDynamicQuorum, func(o *yamlfile.Object, x *servers.Extra) {
		settings(o, x)
		prepare(o, x)
	})
}

// UseExtras gives the nodes these extras, also after an upgrade, and takes the others out of the
// profile. Call it before [Tune], so that the scenario's and the user's settings count more.
func UseExtras(p *servers.Profile, used []servers.ExtraName) {
	p.Extras = maps.Clone(p.Extras)
	maps.DeleteFunc(p.Extras, func(name servers.ExtraName, _ servers.Extra) bool { return !slices.Contains(used, name) })
	for _, name := range used {
		x := p.Extras[name]
		for _, key := range slices.Sorted(maps.Keys(x.Settings)) {
			p.Files = maps.Clone(p.Files)
			p.Files[p.Settings.File] = strings.TrimSuffix(p.Files[p.Settings.File], "\n") + "\n" + key + "=" + x.Settings[key] + "\n"
		}
		if last := len(p.Prepare) - 1; len(x.Prepare) > 0 && (p.Shape == nil || !slices.Contains(p.Prepare[last], x.Prepare[0])) {
			p.Prepare = append(slices.Clone(p.Prepare[:last]), slices.Concat(p.Prepare[last], x.Prepare))
		}
		if x.Dir != "" {
			p.Disk = &servers.Disk{Logs: union(p.Disk.Logs, x.Disk.Logs), Votes: union(p.Disk.Votes, x.Disk.Votes), Synced: p.Disk.Synced}
		}
	}
	if p.Next != nil {
		UseExtras(p.Next, used)
	}
}

func union(a, b []string) []string {
	return slices.Concat(a, slices.DeleteFunc(slices.Clone(b), func(s string) bool { return slices.Contains(a, s) }))
}

// Leave takes a setting back that the run cannot have after all.
func (l *Laid) Leave(why, key string) {
	delete(l.Taken, key)
	delete(l.values, key)
	l.leave(why, key)
}
