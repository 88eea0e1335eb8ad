package profiles

import (
	"path"
	"regexp"
	"slices"

	"soak/internal/input/yamlfile"
	"soak/servers"
)

// mostCompanions leaves each an address in the run's network.
const mostCompanions = 8

var (
	// A name stands in templates, in a host name and in the name of a log.
	companionName = regexp.MustCompile(`^[a-z][a-z0-9]{0,30}$`)
	// These are the names of nodes, and of all others in the evidence of a fault.
	takenName = regexp.MustCompile(`^(n\d+|others|clients|` + servers.GatewayName + `)$`)
)

// companions reads the shared folder, the companions and the gateway.
func companions(o *yamlfile.Object, p *servers.Profile) {
	if o.Text("shared", &p.Shared, "/shared"); !folder(p.Shared) || p.Shared == p.Data {
		o.Fail("shared", "shared: /shared", "shared: %q cannot be the shared folder of containers", p.Shared)
	}
	yamlfile.List(o, "companions", "companion", &p.Companions, func(o *yamlfile.Object, c *servers.Companion) {
		o.Text("name", &c.Name, "")
		c.Ports = map[string]int{}
		program(o, c)
		switch {
		case !companionName.MatchString(c.Name) || takenName.MatchString(c.Name):
			o.Fail("name", "lower-case letters and digits, as etcd or s3; a gateway has the key gateway", "name: %q cannot be the name of a companion", c.Name)
		case slices.ContainsFunc(p.Companions, func(other servers.Companion) bool { return other.Name == c.Name }):
			o.Fail("name", "", "name: there are two companions %q", c.Name)
		case len(p.Companions) == mostCompanions:
			o.Fail("name", "", "a profile has %d companions at most", mostCompanions)
		}
	})
	o.Object(servers.GatewayName, false, func(o *yamlfile.Object) {
		c := servers.Companion{Profile: servers.Profile{Name: servers.GatewayName, Ports: map[string]int{servers.PortClient: 9092}}}
		program(o, &c)
		p.Companions = append(p.Companions, c)
	})
	if p.MetadataLog && p.Gateway() != nil {
		o.Fail("observe", "leave it out", "observe: behind a gateway, only what clients see is judged")
	}
}

// program reads how a companion is started.
func program(o *yamlfile.Object, c *servers.Companion) {
	c.Silent, c.Misused, c.Ended = true, -1, []int{0}
	o.Text("image", &c.Image, "")
	if o.Text("data", &c.Data, "/data"); !folder(c.Data) {
		o.Fail("data", "data: /data", "data: %q cannot be the data folder of a container", c.Data)
	}
	ports(o, &c.Profile)
	o.Texts("files", &c.Files)
	yamlfile.Values(o, "command", &c.Command, word)
	o.Texts("env", &c.Env)
	o.Lists("setup", &c.Setup)
	var started string
	o.Text("started", &started, "")
	match, err := regexp.Compile(started)
	switch {
	case err != nil:
		o.Fail("started", "", "started: %v", err)
	case len(c.Command) == 0 || started == "":
		o.Fail("", "command: [etcd, --data-dir, \"{{.Data}}/db\"], started: 'ready to serve'", "command and started are needed")
	case slices.ContainsFunc(c.Setup, func(words []string) bool { return len(words) == 0 }):
		o.Fail("setup", "", "setup: a command is empty")
	}
	c.Log = []servers.LogPattern{{Is: "started", Match: match}}
}

// folder reports whether a container can have a volume at a path.
func folder(at string) bool { return path.IsAbs(at) && path.Clean(at) != "/" }
