package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// ToolsImage is in each cluster. It has sh, bash, ls, cat, sleep, tini, ip and getent, and sleeps
// unless it is given a command.
const ToolsImage = "tools-for-tests:1"

// LoadImage copies an image from the Docker engine to the node, which can pull none. Pods must not
// ask for a pull: give the image another tag than "latest", or set imagePullPolicy.
func (c *Cluster) LoadImage(ctx context.Context, name string) error {
	archive := c.dir.path("image-" + randomName() + ".tar")
	defer os.Remove(archive)
	_, err := output(exec.CommandContext(ctx, "docker", "save", "--output", archive, "--", name))
	if err == nil {
		_, err = output(exec.CommandContext(ctx, "ctr", "--address", c.dir.path(containerdSocket),
			"--namespace", "k8s.io", "images", "import", archive))
	}
	if err != nil {
		return fmt.Errorf("loading the image %s: %w", name, err)
	}
	return nil
}

const dockerfile = `FROM %s
COPY root /
ENV PATH=/usr/bin:/opt/java/bin
CMD ["tini", "--", "sleep", "infinity"]
`

// BuildImage makes an image in the Docker engine, without a registry. It adds programs of this
// machine and their libraries to a base image. They must include tini and sleep.
func BuildImage(ctx context.Context, name, base string, programs ...string) error {
	dir, err := os.MkdirTemp("", "soak-image-")
	if err != nil {
		return fmt.Errorf("building the image %s: %w", name, err)
	}
	defer os.RemoveAll(dir)
	root := filepath.Join(dir, "root")
	for _, program := range programs {
		err = errors.Join(err, copyProgram(ctx, program, root))
	}
	err = errors.Join(err, os.Symlink("usr/bin", filepath.Join(root, "bin")),
		os.WriteFile(filepath.Join(dir, "Dockerfile"), fmt.Appendf(nil, dockerfile, base), 0o644))
	if err == nil {
		_, err = output(exec.CommandContext(ctx, "docker", "build", "--quiet", "--tag", name, dir))
	}
	if err != nil {
		return fmt.Errorf("building the image %s: %w", name, err)
	}
	return nil
}

func copyProgram(ctx context.Context, program, root string) error {
	path, err := exec.LookPath(program)
	if err != nil {
		return err
	}
	err = copyFile(path, filepath.Join(root, "usr/bin", program))
	libraries, _ := exec.CommandContext(ctx, "ldd", path).Output() // fails for a static program
	for word := range strings.FieldsSeq(string(libraries)) {
		if strings.HasPrefix(word, "/") {
			err = errors.Join(err, copyFile(word, filepath.Join(root, word)))
		}
	}
	return err
}

func copyFile(from, to string) error {
	content, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
		return err
	}
	return os.WriteFile(to, content, 0o755)
}
