package userclients

import (
	"bufio"
	"embed"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"soak/internal/kafka/clientlib"
)

// Each program takes these arguments:
//
//	BOOTSTRAP TOPIC SEND_EVERY_MICROS SMALLEST LARGEST ROLE:TAG:KEY=VALUE;KEY=VALUE…
//
// A record's value begins with its producer's tag and its number. The program prints these lines:
//
//	soak acked TAG NUMBER WAITED_MICROS
//	soak failed TAG NUMBER WAITED_MICROS TEXT
//	soak got TAG PRODUCERS_TAG NUMBER
//	soak error TAG TEXT
//	soak done TAG
//	soak refused TAG TEXT   (the library does not take the properties, so the client ends)
//
// After a line on its standard input, each producer waits for its last outcomes, and is done. At
// the end of that input the program exits, so none outlives Soak.

//go:embed programs
var programs embed.FS

var programFiles = map[string]string{clientlib.Java: "Traffic.java", clientlib.Librdkafka: "traffic.py"}

// program is a library's process.
type program struct {
	cmd   *exec.Cmd
	stdin io.WriteCloser
	dir   string
	ended chan struct{}
	// lastLine is the last one that is no report. It may be read once the program has ended.
	lastLine string
}

// startProgram passes the words of each report, without "soak", to take.
func startProgram(library clientlib.Library, arguments []string, take func(report []string)) (_ *program, err error) {
	p := &program{ended: make(chan struct{})}
	if p.dir, err = os.MkdirTemp("", "soak-user-clients-"); err != nil {
		return nil, err
	}
	output, err := p.start(library, arguments)
	if err != nil {
		_ = os.RemoveAll(p.dir) // the first error says more
		return nil, fmt.Errorf("starting the program of %s: %w", library.Name, err)
	}
	go p.follow(output, take)
	return p, nil
}

func (p *program) start(library clientlib.Library, arguments []string) (output io.Reader, err error) {
	name := programFiles[library.Name]
	source, err := programs.ReadFile("programs/" + name)
	if err != nil {
		return nil, err
	}
	file := filepath.Join(p.dir, name)
	if err := os.WriteFile(file, source, 0o600); err != nil {
		return nil, err
	}
	p.cmd = exec.Command(library.Command[0], slices.Concat(library.Command[1:], []string{file}, arguments)...)
	p.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // Ctrl-C is for Soak
	if p.stdin, err = p.cmd.StdinPipe(); err != nil {
		return nil, err
	}
	if output, err = p.cmd.StdoutPipe(); err != nil {
		return nil, err
	}
	p.cmd.Stderr = p.cmd.Stdout
	return output, p.cmd.Start()
}

func (p *program) follow(output io.Reader, take func(report []string)) {
	defer close(p.ended)
	lines := bufio.NewScanner(output)
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		line := lines.Text()
		if report, isReport := strings.CutPrefix(line, "soak "); isReport {
			take(strings.Fields(report))
		} else if line != "" && strings.TrimLeft(line, " \t") == line { // others continue a stack trace
			p.lastLine = line
		}
	}
	_, _ = io.Copy(io.Discard, output) // after an endless line, the program must not block
}

func (p *program) hasEnded() bool {
	select {
	case <-p.ended:
		return true
	default:
		return false
	}
}

func (p *program) stopProducers() {
	_, _ = io.WriteString(p.stdin, "stop\n") // a program that has ended is noticed elsewhere
}

// close kills a program that does not exit by itself. The kill comes before Wait, so the group's id
// cannot have passed to a stranger.
func (p *program) close() {
	_ = p.stdin.Close() // it may have ended
	select {
	case <-p.ended:
	case <-time.After(time.Second):
	}
	_ = syscall.Kill(-p.cmd.Process.Pid, syscall.SIGKILL)
	<-p.ended
	_ = p.cmd.Wait()        // its exit code says nothing about the server
	_ = os.RemoveAll(p.dir) // a file that stays in the temporary folder does no harm
}

func clientArgument(role Role, tag string, properties map[string]string) string {
	var pairs []string
	for _, key := range slices.Sorted(maps.Keys(properties)) {
		pairs = append(pairs, key+"="+properties[key])
	}
	return fmt.Sprintf("%s:%s:%s", role, tag, strings.Join(pairs, ";"))
}
