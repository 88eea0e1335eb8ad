package child

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"time"

	"soak/internal/input/secret"
)

// Bounds of a log. The file has its beginning and its last lines.
const (
	maxHead = 16 << 20
	maxLine = 2 << 10
	maxTail = 2000
	// maxRead is how much of a line is searched for secrets, as the cut may go through one.
	maxRead = 8 << 10
	// A program that logs without end is read at this many lines a second, once the head is full. It
	// would otherwise take the processor from the cluster.
	floodRate = 20_000
)

type line struct {
	at   time.Time
	text string
}

// Log is the output of all boots of an application. It is safe for concurrent use.
type Log struct {
	secrets *secret.Set

	mu      sync.Mutex
	file    *os.File
	err     error
	written int
	tail    [maxTail]line // a ring
	lines   int
	inHead  int
}

// CreateLog makes the file, and its folder. No line of the log has one of the secrets.
func CreateLog(path string, secrets *secret.Set) (*Log, error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return nil, err
	}
	file, err := os.Create(path)
	return &Log{secrets: secrets, file: file}, err
}

// Follow adds the lines of r until it ends. The rest of a long line is left out.
func (l *Log) Follow(r io.Reader) {
	in, rest := bufio.NewReaderSize(r, maxRead), false
	for n := 1; ; n++ {
		text, err := in.ReadSlice('\n')
		if len(text) > 0 && !rest {
			l.add(string(text))
		}
		if rest = errors.Is(err, bufio.ErrBufferFull); err != nil && !rest {
			return
		}
		if n%(floodRate/100) == 0 && (rest || l.full()) {
			time.Sleep(time.Second / 100)
		}
	}
}

// Mark adds a line of Soak's own.
func (l *Log) Mark(format string, args ...any) { l.add(ownLine + fmt.Sprintf(format, args...)) }

const ownLine = "--- soak: "

func (l *Log) full() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.written >= maxHead
}

func (l *Log) add(text string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	x := line{time.Now(), text}
	l.tail[l.lines%maxTail] = x
	if l.lines++; l.written < maxHead {
		l.inHead++
		l.write(x)
	}
}

func (l *Log) write(x line) {
	if l.err == nil {
		var n int
		n, l.err = fmt.Fprintln(l.file, x.at.UTC().Format("2006-01-02T15:04:05.000Z"), l.shown(x))
		l.written += n
	}
}

// Last returns the program's own last lines, at most n.
func (l *Log) Last(n int) (texts []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for i := l.lines - 1; i >= max(0, l.lines-maxTail) && len(texts) < n; i-- {
		if text := l.shown(l.tail[i%maxTail]); text != "" && !strings.HasPrefix(text, ownLine) {
			texts = append([]string{text}, texts...)
		}
	}
	return texts
}

// Close writes the last lines of a log that was too long.
func (l *Log) Close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	from := max(l.inHead, l.lines-maxTail)
	if left := from - l.inHead; left > 0 {
		l.write(line{l.tail[from%maxTail].at, fmt.Sprintf("%s%d lines are left out", ownLine, left)})
	}
	for i := from; i < l.lines; i++ {
		l.write(l.tail[i%maxTail])
	}
	err := errors.Join(l.err, l.file.Close())
	l.err = os.ErrClosed
	return err
}

func (l *Log) shown(x line) string {
	text := plain(x.text)
	return strings.ToValidUTF8(l.secrets.Excerpt(text, 0, min(len(text), maxLine)), "")
}

var colours = regexp.MustCompile("\x1b\\[[0-9;?]*[A-Za-z]")

// plain makes a line harmless for a terminal.
func plain(text string) string {
	text = strings.Map(func(r rune) rune {
		if r < ' ' && r != '\t' || r >= 0x7f && r < 0xa0 {
			return -1
		}
		return r
	}, colours.ReplaceAllString(strings.ToValidUTF8(text, "?"), ""))
	return strings.TrimRight(text, " \t")
}

// lastWords keeps the end of what a short command says.
type lastWords struct {
	mu   sync.Mutex
	text []byte
}

func (w *lastWords) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.text = append(w.text, p[max(0, len(p)-maxRead):]...)
	w.text = w.text[max(0, len(w.text)-maxRead):]
	return len(p), nil
}

// String is ": " and the words, or "".
func (w *lastWords) String() string {
	const most = 300
	w.mu.Lock()
	defer w.mu.Unlock()
	text := secret.Hide(plain(strings.Join(strings.Fields(string(w.text)), " ")))
	if len(text) > most {
		// The caller hides secrets by their values, and would not know the end of one.
		if _, text, _ = strings.Cut(text[len(text)-most-1:], " "); text == "" {
			text = "…"
		}
	}
	if text == "" {
		return ""
	}
	return ": " + text
}
