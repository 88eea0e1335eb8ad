package kubectl

import (
	"context"
	"io"
	"os"
	"slices"
	"time"
)

// kubeconfig is what `kubectl config view` prints.
type kubeconfig struct {
	Current  string `json:"current-context"`
	Contexts []struct {
		Name    string
		Context struct{ User string }
	}
	Users []user
}

type user struct {
	Name string
	User struct{ Exec *struct{} }
}

func (k *kubeconfig) hasPlugin() bool {
	for _, c := range k.Contexts {
		if c.Name == k.Current {
			return slices.ContainsFunc(k.Users, func(u user) bool { return u.Name == c.Context.User && u.User.Exec != nil })
		}
	}
	return false
}

// loginWithin leaves a person time for a browser or a second factor.
const loginWithin = 5 * time.Minute

// login gives a login plugin the terminal once. All later calls run in the background, and use the
// token that it has cached. If it fails, the next call says why.
func (c Client) login(ctx context.Context) {
	if !c.plugin {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, loginWithin)
	defer cancel()
	cmd := c.Command(ctx, "get", "--raw=/version")
	cmd.SysProcAttr, cmd.Stdin, cmd.Stdout, cmd.Stderr = nil, os.Stdin, io.Discard, os.Stderr
	_ = cmd.Run()
}
