package configfile

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"soak/internal/yamlfile"
	"soak/workloads/connect/properties"
)

const flattenHint = "docker compose config > whole.yaml writes one file with everything"

var (
	brokerImage     = regexp.MustCompile(`(^|/)(kafka|kafka-native|cp-kafka|cp-server|cp-enterprise-kafka|confluent-local)([:@]|$)`)
	mountedSettings = regexp.MustCompile(`(server|broker|controller|kafka)\.properties(:|$)|/mnt/shared/config|/kafka/config(/kraft)?/?(:|$)`)
	override        = regexp.MustCompile(`--override[\s=]+["']?([\w.-]+)=["']?([^\s"';]*)`)
	startsWith      = regexp.MustCompile(`kafka-server-start(?:\.sh)?\s+(?:-daemon\s+)?["']?(/[^\s"';]+)`)
	defaultName     = regexp.MustCompile(`^((?:docker-)?compose)\.ya?ml$`)
	changesSettings = regexp.MustCompile(`(?m)^[^#\n]*(KAFKA_|env_file|--override|extends:|include:)`)
)

// compose is a Compose file that is being read.
type compose struct {
	path   string
	lookup lookupFunc
	files  map[string]composeFile // by path: this one, and all that were opened with it
}

// compose returns the services that are brokers or controllers.
func (r Reader) compose(path string, file composeFile) ([]Node, error) {
	c := compose{path, r.Lookup, map[string]composeFile{path: file}}
	if other := c.overrideFile(); other != "" {
		return nil, problem(path, flattenHint, "Compose lays %s over it, which has settings too", other)
	}
	nodes, err := c.project(map[string]bool{})
	if nodes == nil && err == nil {
		return nil, problem(path, "give the brokers' file of properties; or "+describeHint, "no service of this Compose file is a broker with KAFKA_* variables")
	}
	return nodes, err
}

// project returns the nodes of a file and of those that it includes, unless it was seen before.
func (c compose) project(seen map[string]bool) ([]Node, error) {
	if seen[filepath.Clean(c.path)] {
		return nil, nil
	}
	seen[filepath.Clean(c.path)] = true
	services := c.files[c.path].doc.At("services").Fields()
	if len(services) > mostNodes {
		return nil, problem(c.path, "", "it has more than %d services", mostNodes)
	}
	if info, err := os.Stat(c.beside(".env")); err == nil && !info.IsDir() {
		defaults, err := c.envFile(".env", true, "")
		if err != nil {
			return nil, err
		}
		c.lookup = either(c.lookup, defaults.lookup)
	}
	nodes, err := c.included(seen)
	if err != nil {
		return nil, err
	}
	for _, name := range slices.Sorted(maps.Keys(services)) {
		n, is, err := c.service(name)
		if err != nil {
			return nil, err
		}
		if is {
			nodes = append(nodes, n)
		}
	}
	if len(nodes) > mostNodes {
		return nil, problem(c.path, "", "it has more than %d services", mostNodes)
	}
	return nodes, nil
}

// overrideFile names the file that Compose merges without being asked, if that may change settings.
func (c compose) overrideFile() string {
	m := defaultName.FindStringSubmatch(filepath.Base(c.path))
	if m == nil {
		return ""
	}
	for _, name := range []string{m[1] + ".override.yml", m[1] + ".override.yaml"} {
		if raw, err := properties.ReadFile(c.beside(name)); err == nil && changesSettings.MatchString(decode(raw)) {
			return name
		}
	}
	return ""
}

// service reads one service, and reports whether it is a node of Kafka.
func (c compose) service(name string) (Node, bool, error) {
	d, err := c.definition(name, 0)
	if err != nil {
		return Node{}, false, err
	}
	image, vars, unread := d.image, d.ofFiles, d.unread
	maps.Copy(vars, d.own)
	n := vars.node(name, image)
	command := strings.Join(slices.Concat(d.entrypoint, d.command), " ")
	for _, m := range override.FindAllStringSubmatch(command, -1) {
		// The container's shell resolves what Compose leaves.
		v := interpolate(m[2], c.lookup)
		if v.err == nil {
			v = interpolate(v.text, vars.lookup)
		}
		n.Settings[m[1]], n.Unresolved[m[1]] = v.text, v.err
	}
	// The missing env file of an application is no obstacle, but that of a possible broker is.
	if !isNode(n, image, command) && (unread == nil || !strings.Contains(name+image, "kafka")) {
		return n, false, nil
	}
	if mountsSettings(d.mounts, command) {
		return n, false, problem(c.path, "give that file; or "+describeHint, "the service %s takes settings from a mounted file", name)
	}
	if key := safetySettingIn(override.ReplaceAllString(command, "")); key != "" {
		return n, false, problem(c.path, "move it to environment; or "+describeHint, "the command of the service %s sets %s in a way that cannot be read", name, key)
	}
	for _, mount := range d.mounts {
		n.volumes = append(n.volumes, targetOf(mount))
	}
	if n.Settings[roles] != "" { // only a quorum shows whether other hosts have more nodes
		n.Pools = n.pool(interpolate(cmp.Or(d.replicas, "1"), c.lookup).text, 0)
	}
	return n, true, unread
}

// mountsSettings reports whether a service has a mount where images look for settings, or over the
// file that its command starts Kafka with.
func mountsSettings(mounts []string, command string) bool {
	started := startsWith.FindStringSubmatch(command)
	return slices.ContainsFunc(mounts, func(mount string) bool {
		target := targetOf(mount)
		return mountedSettings.MatchString(mount) || started != nil && strings.HasPrefix(started[1]+"/", strings.TrimSuffix(target, "/")+"/")
	})
}

// isNode tells brokers and controllers from user interfaces, clients and setup jobs, which also
// have KAFKA_* variables or a broker's image.
func isNode(n Node, image, command string) bool {
	has := func(keys ...string) bool {
		return slices.ContainsFunc(keys, func(key string) bool { _, is := n.Settings[key]; return is })
	}
	return has(roles, "listeners", "advertised.listeners", "advertised.host.name", "min.insync.replicas", "unclean.leader.election.enable") ||
		strings.Contains(command, "kafka-server-start") ||
		command == "" && (brokerImage.MatchString(image) || has("node.id", "broker.id"))
}

// environment reads the map form and the list form. A name alone passes on this machine's variable.
func (c compose) environment(env yamlfile.Node) variables {
	vars := variables{}
	set := func(name, text string, given bool) {
		if !given {
			text = "$" + name
		}
		vars[strings.TrimSpace(name)] = interpolate(text, c.lookup)
	}
	for name, field := range env.Fields() {
		set(name, field.Text(), !field.Null())
	}
	for _, item := range env.Items() {
		name, text, given := strings.Cut(item.Text(), "=")
		if strings.Contains(name, "$") { // in a list, Compose interpolates names too
			whole := interpolate(item.Text(), c.lookup)
			if name, text, given = strings.Cut(whole.text, "="); given {
				vars[strings.TrimSpace(name)] = value{text: text, from: whole.from}
				continue
			}
		}
		set(name, text, given)
		for name := range item.Fields() {
			vars[name] = value{err: errors.New("in a list, Compose wants NAME=value")}
		}
	}
	return vars
}

// envFiles reads a service's env files. Later ones override earlier ones.
func (c compose) envFiles(list yamlfile.Node) (variables, error) {
	all := variables{}
	for _, entry := range append(list.Items(), list) {
		name := interpolate(cmp.Or(entry.Text(), entry.At("path").Text()), c.lookup)
		if name.err != nil {
			return all, problem(c.path, "", "env_file: %v", name.err)
		}
		if name.text == "" {
			continue
		}
		required, unsaid := yamlfile.Bool(interpolate(entry.At("required").Text(), c.lookup).text)
		vars, err := c.envFile(name.text, required || unsaid != nil, entry.At("format").Text())
		if err != nil {
			return all, err
		}
		maps.Copy(all, vars)
	}
	return all, nil
}

func (c compose) envFile(name string, required bool, format string) (variables, error) {
	raw, err := properties.ReadFile(c.beside(name))
	if err != nil && (required || !errors.Is(err, fs.ErrNotExist)) {
		return nil, problem(c.path, flattenHint, "env_file: %v", err)
	}
	if format == "raw" { // neither quotes nor $ mean anything
		vars := variables{}
		for line := range strings.Lines(decode(raw)) {
			if key, text, is := strings.Cut(strings.TrimSpace(line), "="); is {
				vars[key] = value{text: text}
			}
		}
		return vars, nil
	}
	return parseEnv(c.beside(name), decode(raw), c.lookup)
}

func (c compose) beside(name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(filepath.Dir(c.path), name)
}

// texts returns a single value or the items of a list. Of items in the long syntax it returns a
// field.
func texts(n yamlfile.Node, field string) []string {
	var out []string
	for _, item := range append(n.Items(), n) {
		if text := cmp.Or(item.Text(), item.At(field).Text()); text != "" {
			out = append(out, text)
		}
	}
	return out
}
