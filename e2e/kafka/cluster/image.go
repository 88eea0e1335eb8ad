package cluster

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
)

// Image makes a container image of a Kafka version, without a registry, and names it. One that the engine has is
// taken as it is. Kafka, the user and the volume are where the official image has them; there is no shell.
func Image(ctx context.Context, version string, logf func(string, ...any)) (string, error) {
	return Layout{Name: "kafka", Jars: "/opt/kafka/libs", User: "appuser", Data: true}.Image(ctx, version, logf)
}

// Layout is where a vendor's image keeps Kafka, and who runs it.
type Layout struct {
	Name, Jars, User string
	Data             bool // it has the official image's data folder, as a volume
	NoJava           bool
}

// importing keeps two tests from making the same image. The second would take the first one's name.
var importing sync.Mutex

// Image makes an image with the layout, as the function Image does.
func (l Layout) Image(ctx context.Context, version string, logf func(string, ...any)) (string, error) {
	importing.Lock()
	defer importing.Unlock()
	name := l.Name + "-for-tests:" + version
	if exec.CommandContext(ctx, "docker", "image", "inspect", name).Run() == nil {
		return name, nil
	}
	jars, err := Jars(ctx, version, logf)
	if err != nil {
		return "", err
	}
	logf("making the image %s of this machine's Java and Kafka's jars", name)
	args := []string{"import", "-c", "ENV PATH=" + imageJava + "/bin", "-c", "USER " + l.User}
	if l.Data {
		args = append(args, "-c", "VOLUME "+imageData)
	}
	cmd := exec.CommandContext(ctx, "docker", append(args, "-", name)...)
	var said bytes.Buffer
	cmd.Stdout, cmd.Stderr = &said, &said
	in, err := cmd.StdinPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return "", fmt.Errorf("making the image %s: %w", name, err)
	}
	written := l.writeImage(ctx, in, jars)
	if err := errors.Join(written, in.Close(), cmd.Wait()); err != nil {
		return "", fmt.Errorf("making the image %s: %w: %s", name, err, bytes.TrimSpace(said.Bytes()))
	}
	return name, nil
}

const (
	imageJava = "/opt/java"
	imageData = "/var/lib/kafka/data"
	imageUser = 1000
)

// writeImage writes the image's files as a tar.
func (l Layout) writeImage(ctx context.Context, to io.Writer, jars string) error {
	java, err := javaHome(ctx)
	if err != nil {
		return err
	}
	w := &layer{tar.NewWriter(to)}
	for _, f := range []struct {
		name, text string
		mode       int64
		owner      int
	}{
		{"tmp/", "", 0o1777, 0}, // where codecs unpack their libraries
		{"etc/passwd", fmt.Sprintf("root:x:0:0::/:\nappuser:x:%d:%[1]d::/tmp:\n", imageUser), 0o644, 0},
		{"opt/kafka/", "", 0o755, imageUser},
	} {
		err = errors.Join(err, w.add(&tar.Header{Name: f.name, Mode: f.mode, Size: int64(len(f.text)), Uid: f.owner, Gid: f.owner}, strings.NewReader(f.text)))
	}
	if l.Data {
		err = errors.Join(err, w.add(&tar.Header{Name: imageData[1:] + "/", Mode: 0o755, Uid: imageUser, Gid: imageUser}, strings.NewReader("")))
	}
	if l.NoJava {
		return errors.Join(err, w.Close())
	}
	err = errors.Join(err, w.tree(jars, l.Jars[1:]))
	for _, part := range []string{"bin/java", "conf", "lib"} {
		err = errors.Join(err, w.tree(filepath.Join(java, part), imageJava[1:]+"/"+part))
	}
	libraries, listed := libraries(ctx, java)
	for _, path := range libraries {
		err = errors.Join(err, w.tree(path, path[1:]))
	}
	return errors.Join(err, listed, w.Close())
}

// javaHome is the folder of the Java that runs Kafka on this machine.
func javaHome(ctx context.Context) (string, error) {
	out, err := exec.CommandContext(ctx, "java", "-XshowSettings:properties", "-version").CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("asking Java for its folder: %w\n%s", err, out)
	}
	_, after, found := strings.Cut(string(out), "java.home = ")
	if !found {
		return "", fmt.Errorf("asking Java for its folder: it does not say:\n%s", out)
	}
	home, _, _ := strings.Cut(after, "\n")
	return strings.TrimSpace(home), nil
}

// libraries are the shared libraries that Java's programs and Kafka's codecs load, and the loader.
func libraries(ctx context.Context, java string) ([]string, error) {
	programs := []string{filepath.Join(java, "bin/java"), filepath.Join(java, "lib/server/libjvm.so")}
	own, err := filepath.Glob(filepath.Join(java, "lib/*.so"))
	if err != nil {
		return nil, err
	}
	out, err := exec.CommandContext(ctx, "ldd", append(programs, own...)...).Output()
	if err != nil {
		return nil, fmt.Errorf("listing Java's libraries with ldd: %w", err)
	}
	var found []string
	for word := range strings.FieldsSeq(string(out)) {
		if strings.HasPrefix(word, "/") && !strings.HasSuffix(word, ":") && !strings.HasPrefix(word, java) {
			found = append(found, word)
		}
		if strings.HasSuffix(word, "/libc.so.6") { // zstd asks for its parts by their old names
			for _, part := range []string{"libpthread.so.0", "libdl.so.2", "librt.so.1"} {
				found = append(found, filepath.Join(filepath.Dir(word), part))
			}
		}
	}
	slices.Sort(found)
	return slices.Compact(found), nil
}

// layer writes the files of an image.
type layer struct{ *tar.Writer }

func (w *layer) add(h *tar.Header, content io.Reader) error {
	h.Typeflag = tar.TypeReg
	if strings.HasSuffix(h.Name, "/") {
		h.Typeflag = tar.TypeDir
	}
	err := w.WriteHeader(h)
	if err == nil {
		_, err = io.Copy(w, content)
	}
	return err
}

// tree adds a file, or all files of a folder. Links become what they lead to: Debian's Java has some into /etc.
func (w *layer) tree(from, to string) error {
	from, err := filepath.EvalSymlinks(from)
	if err != nil {
		return err
	}
	return filepath.WalkDir(from, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		f, err := os.Open(path)
		if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
			return nil // a link to what is not installed, or not meant for all
		}
		if err != nil {
			return err
		}
		defer f.Close()
		info, err := f.Stat()
		if err != nil {
			return err
		}
		name := to + strings.TrimPrefix(path, from)
		if info.IsDir() {
			return w.tree(path, name)
		}
		return w.add(&tar.Header{Name: name, Mode: int64(info.Mode().Perm()) | 0o444, Size: info.Size()}, f)
	})
}
