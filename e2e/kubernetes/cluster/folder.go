package cluster

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"embed"
	"encoding/pem"
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"text/template"
	"time"
)

// folder holds all files of a cluster.
type folder string

const (
	tokenFile        = "token"
	certificateFile  = "certificate.pem"
	keyFile          = "key.pem"
	apiSocket        = "api.sock"
	containerdSocket = "containerd.sock"
)

func (f folder) path(name string) string { return filepath.Join(string(f), name) }

//go:embed config
var configs embed.FS

// newFolder makes a folder with the keys and settings of a new cluster.
func newFolder(o Options) (folder, error) {
	dir, err := os.MkdirTemp("", "soak-kubernetes-")
	if err != nil {
		return "", err
	}
	if err := folder(dir).fill(o); err != nil {
		return "", errors.Join(err, os.RemoveAll(dir))
	}
	return folder(dir), nil
}

func (f folder) fill(o Options) error {
	certificate, key, err := newCertificate()
	if err != nil {
		return err
	}
	token := rand.Text()
	files := map[string]string{
		certificateFile:   certificate,
		keyFile:           key,
		tokenFile:         token,
		"tokens.csv":      token + ",admin,admin,system:masters\n",
		"node.kubeconfig": f.kubeconfig("127.0.0.1:443", token, "default"),
	}
	values := struct {
		Options
		Dir, ContainerdSocket, CNIPlugins, SandboxImage, NodeAddress, PodRange string
	}{o, string(f), f.path(containerdSocket), cniPlugins(), ToolsImage, nodeAddress, podRange}
	for _, t := range template.Must(template.ParseFS(configs, "config/*")).Templates() {
		var text strings.Builder
		err = errors.Join(err, t.Execute(&text, values))
		files[t.Name()] = text.String()
	}
	for name, text := range files {
		err = errors.Join(err, os.WriteFile(f.path(name), []byte(text), 0o600))
	}
	for _, name := range []string{"lib", "log", "volumes"} {
		err = errors.Join(err, os.Mkdir(f.path(name), 0o755))
	}
	return err
}

// newCertificate makes the API server's certificate, which is its own authority. The key also
// signs the tokens of service accounts.
func newCertificate() (certificate, key string, err error) {
	private, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		return "", "", err
	}
	c := &x509.Certificate{
		Subject:   pkix.Name{CommonName: "kubernetes"},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().AddDate(1, 0, 0),
		IsCA: true, BasicConstraintsValid: true,
		KeyUsage:    x509.KeyUsageCertSign | x509.KeyUsageDigitalSignature,
		DNSNames:    []string{"kubernetes.default.svc", "kubernetes.default.svc.cluster.local"},
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1), net.ParseIP(nodeAddress), net.ParseIP(apiAddress)},
	}
	der, err := x509.CreateCertificate(rand.Reader, c, c, &private.PublicKey, private)
	encode := func(kind string, der []byte) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
	}
	return encode("CERTIFICATE", der), encode("RSA PRIVATE KEY", x509.MarshalPKCS1PrivateKey(private)), err
}

// logTails are the last lines of each program's log, for an error.
func (f folder) logTails() string {
	logs, _ := filepath.Glob(f.path("log/*.log"))
	var text strings.Builder
	for _, log := range logs {
		text.WriteString("\n== " + filepath.Base(log) + "\n" + tail(log))
	}
	return text.String()
}

func tail(file string) string {
	text, err := os.ReadFile(file)
	if err != nil {
		return err.Error()
	}
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	return strings.Join(lines[max(0, len(lines)-10):], "\n")
}
