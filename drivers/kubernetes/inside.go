package kubernetes

import (
	"bytes"
	"context"
	"encoding/binary"
	"net/netip"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"soak/drivers/kubectl"
)

// place is a container of a pod.
type place struct {
	kubectl        kubectl.Client
	pod, container string
}

// shell are the words that run a script there. Values go in args, never into the script.
func (p place) shell(input bool, script string, args ...string) []string {
	return append([]string{"exec", "--stdin=" + strconv.FormatBool(input), p.pod, "--container=" + p.container, "--", "sh", "-c", script, "sh"}, args...)
}

func (p place) run(ctx context.Context, script string, args ...string) (string, error) {
	out, err := p.kubectl.Run(ctx, nil, p.shell(false, script, args...)...)
	return string(out), err
}

func (p place) write(ctx context.Context, file string, content []byte) error {
	_, err := p.kubectl.Run(ctx, bytes.NewReader(content), p.shell(true, `mkdir -p "${1%/*}" && cat >"$1" && chmod 755 "$1"`, file)...)
	return err
}

// survey needs no ps, pgrep or ss, which small images lack. It leaves out the processes of other
// containers, which a pod with a shared process namespace shows.
const survey = `exec 2>/dev/null
echo @machine; uname -m
echo @tcp; cat /proc/net/tcp /proc/net/tcp6
echo @route; cat /proc/net/route
echo @mounts; cat /proc/self/mountinfo
for p in /proc/[0-9]*; do
	read -r name <$p/comm || continue
	[ -e $p/root/. ] && ! [ $p/root -ef / ] && continue
	may=no; kill -0 ${p#/proc/} && may=yes
	read -r stat <$p/stat; set -- ${stat##*) }
	echo "@process ${p#/proc/} ${2:-0} $may $name"; ls -l $p/fd
done
true`

// inside is what the survey shows of a container.
type inside struct {
	arch      string         // as Go calls it
	listening map[string]int // ports by the inodes of their sockets
	gateway   netip.Addr
	mounts    []string
	processes []*process
}

type process struct {
	pid, parent int
	name        string
	signalable  bool     // by the user of kubectl exec
	ports       []int    // at which it listens
	data        []string // folders that it has locked
}

func parseSurvey(text string) inside {
	in, section := inside{listening: map[string]int{}}, ""
	for line := range strings.Lines(text) {
		f := strings.Fields(line)
		switch {
		case len(f) == 0:
		case f[0] == "@process" && len(f) >= 5:
			pid, _ := strconv.Atoi(f[1])
			parent, _ := strconv.Atoi(f[2])
			section, in.processes = "process", append(in.processes, &process{pid: pid, parent: parent, signalable: f[3] == "yes", name: f[4]})
		case strings.HasPrefix(f[0], "@"):
			section = strings.TrimPrefix(f[0], "@")
		case section == "machine":
			in.arch = strings.NewReplacer("x86_64", "amd64", "aarch64", "arm64").Replace(f[0])
		case section == "tcp" && len(f) > 9 && f[3] == "0A": // LISTEN
			_, hex, _ := strings.Cut(f[1], ":")
			number, _ := strconv.ParseUint(hex, 16, 16)
			in.listening[f[9]] = int(number)
		case section == "route" && len(f) > 2 && f[1] == "00000000":
			if gateway, err := strconv.ParseUint(f[2], 16, 32); err == nil && gateway != 0 {
				in.gateway = netip.AddrFrom4([4]byte(binary.LittleEndian.AppendUint32(nil, uint32(gateway))))
			}
		case section == "mounts" && len(f) > 4:
			in.mounts = append(in.mounts, strings.ReplaceAll(f[4], `\040`, " "))
		case section == "process" && len(in.processes) > 0:
			_, file, _ := strings.Cut(strings.TrimRight(line, "\r\n"), " -> ")
			in.opened(in.processes[len(in.processes)-1], file)
		}
	}
	return in
}

// dataFile matches Kafka's lock of a log folder, and Redpanda's of its data folder.
var dataFile = regexp.MustCompile(`^/.*/(\.lock|pid\.lock)$`)

func (in *inside) opened(p *process, file string) {
	if inode, is := strings.CutPrefix(file, "socket:["); is {
		if number := in.listening[strings.TrimSuffix(inode, "]")]; number != 0 {
			p.ports = append(p.ports, number)
		}
	} else if dir := path.Dir(file); dataFile.MatchString(file) && !slices.Contains(p.data, dir) {
		p.data = append(p.data, dir)
	}
}

// How surely a process is the broker.
const (
	notFound = iota
	byName   // its descriptors are hidden, as when an entrypoint has changed the user
	byPort   // it may be a proxy, if another container has a better one
	byData
)

// broker is the one process that is most surely the broker. Where two are alike, there is none.
func (in *inside) broker(ports []int) (found *process, sure int) {
	for _, p := range in.processes {
		is := notFound
		switch {
		case len(p.data) > 0 && len(p.ports) > 0:
			is = byData
		case slices.ContainsFunc(p.ports, func(n int) bool { return slices.Contains(ports, n) }):
			is = byPort
		case len(p.ports) == 0 && (p.name == "java" || p.name == "redpanda"):
			is = byName
		}
		if is > sure {
			found, sure = p, is
		} else if is == sure {
			found = nil
		}
	}
	if found == nil {
		return nil, notFound
	}
	return found, sure
}

// keeper is a process that would keep the container up without p, as in `start & tail -f log`.
func (in *inside) keeper(p *process) *process {
	above := map[int]bool{}
	for pid := p.parent; pid != 0 && !above[pid]; {
		above[pid] = true
		if i := slices.IndexFunc(in.processes, func(q *process) bool { return q.pid == pid }); i >= 0 {
			pid = in.processes[i].parent
		}
	}
	for _, q := range in.processes {
		if (q.name == "tail" || q.name == "sleep") && (above[q.pid] || above[q.parent]) {
			return q
		}
	}
	return nil
}

// mountOf is the mount point of the file system that holds a folder.
func (in *inside) mountOf(dir string) string {
	longest := "/"
	for _, m := range in.mounts {
		if len(m) > len(longest) && strings.HasPrefix(dir+"/", m+"/") {
			longest = m
		}
	}
	return longest
}
