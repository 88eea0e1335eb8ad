package docker

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/url"
	"os"
	"path/filepath"

	"soak/internal/input/localfile"
	"soak/internal/input/secret"
)

// host is the engine that somebody named, as the docker command finds it.
type host struct {
	address string // "" if nobody named one: the usual sockets are tried then
	from    string // who named it: "DOCKER_HOST"
	certs   string // folder with ca.pem, cert.pem and key.pem, "" for none
}

// defaultContext is Docker's name for no context.
const defaultContext = "default"

// namedHost looks where the docker command looks: DOCKER_HOST, DOCKER_CONTEXT, and the current context of the client's
// configuration.
func namedHost(getenv func(string) string) (host, error) {
	if h := getenv("DOCKER_HOST"); h != "" {
		return host{address: h, from: "DOCKER_HOST"}, nil
	}
	dir := getenv("DOCKER_CONFIG")
	if dir == "" {
		dir = filepath.Join(getenv("HOME"), ".docker")
	}
	name, from := getenv("DOCKER_CONTEXT"), "DOCKER_CONTEXT"
	if name == "" {
		from = "the current docker context"
		var config struct{ CurrentContext string }
		if err := readJSON(filepath.Join(dir, "config.json"), &config); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return host{}, fmt.Errorf("reading Docker's configuration: %w", err)
		}
		name = config.CurrentContext
	}
	if name == "" || name == defaultContext {
		return host{}, nil
	}
	sum := sha256.Sum256([]byte(name))
	id := hex.EncodeToString(sum[:])
	var meta struct {
		Endpoints struct {
			Docker struct{ Host string } `json:"docker"`
		}
	}
	if err := readJSON(filepath.Join(dir, "contexts", "meta", id, "meta.json"), &meta); err != nil {
		return host{}, fmt.Errorf("reading the docker context %q, which %s names: %w", name, from, err)
	}
	h := host{address: meta.Endpoints.Docker.Host, from: fmt.Sprintf("the docker context %q", name)}
	if certs := filepath.Join(dir, "contexts", "tls", id, "docker"); localfile.IsFolder(certs) {
		h.certs = certs
	}
	return h, nil
}

func readJSON(file string, into any) error {
	b, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(b, into); err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	return nil
}

// usualSocket is where an engine listens if nobody says otherwise.
const usualSocket = "unix:///var/run/docker.sock"

// accepts reports whether something listens at an engine's address.
func accepts(ctx context.Context, address string) error {
	u, err := url.Parse(address)
	if err != nil {
		return err
	}
	network, at := "tcp", u.Host
	switch u.Scheme {
	case "unix":
		network, at = "unix", u.Path
	case "tcp", "http", "https":
	default:
		return nil // nothing that a plain connection can tell
	}
	var d net.Dialer
	c, err := d.DialContext(ctx, network, at)
	if err != nil {
		return err
	}
	return c.Close()
}

// silentHost says that an engine which somebody named does not answer. Another one is never taken in its place: faults
// would happen where nobody expects them.
func (h host) silentHost(err error) error {
	return fmt.Errorf("the daemon at %s, which %s names, does not respond: %w", secret.Hide(h.address), h.from, err)
}

// tell passes a context's engine on to testcontainers, which reads DOCKER_HOST and no contexts.
func (h host) tell() {
	if h.address == "" || h.from == "DOCKER_HOST" {
		return
	}
	os.Setenv("DOCKER_HOST", h.address) // fails for impossible names only
	if h.certs != "" {
		os.Setenv("DOCKER_TLS_VERIFY", "1")
		os.Setenv("DOCKER_CERT_PATH", h.certs)
	}
}
