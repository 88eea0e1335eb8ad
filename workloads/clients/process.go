package clients

import (
	"bufio"
	"cmp"
	"embed"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"soak/history"
	"soak/internal/kafka/clientlib"
)

// Each program takes these arguments:
//
//	BOOTSTRAP INPUT OUTPUT PREFIX SEED CHANGE_MILLIS IDEMPOTENCE KIP848 TAG:MODE:MEMBERS…
//
// It prints "soak copied TAG NUMBER…" and "soak error TAG TEXT". After a line on its standard
// input, its members stay. At the end of that input they close, so no program outlives Soak.

//go:embed programs
var programs embed.FS

var programFiles = map[string]string{clientlib.Java: "Copier.java", clientlib.Librdkafka: "copier.py"}

const (
	// closeLimit is a little more than a program gives its members to close.
	closeLimit = 5 * time.Second
	// mostRestarts bounds those of a program that keeps ending by itself.
	mostRestarts = 5
	longestQuote = 300
)

// libraryProcess is the place of one library's program. One goroutine at a time uses it.
type libraryProcess struct {
	*actor
	library   clientlib.Library
	bootstrap string
	starts    int

	cmd   *exec.Cmd // nil while none runs
	stdin io.WriteCloser
	dir   string      // has the program's file
	ended chan string // gets its last line
}

// keepRunning starts the program, also after it has ended by itself, which accuses no server.
func (p *libraryProcess) keepRunning() error {
	if p.cmd != nil {
		select {
		case lastLine := <-p.ended:
			p.env.Note("the program of %s has ended by itself: %s", p.library.Name, lastLine)
			if p.starts > mostRestarts { // in a mixed group, the other library would hide that
				p.env.LeaveOut(p.library.Name, "the program of %s keeps ending: %s", p.library.Name, lastLine)
			}
			p.forget()
		default:
			return nil
		}
	}
	if p.starts > mostRestarts {
		return nil
	}
	return p.start(p.groups)
}

func (p *libraryProcess) startSettled(groups []*copyGroup) error {
	err := p.start(groups)
	p.settle()
	return err
}

// start runs the members that the library has in some groups, if it has any.
func (p *libraryProcess) start(groups []*copyGroup) (err error) {
	own := slices.DeleteFunc(slices.Clone(groups), func(g *copyGroup) bool { return !slices.Contains(g.libraries, p.library.Name) })
	if len(own) == 0 {
		return nil
	}
	p.starts++
	file, err := p.writeProgram()
	if err == nil {
		err = p.run(slices.Concat(p.library.Command, []string{file}, p.arguments(own)), own)
	}
	if err != nil {
		p.forget()
		return fmt.Errorf("starting the program of %s: %w", p.library.Name, err)
	}
	return nil
}

func (p *libraryProcess) writeProgram() (file string, err error) {
	name := programFiles[p.library.Name]
	source, err := programs.ReadFile("programs/" + name)
	if err != nil {
		return "", err
	}
	if p.dir, err = os.MkdirTemp("", "soak-clients-"); err != nil {
		return "", err
	}
	file = filepath.Join(p.dir, name)
	return file, os.WriteFile(file, source, 0o600)
}

func (p *libraryProcess) arguments(groups []*copyGroup) []string {
	hasKIP848 := p.whyNot(p.library, history.ModeKIP848) == ""
	words := []string{
		p.bootstrap, p.topics.input, p.topics.output, p.env.Prefix,
		fmt.Sprint(p.env.Seed % math.MaxInt32), fmt.Sprint(cmp.Or(p.ChangeEvery, never).Milliseconds()),
		strconv.FormatBool(p.offer.hasIdempotence), strconv.FormatBool(hasKIP848),
	}
	for _, g := range groups {
		members := (p.Members + len(g.libraries) - 1) / len(g.libraries)
		words = append(words, fmt.Sprintf("%s:%s:%d", g.tag, g.Mode, members))
	}
	return words
}

func (p *libraryProcess) run(argv []string, groups []*copyGroup) (err error) {
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // Ctrl-C is for Soak, and a launcher may have a child
	stdin, inputErr := cmd.StdinPipe()
	output, outputErr := cmd.StdoutPipe()
	cmd.Stderr = cmd.Stdout
	if err := errors.Join(inputErr, outputErr); err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	ended := make(chan string, 1)
	p.cmd, p.stdin, p.ended = cmd, stdin, ended
	go func() { ended <- followReports(output, p.library.Name, groups) }()
	return nil
}

// followReports takes a program's lines until its end, and returns the last one that is no report.
func followReports(output io.Reader, library string, groups []*copyGroup) (lastLine string) {
	lines := bufio.NewScanner(output)
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		line := lines.Text()
		isIndented := strings.TrimLeft(line, " \t") != line // it continues a stack trace
		if takeReport(line, library, groups) || isIndented || line == "" {
			continue
		}
		lastLine = shortened(line)
		for _, g := range groups {
			g.locked(func() { g.lastLog = lastLine })
		}
	}
	_, _ = io.Copy(io.Discard, output) // after an endless line, the program must not block
	return lastLine
}

func takeReport(line, library string, groups []*copyGroup) (isReport bool) {
	words := strings.SplitN(line, " ", 4)
	if len(words) < 4 || words[0] != "soak" {
		return false
	}
	at := slices.IndexFunc(groups, func(g *copyGroup) bool { return g.tag == words[2] })
	if at < 0 {
		return false
	}
	g := groups[at]
	if words[1] == "error" {
		g.locked(func() {
			g.lastError = shortened(words[3])
			g.errors[library] = g.lastError
		})
		return true
	}
	for _, word := range strings.Fields(words[3]) {
		if number, isValid := parseNumber(word, math.MaxInt32); isValid {
			g.noteCopied(library, number)
		}
	}
	return true
}

func shortened(text string) string {
	return strings.ToValidUTF8(text[:min(len(text), longestQuote)], "")
}

// settle tells the members to stay.
func (p *libraryProcess) settle() {
	if p.cmd != nil {
		_, _ = io.WriteString(p.stdin, "settle\n") // a program that has ended gets a fresh start
	}
}

// stop lets the members close, and kills what is left after a time.
func (p *libraryProcess) stop(limit time.Duration) {
	if p.cmd == nil {
		return
	}
	defer p.forget()
	_ = p.stdin.Close() // it may have ended
	select {
	case <-p.ended:
	case <-time.After(limit):
		p.kill()
		<-p.ended
	}
}

// kill comes before Wait, so the group's id cannot have passed to a stranger.
func (p *libraryProcess) kill() { _ = syscall.Kill(-p.cmd.Process.Pid, syscall.SIGKILL) }

func (p *libraryProcess) forget() {
	if p.cmd != nil {
		p.kill()
		_ = p.cmd.Wait() // its exit code says nothing about the server
	}
	_ = os.RemoveAll(p.dir) // a file that stays in the temporary folder does no harm
	p.cmd, p.dir = nil, ""
}

// never is the time between changes of members that stay.
const never = 10 * 24 * time.Hour
