package kubectl

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"strings"
)

// podNamespace is where a pod finds the name of its namespace.
const podNamespace = "/var/run/secrets/kubernetes.io/serviceaccount/namespace"

// WithNamespace is c with the namespace that kubectl takes where none is named. It contacts
// nothing.
func (c Client) WithNamespace(ctx context.Context) (Client, error) {
	if c.Namespace != "" {
		return c, nil
	}
	var text []byte
	var err error
	if c.Context == "" {
		text, err = os.ReadFile(podNamespace)
	} else {
		text, err = c.Run(ctx, nil, "config", "view", "--minify", "--output=jsonpath={.contexts[0].context.namespace}")
	}
	if err != nil {
		return c, fmt.Errorf("finding the default namespace: %w", err)
	}
	c.Namespace = cmp.Or(strings.TrimSpace(string(text)), "default")
	return c, nil
}
