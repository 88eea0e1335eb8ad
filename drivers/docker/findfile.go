package docker

import (
	"archive/tar"
	"context"
	"crypto/rand"
	"path"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"soak/drivers/owner"
)

// FindFile returns the name of the first wanted file in some folders of an image; "" if there is
// none, or if the engine does not show them. It starts no container.
func FindFile(ctx context.Context, image string, folders []string, wanted func(name string) bool) string {
	e, err := connect(ctx)
	if err != nil {
		return ""
	}
	defer e.Close()
	domain, err := owner.Domain()
	if err != nil {
		return ""
	}
	lock, err := owner.Acquire("try-" + strings.ToLower(rand.Text())) // as in Try
	if err != nil {
		return ""
	}
	defer func() { _ = lock.Release() }() // the end of the process releases it, too

	call, cancel := bounded(context.WithoutCancel(ctx)) // or nobody would learn the container's id
	defer cancel()
	labels := map[string]string{labelRun: lock.ID(), labelOwner: domain, labelPart: partPrepare}
	made, err := e.ContainerCreate(call, client.ContainerCreateOptions{
		Config:     &container.Config{Image: image, Entrypoint: []string{"/never-started"}, Labels: labels},
		HostConfig: &container.HostConfig{NetworkMode: "none"},
	})
	if err != nil {
		return ""
	}
	defer func() {
		call, cancel := bounded(context.WithoutCancel(ctx))
		defer cancel()
		// If that fails, soak clean finds its labels.
		_, _ = e.ContainerRemove(call, made.ID, client.ContainerRemoveOptions{Force: true, RemoveVolumes: true})
	}()
	for _, folder := range folders {
		if name := e.findIn(ctx, made.ID, folder, wanted); name != "" {
			return name
		}
	}
	return ""
}

// findIn reads a folder as a tar, as the engine has no call that only lists one.
func (e *engine) findIn(ctx context.Context, id, folder string, wanted func(name string) bool) string {
	call, cancel := bounded(ctx)
	defer cancel()
	got, err := e.CopyFromContainer(call, id, client.CopyFromContainerOptions{SourcePath: folder + "/."})
	if err != nil {
		return ""
	}
	defer got.Content.Close()
	for files := tar.NewReader(got.Content); ; {
		f, err := files.Next()
		if err != nil {
			return ""
		}
		if wanted(path.Base(f.Name)) {
			return path.Base(f.Name)
		}
	}
}
