package configfile

import (
	"path"
	"regexp"
	"slices"
	"strings"
)

// This file says whether the data of a container or a pod lasts.

// mount is something that a container has at a path.
type mount struct {
	source, target string // containers with the same source share it; "": this one's own
	kind           mountKind
	content        string // of a config that the Compose file spells out
	filled         bool   // a volume that may have files before any service starts
	outside        bool   // a bound path that is not in the project's folder
}

type mountKind int

const (
	lastingVolume   mountKind = iota
	boundPath                 // of the host, with its absolute path as the source
	anonymousVolume           // the next container gets a new one, after docker compose down
	hostVolume                // of Kubernetes: it stays on one host, and a pod may move
	scratchVolume             // in memory, or an emptyDir
	hidingVolume              // an anonymous one of the image, which hides a lasting mount
)

func (m mount) lasts() bool { return m.kind == lastingVolume || m.kind == boundPath }

func deepestFirst(mounts []mount) []mount {
	slices.SortStableFunc(mounts, func(a, b mount) int { return len(path.Clean(b.target)) - len(path.Clean(a.target)) })
	return mounts
}

// mountOver finds the mount in which a path lies. mounts has the deepest first.
func mountOver(name string, mounts []mount) (mount, bool) {
	i := slices.IndexFunc(mounts, func(m mount) bool { return m.target != "" && isBelow(name, m.target) })
	if i < 0 {
		return mount{}, false
	}
	return mounts[i], true
}

// withImageVolumes adds the volumes of an image that hide a part of a lasting mount.
func withImageVolumes(mounts []mount, volumes []string) []mount {
	all := slices.Clone(mounts)
	for _, target := range volumes {
		if m, is := mountOver(target, mounts); is && m.lasts() && path.Clean(m.target) != target {
			all = append(all, mount{target: target, kind: hidingVolume})
		}
	}
	return deepestFirst(all)
}

func hasUnknownTarget(mounts []mount) bool {
	return slices.ContainsFunc(mounts, func(m mount) bool { return strings.Contains(m.target, "$") })
}

// storageOf is that of data in these folders. Unless allKnown, there may be more. unmounted is the
// storage of data on no volume: it ends with a pod, but a container may last long.
func storageOf(folders []string, allKnown bool, mounts []mount, unmounted Storage) Storage {
	if unmounted == Ephemeral && !slices.ContainsFunc(mounts, func(m mount) bool { return m.kind != scratchVolume }) {
		return Ephemeral
	}
	lasts := allKnown
	for _, folder := range folders {
		m, mounted := mountOver(folder, mounts)
		surelyNot := !mounted && path.IsAbs(folder) && !hasUnknownTarget(mounts)
		if m.kind == scratchVolume || m.kind == hidingVolume || (surelyNot && unmounted == Ephemeral) {
			return Ephemeral
		}
		lasts = lasts && mounted && m.lasts()
	}
	if lasts {
		return Persistent
	}
	return 0
}

func (n Node) storage(unmounted Storage) Storage {
	folders, known := n.Folders()
	var paths []string
	for _, f := range folders {
		paths = append(paths, f.Path)
	}
	return storageOf(paths, known, n.mounts, unmounted)
}

// Unmounted are the Folders that are known to be on no volume of the node's container, and those
// that are bound to a folder of the host, with its path.
func (n Node) Unmounted() (all []Folder) {
	folders, _ := n.Folders()
	for _, f := range folders {
		switch m, mounted := mountOver(f.Path, n.mounts); {
		case mounted && m.outside:
			f.Path = m.sourceOf(f.Path)
			all = append(all, f)
		case mounted && m.kind == scratchVolume, !mounted && path.IsAbs(f.Path) && !hasUnknownTarget(n.mounts):
			all = append(all, f)
		}
	}
	return all
}

// DoubtfulVolume says why a volume with data of the node may not last; "" if none is in doubt.
func (n Node) DoubtfulVolume() string {
	folders, _ := n.Folders()
	for _, f := range folders {
		switch m, _ := mountOver(f.Path, n.mounts); m.kind {
		case anonymousVolume:
			return n.Name + " has an anonymous volume at " + m.target + ", which may end with its container; mount a named one at that very path"
		case hostVolume:
			return n.Name + " has a hostPath at " + m.target + ", which stays behind if its pod moves"
		default:
		}
	}
	return ""
}

// WithoutVolume says why the data of a Compose service may end with its container. It is "" for
// other nodes, and if the files show a lasting volume that may have the data.
func (n Node) WithoutVolume() string {
	if !n.runnable || n.storage(0) != 0 {
		return ""
	}
	if doubt := n.DoubtfulVolume(); doubt != "" && n.Unmounted() == nil {
		return doubt
	}
	if n.Unmounted() != nil || !n.HasDataVolume() {
		return "the files show no volume for the data of " + n.Name
	}
	for _, key := range []string{"log.dirs", "log.dir", "metadata.log.dir"} {
		if isReference(n.Outline(key)) {
			return "the data of " + n.Name + " may be on none of its volumes, as a variable that Soak lacks decides on " + key
		}
	}
	return ""
}

// notForData matches the places of single files, settings, keys, plugins and the server's own log.
var notForData = regexp.MustCompile(`\w\.\w+$|^/(etc|run|dev|proc|sys|var/run)(/|$)|/(conf(ig)?s?|secrets?|certs?|ssl|tls|libs?|plugins|scripts|jmx[\w-]*)/?$`)

// HasDataVolume reports whether any mount of the node's container lasts, and may be for data.
func (n Node) HasDataVolume() bool {
	return slices.ContainsFunc(n.mounts, func(m mount) bool { return m.lasts() && m.content == "" && !notForData.MatchString(m.target) })
}

// hiddenVolume is a remark for the node's name if its data misses the volume that was meant for it.
func (n Node) hiddenVolume() string {
	folders, _ := n.Folders()
	for _, f := range folders {
		if m, _ := mountOver(f.Path, n.mounts); m.kind == hidingVolume {
			return " (its image's anonymous volume hides yours; mount that at " + m.target + ")"
		}
	}
	return ""
}

func (m mount) sourceOf(inside string) string {
	return path.Join(m.source, strings.TrimPrefix(path.Clean(inside), path.Clean(m.target)))
}

// markSharedFolders finds nodes of one host or namespace that keep their data in the same place.
func markSharedFolders(nodes []Node) {
	users := map[string][]int{}
	for i, n := range nodes {
		folders, _ := n.Folders()
		for _, f := range folders {
			m, mounted := mountOver(f.Path, n.mounts)
			place := m.sourceOf(f.Path)
			if mounted && m.lasts() && m.source != "" && !n.placed && n.Pools != nil && !slices.Contains(users[place], i) {
				users[place] = append(users[place], i)
			}
		}
	}
	for _, indexes := range users {
		for _, i := range indexes {
			if pool := &nodes[i].Pools[0]; len(indexes) > 1 || pool.Size > 1 {
				pool.Storage = Shared
			}
		}
	}
}
