package kubectl

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"strings"

	"soak/internal/text/english"
)

// Permission is one verb of a Role's rule.
type Permission struct {
	Verb     string
	Group    string // of the API: "", "apps", "batch"
	Resource string // "pods", "pods/exec"
}

func (p Permission) String() string {
	if p.Group != "" {
		return p.Verb + " " + p.Resource + "." + p.Group
	}
	return p.Verb + " " + p.Resource
}

// Permissions are joined in messages.
type Permissions []Permission

func (ps Permissions) String() string { return english.List(ps) }

// Missing asks the API server which of these the user lacks in c.Namespace, which must be set. It
// changes nothing. It comes first, so a login plugin may prompt here.
func (c Client) Missing(ctx context.Context, wanted Permissions) (Permissions, error) {
	type attributes struct {
		Namespace   string `json:"namespace"`
		Verb        string `json:"verb"`
		Group       string `json:"group"`
		Resource    string `json:"resource"`
		Subresource string `json:"subresource"`
	}
	type review struct {
		APIVersion string `json:"apiVersion"`
		Kind       string `json:"kind"`
		Spec       struct {
			Attributes attributes `json:"resourceAttributes"`
		} `json:"spec"`
	}
	c.login(ctx)
	var asked bytes.Buffer
	for _, p := range wanted {
		r := review{APIVersion: "authorization.k8s.io/v1", Kind: "SelfSubjectAccessReview"}
		resource, sub, _ := strings.Cut(p.Resource, "/")
		r.Spec.Attributes = attributes{c.Namespace, p.Verb, p.Group, resource, sub}
		if err := json.NewEncoder(&asked).Encode(r); err != nil {
			return nil, err
		}
	}
	out, err := c.Run(ctx, &asked, "create", "--filename=-", "--validate=false", `--output=jsonpath={.status.allowed}{"\n"}`)
	if err != nil {
		return nil, err
	}
	answers := strings.Fields(string(out))
	if len(answers) != len(wanted) {
		return nil, fmt.Errorf("kubectl answered %d of %d questions about permissions", len(answers), len(wanted))
	}
	var missing Permissions
	for i, allowed := range answers {
		if allowed != "true" {
			missing = append(missing, wanted[i])
		}
	}
	return missing, nil
}
