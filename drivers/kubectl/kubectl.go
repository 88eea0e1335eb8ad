// Package kubectl talks to Kubernetes through the user's own kubectl. So kubeconfig files, login
// plugins and service accounts work as they do at the prompt, and Soak links no client library.
//
//	k, err := kubectl.Open(ctx, "my-context", "staging")
//	var pods kubectl.List[pod]
//	err = k.JSON(ctx, nil, &pods, "get", "pods")
package kubectl

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"soak/internal/text/shell"
)

// Client runs kubectl for one namespace of one cluster.
type Client struct {
	Context   string // "": there is no kubeconfig, and kubectl uses the pod's service account
	Namespace string // "": that of the context, or of the pod

	Kubeconfig string // as KUBECONFIG; "": that of the environment

	plugin bool // the context's user logs in by a plugin
}

// ErrMissing says that kubectl is not installed.
var ErrMissing = errors.New("kubectl is not on the PATH")

// Open fixes the context: `kubectl config use-context` in another terminal must not send the rest
// of a run to another cluster. It contacts nothing.
func Open(ctx context.Context, kubeContext, namespace string) (Client, error) {
	if _, err := exec.LookPath("kubectl"); err != nil {
		return Client{}, ErrMissing
	}
	if namespace != "" && !IsName(namespace) {
		return Client{}, fmt.Errorf("%q is no name of a namespace", namespace)
	}
	var config kubeconfig
	if err := (Client{}).JSON(ctx, nil, &config, "config", "view"); err != nil {
		return Client{}, fmt.Errorf("reading the kubeconfig: %w", err)
	}
	var known []string
	for _, c := range config.Contexts {
		known = append(known, c.Name)
	}
	switch {
	case kubeContext != "" && !slices.Contains(known, kubeContext):
		return Client{}, fmt.Errorf("the kubeconfig has no context %q; it has %q", kubeContext, known)
	case kubeContext != "":
		config.Current = kubeContext
	case config.Current == "" && os.Getenv("KUBERNETES_SERVICE_HOST") == "":
		return Client{}, fmt.Errorf("the kubeconfig has no current context; it has %q", known)
	}
	return Client{Context: config.Current, Namespace: namespace, plugin: config.hasPlugin()}, nil
}

var name = regexp.MustCompile(`^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$`)

// IsName reports whether s can name an object. Such a word is never taken for a flag or a path.
func IsName(s string) bool { return name.MatchString(s) }

// words has no --request-timeout: with it kubectl ignores a pod's service account.
func (c Client) words(args []string) []string {
	var words []string
	if c.Context != "" {
		words = append(words, "--context="+c.Context)
	}
	if c.Namespace != "" {
		words = append(words, "--namespace="+c.Namespace)
	}
	return append(words, args...)
}

// Line is the command for a person to paste.
func (c Client) Line(args ...string) string {
	line := shell.Command(append([]string{"kubectl"}, c.words(args)...)...)
	if c.Kubeconfig != "" {
		return "KUBECONFIG=" + shell.Quote(c.Kubeconfig) + " " + line
	}
	return line
}

// Command is a kubectl that has not been started. A terminal's Ctrl-C does not reach it: Soak ends
// its work in order, and needs kubectl for that.
func (c Client) Command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "kubectl", c.words(args)...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.WaitDelay = time.Second // a login plugin may keep its output open
	if c.Kubeconfig != "" {
		cmd.Env = append(os.Environ(), "KUBECONFIG="+c.Kubeconfig)
	}
	return cmd
}

// callWithin bounds a call whose context has no deadline.
const callWithin = time.Minute

// Run returns kubectl's output. If kubectl fails, the error is an *Error.
func (c Client) Run(ctx context.Context, stdin io.Reader, args ...string) ([]byte, error) {
	if _, bounded := ctx.Deadline(); !bounded {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, callWithin)
		defer cancel()
	}
	var out, said bytes.Buffer
	cmd := c.Command(ctx, args...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = stdin, &out, &said
	err := cmd.Run()
	switch {
	case err == nil:
		return out.Bytes(), nil
	case ctx.Err() != nil:
		return out.Bytes(), fmt.Errorf("kubectl %s: %w", args[0], ctx.Err())
	}
	return out.Bytes(), Failure(said.String(), err)
}

// JSON runs a command that takes --output, and decodes what it prints.
func (c Client) JSON(ctx context.Context, stdin io.Reader, into any, args ...string) error {
	out, err := c.Run(ctx, stdin, append(slices.Clone(args), "--output=json")...)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(out, into); err != nil {
		return fmt.Errorf("reading the output of kubectl %s: %w", args[0], err)
	}
	return nil
}

// Reason is why the API server refused a request.
type Reason string

// The reasons that callers tell apart.
const (
	NotFound        Reason = "NotFound"
	Forbidden       Reason = "Forbidden"
	AlreadyExists   Reason = "AlreadyExists"
	TooManyRequests Reason = "TooManyRequests"
)

// Error is a failure of kubectl.
type Error struct {
	Reason  Reason // "": the API server gave none, or was not reached
	Message string
}

func (e *Error) Error() string { return e.Message }

// Is reports whether the API server refused a request for this reason.
func Is(err error, reason Reason) bool {
	e, is := errors.AsType[*Error](err)
	return is && e.Reason == reason
}

var (
	refusal = regexp.MustCompile(`^Error from server(?: \((\w+)\))?: `)
	logLine = regexp.MustCompile(`^([EWI]\d{4} |Warning: )`) // they come before the error itself
)

// Failure makes an error of what kubectl wrote to standard error, or else of how it ended.
func Failure(said string, ended error) *Error {
	var lines []string
	for line := range strings.Lines(said) {
		if line = strings.TrimSpace(line); line != "" && !logLine.MatchString(line) {
			lines = append(lines, line)
		}
	}
	e := &Error{Message: strings.TrimPrefix(strings.Join(lines, "; "), "error: ")}
	if m := refusal.FindStringSubmatch(e.Message); m != nil {
		e.Reason, e.Message = Reason(m[1]), e.Message[len(m[0]):]
	}
	if e.Message == "" {
		e.Message = fmt.Sprint("kubectl ended: ", ended)
	}
	return e
}
