package cluster

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
)

// Commands hands the nodes over to shell commands, and gives the file of them that `soak run
// --commands` takes. From then on Kill, Stop and StartNode are not to be used. Close ends nodes
// that the commands have started; so does the end of this process.
func (c *Cluster) Commands() (file string, err error) {
	script := filepath.Join(c.dir, "node.sh")
	if err := os.WriteFile(script, fmt.Appendf(nil, nodeScript, shellWord(c.dir), os.Getpid()), 0o644); err != nil {
		return "", fmt.Errorf("writing the nodes' commands: %w", err)
	}
	for _, n := range c.nodes {
		start := "exec " + words(n.server(c.jars).Args) + "\n"
		for name, text := range map[string]string{"start.sh": start, "pid": strconv.Itoa(n.now.cmd.Process.Pid)} {
			if err := os.WriteFile(filepath.Join(n.dir, name), []byte(text), 0o644); err != nil {
				return "", fmt.Errorf("writing the commands of node %d: %w", n.id, err)
			}
		}
	}
	var b strings.Builder
	for _, name := range []string{"kill", "stop", "start", "pause", "resume"} {
		fmt.Fprintf(&b, "%s: sh %s {{.ID}} %s\n", name, shellWord(script), name)
	}
	file = filepath.Join(c.dir, "nodes.yaml")
	if err := os.WriteFile(file, []byte(b.String()), 0o644); err != nil {
		return "", fmt.Errorf("writing the file of commands: %w", err)
	}
	return file, nil
}

// nodeScript does to a node what it is told: sh node.sh 1 kill. It has the cluster's folder, and
// the process with which nodes end. A process is the node only if its command says so: the system
// uses numbers again.
const nodeScript = `
dir=%s/n$1 owner=%d
runs() { ps -ww -o args= -p "$(cat "$dir/pid")" | grep -qF "$dir/server.properties"; }
signal() { runs && kill -s "$1" "$(cat "$dir/pid")"; }
case $2 in
kill) signal KILL ;;
stop) signal TERM ;;
pause) signal STOP ;;
resume) signal CONT ;;
start)
	runs && exit
	sh "$dir/start.sh" >>"$dir/log" 2>&1 &
	echo $! >"$dir/pid"
	(while kill -0 $owner && kill -0 $!; do sleep 1; done; kill -0 $owner || signal KILL) >/dev/null 2>&1 &
	;;
goes) runs && ! ps -o stat= -p "$(cat "$dir/pid")" | grep -q T ;;
end) while signal KILL; do sleep 0.1; done ;;
esac
`

// Halted names the nodes that the commands have ended or paused.
func (c *Cluster) Halted() (ids []string) {
	for _, n := range c.nodes {
		if id := strconv.Itoa(n.id); exec.Command("sh", filepath.Join(c.dir, "node.sh"), id, "goes").Run() != nil {
			ids = append(ids, id)
		}
	}
	return ids
}

// endCommanded ends a node that the commands have started.
func (c *Cluster) endCommanded(n *node) {
	script := filepath.Join(c.dir, "node.sh")
	if _, err := os.Stat(script); err == nil {
		_ = exec.Command("sh", script, strconv.Itoa(n.id), "end").Run() // it fails once the node has ended
	}
}

func words(args []string) string {
	var quoted []string
	for _, a := range args {
		quoted = append(quoted, shellWord(a))
	}
	return strings.Join(quoted, " ")
}

func shellWord(word string) string { return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'" }
