package docker

import (
	"archive/tar"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	cerrdefs "github.com/containerd/errdefs"
	"github.com/moby/moby/client"

	"soak/drivers/nodeprogram"
)

// ErrImage is wrapped by errors that say that no node image could be made: naming one with --image helps.
var ErrImage = errors.New("no node image")

// nodeConfig is the configuration of a node image, in the words of a Dockerfile. The user has no rights but on the data folder.
var nodeConfig = []string{"USER 65532:65532", `ENTRYPOINT ["` + nodeProgram + `"]`}

// imageFile is a file or, with a name that ends in a slash, a folder of a node image.
type imageFile struct {
	name    string // without the leading slash
	content []byte
	source  string // if set, the file of this machine that has the content
	owner   int    // user and group
}

// ownImage makes sure that the engine has the image of the reference broker for its architecture, and names it. The
// name says the content, so an image is made once and kept.
func (e *engine) ownImage(ctx context.Context, domain string, logf func(string, ...any)) (string, error) {
	p, err := nodeprogram.Find(ctx, e.arch, logf)
	if err != nil {
		return "", fmt.Errorf("%w: %w", ErrImage, err)
	}
	files := append(filesOf(p, ""), imageFile{name: "data/", owner: 65532})
	config := append(p.Config, nodeConfig...)
	hashed := strings.Join(config, "\n")
	write := func(w io.Writer) (name string, size int64, err error) {
		sum := sha256.New()
		io.WriteString(sum, hashed)
		size, err = writeTar(io.MultiWriter(sum, w), files)
		// Testcontainers adds its prefix only to names without a registry.
		// No real registry can have this name.
		return "soak.invalid/node:" + hex.EncodeToString(sum.Sum(nil))[:16], size, err
	}
	name, size, err := write(io.Discard)
	if err != nil {
		return "", fmt.Errorf("packing the node image: %w", err)
	}
	content := func(w io.Writer) error {
		written, _, err := write(w)
		if err == nil && written != name {
			return errors.New("the broker's program was replaced meanwhile")
		}
		return err
	}

	call, cancel := bounded(ctx)
	defer cancel()
	_, err = e.ImageInspect(call, name)
	if err == nil {
		return name, nil
	}
	if !cerrdefs.IsNotFound(err) {
		return "", fmt.Errorf("looking for image %s: %w", name, explain(call, err))
	}
	logf("making the node image %s (%d MB)", name, size>>20)
	// Podman's import takes only one label from each LABEL, and keeps quotes.
	config = append(config, "LABEL "+labelImage+"=1", "LABEL "+labelOwner+"="+domain)
	if err := e.importImage(ctx, name, content, config); err != nil {
		return "", fmt.Errorf("%w: importing %s: %w", ErrImage, name, err)
	}
	return name, nil
}

// importImage has the engine make an image of one layer from a tar. That needs neither a builder nor a registry.
// The tar is streamed: in memory it would be the runner's largest allocation by far.
func (e *engine) importImage(ctx context.Context, name string, write func(io.Writer) error, config []string) error {
	content, w := io.Pipe()
	defer content.Close()
	go func() { w.CloseWithError(write(w)) }()
	r, err := e.ImageImport(ctx, client.ImageImportSource{Source: content, SourceName: "-"}, name, client.ImageImportOptions{Changes: config})
	if err != nil {
		return explain(ctx, err)
	}
	defer r.Close()
	// The answer is a stream of JSON messages; an error comes as one of them, in one field or the other.
	for d := json.NewDecoder(r); ; {
		var m struct {
			Error  string `json:"error"`
			Detail struct {
				Message string `json:"message"`
			} `json:"errorDetail"`
		}
		switch err := d.Decode(&m); {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return fmt.Errorf("reading the engine's answer: %w", explain(ctx, err))
		case m.Error != "":
			return errors.New(m.Error)
		case m.Detail.Message != "":
			return errors.New(m.Detail.Message)
		}
	}
}

// pack returns files as a tar.
func pack(files []imageFile) ([]byte, error) {
	var b bytes.Buffer
	_, err := writeTar(&b, files)
	return b.Bytes(), err
}

// writeTar returns the size of the files. The same files give the same bytes.
func writeTar(to io.Writer, files []imageFile) (size int64, err error) {
	w := tar.NewWriter(to)
	for _, f := range files {
		n, err := f.writeTo(w)
		if err != nil {
			return 0, err
		}
		size += n
	}
	return size, w.Close()
}

func (f imageFile) writeTo(w *tar.Writer) (int64, error) {
	h := tar.Header{Name: f.name, Mode: 0o755, Size: int64(len(f.content)), Uid: f.owner, Gid: f.owner, Typeflag: tar.TypeReg}
	if strings.HasSuffix(f.name, "/") {
		h.Typeflag = tar.TypeDir
	}
	var content io.Reader = bytes.NewReader(f.content)
	if f.source != "" {
		file, err := os.Open(f.source)
		if err != nil {
			return 0, err
		}
		defer file.Close()
		info, err := file.Stat()
		if err != nil {
			return 0, err
		}
		content, h.Size = file, info.Size()
	}
	if err := w.WriteHeader(&h); err != nil {
		return 0, err
	}
	return io.Copy(w, content)
}

// image looks at an image that somebody named. Nothing is ever pulled.
func (e *engine) image(ctx context.Context, name string) (client.ImageInspectResult, error) {
	call, cancel := bounded(ctx)
	defer cancel()
	image, err := e.ImageInspect(call, name)
	if err != nil {
		err = fmt.Errorf("looking for image %s (it is not pulled): %w", name, explain(call, err))
	}
	return image, err
}

// ErrNotThere is wrapped by errors that say that the engine lacks an image that somebody named.
var ErrNotThere = errors.New("the engine does not have the image")

// HasImage is Available for those who also need an image. If the engine lacks it, the error wraps
// ErrNotThere.
func HasImage(ctx context.Context, name string) error {
	_, err := ImageID(ctx, name)
	return err
}

// ImageID is the id of the image that has this name now. Its errors are those of HasImage.
func ImageID(ctx context.Context, name string) (string, error) {
	if err := Available(ctx); err != nil {
		return "", err
	}
	e, err := connect(ctx)
	if err != nil {
		return "", err
	}
	defer e.Close()
	image, err := e.image(ctx, name)
	if cerrdefs.IsNotFound(err) {
		return "", fmt.Errorf("%w %s", ErrNotThere, name)
	}
	return image.ID, err
}
