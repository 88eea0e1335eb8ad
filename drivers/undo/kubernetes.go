package undo

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"

	"soak/drivers/kubectl"
	"soak/drivers/kubernetes"
	"soak/internal/concurrent"
)

// Namespace says where pods are. In another shell, the same names may be other pods.
type Namespace struct {
	Kubeconfig string `json:"kubeconfig,omitempty"` // as KUBECONFIG, with absolute paths
	Context    string `json:"context,omitempty"`
	Name       string `json:"namespace"`
}

// NewNamespace adds the kubeconfig files that kubectl reads in this process.
func NewNamespace(kubeContext, name string) *Namespace {
	files := filepath.SplitList(os.Getenv("KUBECONFIG"))
	if home, err := os.UserHomeDir(); len(files) == 0 && kubeContext != "" && err == nil {
		files = []string{filepath.Join(home, ".kube", "config")}
	}
	for i, file := range files {
		if whole, err := filepath.Abs(file); err == nil && file != "" {
			files[i] = whole
		}
	}
	return &Namespace{Kubeconfig: strings.Join(files, string(filepath.ListSeparator)), Context: kubeContext, Name: name}
}

func (n *Namespace) kubectl() kubectl.Client {
	return kubectl.Client{Kubeconfig: n.Kubeconfig, Context: n.Context, Namespace: n.Name}
}

type byKubectl struct{}

// commands end pauses. Rules end by themselves, and Kubernetes restarts what has ended.
func (byKubectl) commands(l List) []string {
	var all []string
	for _, b := range l.Brokers {
		if l.Kubernetes != nil {
			all = append(all, kubernetes.ResumeCommand(l.Kubernetes.kubectl(), b.Pod, b.Name))
		}
	}
	return all
}

func (byKubectl) heal(ctx context.Context, l List) error {
	if l.Kubernetes == nil {
		return errors.New("the list has pods, but no namespace")
	}
	var heals []func() error
	for _, b := range l.broken() {
		heals = append(heals, func() error { return kubernetes.HealPod(ctx, l.Kubernetes.kubectl(), l.Run, b.Pod, b.Name) })
	}
	return concurrent.All(heals)
}
