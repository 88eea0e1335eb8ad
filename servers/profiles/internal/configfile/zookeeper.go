package configfile

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

// This file describes the containers that run ZooKeeper.

// zooKeeperImages have the folders for snapshots and for the log. Their Dockerfiles make volumes of
// all but Bitnami's.
var zooKeeperImages = []struct {
	pattern          *regexp.Regexp
	folders, volumes []string
}{
	{regexp.MustCompile(`bitnami[\w-]*[/-]zookeeper([:@]|$)`), []string{"/bitnami/zookeeper/data"}, nil},
	{regexp.MustCompile(`(^|/)cp-zookeeper([:@]|$)`), confluentZooKeeper, confluentZooKeeper},
	{regexp.MustCompile(`(^|library/|docker\.io/)zookeeper([:@]|$)`), officialZooKeeper, officialZooKeeper},
	{zooKeeperImage, nil, nil},
}

var (
	zooKeeperImage     = regexp.MustCompile(`zookeeper([:@]|$)`)
	confluentZooKeeper = []string{"/var/lib/zookeeper/data", "/var/lib/zookeeper/log"}
	officialZooKeeper  = []string{"/data", "/datalog"}
	peersVariable      = regexp.MustCompile(`(?i)SERVERS|SERVER[._]\d|CFG_EXTRA|DYNAMIC`)
	zooKeeperSettings  = regexp.MustCompile(`/(conf|config|etc)(/|$)|\.(cfg|properties)`)
)

// zooKeeperPool describes containers that run ZooKeeper; nil for any other. n has their name,
// mounts and network. unmounted is the storage of data that is on no volume.
func zooKeeperPool(n Node, image, command, replicas string, vars variables, unmounted Storage) *Ensemble {
	var usual []string
	runs := strings.Contains(command, "zookeeper-server-start")
	for _, z := range zooKeeperImages {
		if !runs && z.pattern.MatchString(image) && !strings.Contains(command, "zkCli") {
			runs, usual, n.mounts = true, z.folders, withImageVolumes(n.mounts, z.volumes)
		}
	}
	if !runs || n.pool(replicas, 0) == nil {
		return nil
	}
	folders := []string{unknownPart, "", ""}
	copy(folders, usual)
	mayHavePeers := usual == nil || command != "" || slices.ContainsFunc(n.mounts, func(m mount) bool { return zooKeeperSettings.MatchString(m.target) })
	for name, v := range vars {
		mayHavePeers = mayHavePeers || peersVariable.MatchString(name)
		text := cmp.Or(v.outline, v.text, unknownPart)
		if i := slices.Index([]string{"ZOO_DATA_DIR", "ZOO_DATA_LOG_DIR"}, name); i >= 0 {
			folders[i] = text
		} else if strings.Contains(name, "DATA_") && !slices.Contains(usual, text) {
			folders[2] = unknownPart
		}
	}
	if folders[2] != "" { // only the image says whether it reads such a variable
		folders = folders[2:]
	}
	// With its folders as log.dirs, the checks of a broker's storage apply.
	n.Settings = map[string]string{"log.dirs": strings.Join(folders, ",")}
	e := &Ensemble{Pool: n.pool(replicas, n.storage(unmounted))[0], Folders: n.Unmounted()}
	_, e.FoldersShown = n.Folders()
	if !mayHavePeers {
		e.standalone = [][]string{n.network.names}
	}
	return e
}

// Ensemble is all servers of ZooKeeper that the files describe.
type Ensemble struct {
	Pool
	Folders      []Folder // as those of [Node.Unmounted]
	FoldersShown bool

	standalone [][]string // the names of each server that knows of no other
}

// with adds more containers to an ensemble. Either may be nil.
func (e *Ensemble) with(more *Ensemble) *Ensemble {
	if e == nil || more == nil {
		return cmp.Or(e, more)
	}
	pool := Pool{Name: e.Name + ", " + more.Name, Size: e.Size + more.Size, Storage: min(e.Storage, more.Storage)}
	if e.Storage == Ephemeral || more.Storage == Ephemeral {
		pool.Storage = Ephemeral
	}
	return &Ensemble{pool, slices.Concat(e.Folders, more.Folders), e.FoldersShown && more.FoldersShown, slices.Concat(e.standalone, more.standalone)}
}

// zooKeeperHosts splits a value of zookeeper.connect into its hosts and its root path.
func zooKeeperHosts(connect string) (hosts []string, root string) {
	for entry := range strings.SplitSeq(connect, ",") {
		address, path, _ := strings.Cut(strings.TrimSpace(entry), "/")
		host, _, _ := strings.Cut(strings.ToLower(address), ":")
		hosts, root = append(hosts, host), strings.Trim(path, "/")
	}
	return hosts, root
}

// standaloneIn counts the standalone servers in a value of zookeeper.connect. e may be nil.
func (e *Ensemble) standaloneIn(connect string) (count int) {
	hosts, _ := zooKeeperHosts(connect)
	for _, names := range cmp.Or(e, &Ensemble{}).standalone {
		if overlap(names, hosts) {
			count++
		}
	}
	return count
}

// SizeFor is how many servers serve a broker; 0 if the files do not show all of them.
func (e *Ensemble) SizeFor(broker Node) int {
	connect := broker.Outline(zooKeeperKey)
	switch {
	case e.standaloneIn(connect) > 0:
		return 1
	case e.Size <= strings.Count(connect, ","):
		return 0
	}
	return e.Size
}
