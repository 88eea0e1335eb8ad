package userfile

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"text/template"
	"text/template/parse"
	"time"
)

// Limits of one template. Kafka's settings take 2 KiB and some hundred steps.
const (
	mostText  = 4 << 20
	mostSteps = 50_000
	// FillWithin matters only for functions that read files: steps end any other loop far sooner.
	FillWithin = 20 * time.Second
)

// ErrTemplate says that a template has passed a limit.
var ErrTemplate = errors.New("the template passes a limit")

var errTooLong = fmt.Errorf("%w: it makes more than %d MiB of text", ErrTemplate, mostText>>20)

// Fill parses a text into the new template t, and executes it.
func Fill(t *template.Template, text string, data any) (string, error) {
	b := &budget{began: time.Now()}
	if _, err := t.Funcs(b.builtins()).Parse(text); err != nil {
		return "", err
	}
	for _, defined := range t.Templates() {
		markSteps(defined.Root)
	}
	if err := t.Execute(b, data); err != nil {
		return "", err
	}
	return b.out.String(), nil
}

// markSteps puts an empty text around each node. Only its writer can stop a template, and a loop
// may write nothing.
func markSteps(list *parse.ListNode) {
	if list == nil {
		return
	}
	step := &parse.TextNode{NodeType: parse.NodeText}
	marked := []parse.Node{step}
	for _, n := range list.Nodes {
		var branch parse.BranchNode
		switch n := n.(type) {
		case *parse.IfNode:
			branch = n.BranchNode
		case *parse.RangeNode:
			branch = n.BranchNode
		case *parse.WithNode:
			branch = n.BranchNode
		}
		markSteps(branch.List)
		markSteps(branch.ElseList)
		marked = append(marked, n, step)
	}
	list.Nodes = marked
}

// budget is a template's writer, and counts what the template has used.
type budget struct {
	out          strings.Builder
	began        time.Time
	steps, bytes int
}

func (b *budget) Write(p []byte) (int, error) {
	if b.bytes += len(p); len(p) == 0 {
		b.steps++
	}
	switch {
	case b.bytes > mostText:
		return 0, errTooLong
	case b.steps > mostSteps:
		return 0, fmt.Errorf("%w: it takes more than %d steps", ErrTemplate, mostSteps)
	case time.Since(b.began) > FillWithin:
		return 0, fmt.Errorf("%w: it takes more than %s", ErrTemplate, FillWithin)
	}
	return b.out.Write(p)
}

// wide matches a verb that pads its value to a thousand bytes or more, or to a variable width.
var wide = regexp.MustCompile(`%[-+# \d.\[\]]*(\*|[1-9]\d{3})`)

// builtins replace the functions that make text. A variable can double with each call, and never be
// written.
func (b *budget) builtins() template.FuncMap {
	all := template.FuncMap{"printf": func(format string, args ...any) (string, error) {
		verbs := strings.ReplaceAll(format, "%%", "")
		if wide.MatchString(verbs) || strings.Count(verbs, "%") > 999 {
			return "", fmt.Errorf("%w: printf takes up to 999 verbs, and fixed widths up to 999", ErrTemplate)
		}
		return b.call(func(args ...any) string { return fmt.Sprintf(format, args...) }, args, 1+strings.Count(verbs, "["))
	}}
	for name, f := range map[string]func(...any) string{
		"print": fmt.Sprint, "println": fmt.Sprintln, "html": template.HTMLEscaper, "js": template.JSEscaper, "urlquery": template.URLQueryEscaper,
	} {
		all[name] = func(args ...any) (string, error) { return b.call(f, args, 1) }
	}
	return all
}

// call calls a function that may copy each argument so many times.
func (b *budget) call(f func(...any) string, args []any, copies int) (string, error) {
	size := b.bytes
	for _, arg := range args {
		if size += copies * len(fmt.Sprint(arg)); size > mostText {
			return "", errTooLong
		}
	}
	text := f(args...)
	b.bytes += len(text)
	return text, nil
}
