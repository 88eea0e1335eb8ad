package configfile

import (
	"cmp"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"soak/internal/yamlfile"
	"soak/workloads/connect/properties"
)

// This file reads the volumes of a Compose service: where its data and its file of settings lie.

// apacheFolder is where Apache's image looks for server.properties.
const apacheFolder = "/mnt/shared/config"

var (
	mountedSettings = regexp.MustCompile(`(server|broker|controller|kafka)\.properties(:|$)|/mnt/shared/config|/kafka/config(/kraft)?/?(:|$)`)
	startsWith      = regexp.MustCompile(`kafka-server-start(?:\.sh)?\s+(?:-daemon\s+)?["']?(/[^\s"';]+)`)
)

// mount is a volume, a bound file or folder, or a config of a service.
type mount struct {
	source, target string // a source on the host has its path from here
	onHost         bool
	inMemory       bool
}

// mountsOf reads those of a service, in the short and the long syntax.
func (c compose) mountsOf(service yamlfile.Node) (mounts []mount) {
	text := func(n yamlfile.Node) string { return cmp.Or(interpolate(n.Text(), c.lookup).text, n.Text()) }
	for _, item := range service.At("volumes").Items() {
		m := mount{source: text(item.At("source")), target: cmp.Or(text(item.At("target")), text(item))}
		if i := strings.LastIndex(m.target, ":/"); i >= 0 { // SOURCE:TARGET:MODE
			m.source = m.target[:i]
			m.target, _, _ = strings.Cut(m.target[i+1:], ":")
		}
		kind := item.At("type").Text()
		m.inMemory = kind == "tmpfs" || c.declared("volumes", m.source).At("driver_opts.type").Text() == "tmpfs"
		m.onHost = kind == "bind" || m.source == "." || strings.ContainsAny(m.source, `/\$`)
		if m.onHost {
			m.source = c.beside(m.source)
		}
		mounts = append(mounts, m)
	}
	for _, item := range service.At("configs").Items() {
		file := text(c.declared("configs", item.At("source").Text()).At("file"))
		m := mount{target: text(item.At("target")), onHost: true}
		if file != "" {
			m.source = c.beside(file)
		}
		mounts = append(mounts, m)
	}
	for _, entry := range texts(service.At("tmpfs"), "") {
		target, _, _ := strings.Cut(entry, ":")
		mounts = append(mounts, mount{target: target, inMemory: true})
	}
	return slices.DeleteFunc(mounts, func(m mount) bool { return m.target == "" })
}

// declared finds a volume or a config at the top of the project's files.
func (c compose) declared(section, name string) (found yamlfile.Node) {
	for _, path := range c.paths {
		found = cmp.Or(c.files[path].At(section).Fields()[name], found)
	}
	return found
}

// mountsSettings reports whether a mount is where images look for settings, or over the file that a
// command starts Kafka with.
func mountsSettings(m mount, command string) bool {
	started := startsWith.FindStringSubmatch(command)
	return mountedSettings.MatchString(m.source+":"+m.target) || started != nil && isBelow(started[1], m.target)
}

// settingsPath is the file in a container from which Kafka gets settings; "" if that is not known.
func (d definition) settingsPath(m mount) string {
	started := startsWith.FindStringSubmatch(d.commandLine())
	isOfVendor := strings.Contains(d.image, "bitnami") || strings.Contains(d.image, "confluentinc/")
	switch {
	case started != nil:
		return started[1]
	case strings.Contains(d.image, "apache/kafka"), isBelow(m.target, apacheFolder) && !isOfVendor:
		return apacheFolder + "/server.properties"
	case strings.Contains(d.image, "bitnami") && isBelow(m.target, "/opt"):
		return "/opt/bitnami/kafka/config/server.properties"
	case strings.Contains(d.image, "bitnami"):
		return "/bitnami/kafka/config/server.properties"
	}
	return ""
}

// withMounted lays a service's variables over its mounted file of settings, and reports whether it
// has one. written are the named volumes into which other services may put such a file.
func (c compose) withMounted(n Node, d definition, written map[string]bool) (Node, bool, error) {
	// The deepest mount hides what the others have at its place.
	mounts := slices.SortedStableFunc(slices.Values(d.mounts), func(a, b mount) int { return len(b.target) - len(a.target) })
	for _, m := range mounts {
		wanted := d.settingsPath(m)
		covers := wanted != "" && isBelow(wanted, m.target)
		direct := startsWith.MatchString(d.commandLine())
		starts := c.declared("volumes", m.source)
		startsEmpty := !m.onHost && !written[m.source] && !starts.Has("external") && !starts.Has("driver_opts")
		file := filepath.Join(m.source, strings.TrimPrefix(wanted, path.Clean(m.target)))
		switch {
		case !mountsSettings(m, d.commandLine()):
			continue
		case isBelow(path.Dir(m.target), apacheFolder) && path.Base(m.target) != "server.properties":
			continue // such as the settings of log4j
		case startsEmpty && !direct:
			n.assume("the volume at %s holds no file of settings, as nothing in the files fills it", m.target)
			continue
		case covers && m.onHost && m.source != "":
			raw, err := properties.ReadFile(file)
			if err == nil {
				c.opened[absolute(file)] = true
				withFile, err := n.overFile(file, file, raw, !direct && isBelow(wanted, apacheFolder))
				return withFile, true, err
			}
			if folder, _ := os.Stat(m.source); os.IsNotExist(err) && folder != nil && !direct {
				continue // the folder has other files
			}
		}
		return n, false, problem(c.path, "give that file alone; or "+describeHint, "the service %s takes settings from a mounted file", n.Name)
	}
	return n, false, nil
}

// placeData notes the volumes of a service's node, and says whether its data lasts. Data on no
// volume lasts as long as the container, which may be long.
func (n *Node) placeData(mounts []mount) Storage {
	var inMemory []string
	for _, m := range mounts {
		if m.inMemory {
			inMemory = append(inMemory, m.target)
		} else {
			n.volumes = append(n.volumes, m.target)
		}
	}
	switch {
	case slices.ContainsFunc(n.Unmounted(), func(f Folder) bool { return f.isOn(inMemory) }):
		return Ephemeral
	case n.persists():
		return Persistent
	}
	return 0
}
