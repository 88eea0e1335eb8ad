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
	brokerImage = regexp.MustCompile(`(^|/)(kafka|kafka-native|cp-kafka|cp-server|cp-enterprise-kafka|confluent-local)([:@]|$)`)
	override    = regexp.MustCompile(`--override[\s=]+["']?([\w.-]+)=["']?([^\s"';]*)`)
)

// compose is a Compose project that is being read.
type compose struct {
	paths  []string // its files, of which a later one overrides an earlier one
	path   string   // the file that is being read
	folder string   // at which relative paths start
	lookup lookupFunc
	files  map[string]yamlfile.Node // by path: all Compose files so far
	opened map[string]bool          // the absolute paths of the env files and mounted files
	// ownVariables are given as with --env-file, so .env is not read.
	ownVariables bool
}

// project returns the nodes of some files and of those that they include, unless they were seen.
func (c compose) project(paths []string, seen map[string]bool) ([]Node, error) {
	if seen[filepath.Clean(paths[0])] {
		return nil, nil
	}
	seen[filepath.Clean(paths[0])] = true
	c.paths, c.path, c.folder = paths, paths[0], filepath.Dir(paths[0])
	if len(c.serviceNames(paths...)) > mostNodes {
		return nil, problem(c.path, "", "it has more than %d services", mostNodes)
	}
	if info, err := os.Stat(c.beside(".env")); err == nil && !info.IsDir() && !c.ownVariables {
		defaults, err := c.envFile(".env", true, "")
		if err != nil {
			return nil, err
		}
		c.lookup = either(c.lookup, defaults.lookup)
	}
	included, err := c.included(seen)
	if err != nil {
		return nil, err
	}
	own, err := c.services()
	if len(included)+len(own) > mostNodes {
		return nil, problem(c.path, "", "it has more than %d services", mostNodes)
	}
	for _, n := range included {
		d, _ := c.merged(n.Name) // services has met the same error
		if len(d.vars())+len(d.command)+len(d.mounts) > 0 {
			return nil, problem(c.path, flattenHint, "it changes the included service %s", n.Name)
		}
	}
	return append(included, own...), err
}

func (c compose) serviceNames(paths ...string) []string {
	all := map[string]yamlfile.Node{}
	for _, path := range paths {
		maps.Copy(all, c.files[path].At("services").Fields())
	}
	return slices.Sorted(maps.Keys(all))
}

// services returns those of the project that are brokers or controllers.
func (c compose) services() (nodes []Node, err error) {
	var definitions []definition
	written := map[string]bool{} // the volumes of the other services
	for _, name := range c.serviceNames(c.paths...) {
		d, err := c.merged(name)
		if err != nil {
			return nil, err
		}
		n := d.vars().node(name, d.image)
		c.applyOverrides(n, d)
		// The missing env file of an application is no obstacle, but that of a possible broker is.
		if isNode(n, d.image, d.commandLine()) || d.unread != nil && strings.Contains(name+d.image, "kafka") {
			nodes, definitions = append(nodes, n), append(definitions, d)
			continue
		}
		for _, m := range d.mounts {
			written[m.source] = m.source != ""
		}
	}
	for i, d := range definitions {
		if nodes[i], err = c.service(nodes[i].Name, d, written); err != nil {
			return nil, err
		}
		nodes[i].Listed = len(nodes) > 1
	}
	return nodes, nil
}

// service reads one that is a node of Kafka.
func (c compose) service(name string, d definition, written map[string]bool) (Node, error) {
	command := d.commandLine()
	n, hasFile, err := c.withMounted(d.vars().node(name, d.image), d, written)
	if err != nil {
		return n, err
	}
	if key := safetySettingIn(override.ReplaceAllString(command, "")); key != "" {
		return n, problem(c.path, "move it to environment; or "+describeHint, "the command of the service %s sets %s in a way that cannot be read", name, key)
	}
	c.applyOverrides(n, d)
	n.sourced = sourcedFile(command, nil)
	n.useImageDefaults(d.image, command, hasFile)
	if folderName.MatchString(command) { // it may move the data
		n.defaultFolder = value{}
	}
	n.Pools = n.pool(interpolate(cmp.Or(d.replicas, "1"), c.lookup).text, n.placeData(d.mounts))
	n.Sample = n.Settings[roles] == "" // only a quorum shows whether other hosts have more nodes
	n.Scripted, n.runnable = command != "", d.runnable
	if d.optional {
		n.assume("the services that have profiles of Compose are started too")
	}
	return n, d.unread
}

// applyOverrides gives a node the values of --override in its service's command.
func (c compose) applyOverrides(n Node, d definition) {
	for _, m := range override.FindAllStringSubmatch(d.commandLine(), -1) {
		// The container's shell resolves what Compose leaves.
		v := interpolate(m[2], c.lookup)
		if v.err == nil {
			v = interpolate(v.text, d.vars().lookup)
		}
		v.file = d.commandFile
		n.set(m[1], v)
	}
}

// isNode tells brokers and controllers from user interfaces, clients and setup jobs, which also
// have KAFKA_* variables or a broker's image.
func isNode(n Node, image, command string) bool {
	return n.has(roles, "listeners", "advertised.listeners", "advertised.host.name", "min.insync.replicas", "unclean.leader.election.enable") ||
		strings.Contains(command, "kafka-server-start") ||
		command == "" && (brokerImage.MatchString(image) || n.has("node.id", "broker.id"))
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
	return vars.inFile(c.path)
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
	c.opened[absolute(c.beside(name))] = true
	if format == "raw" { // neither quotes nor $ mean anything
		vars := variables{}
		for line := range strings.Lines(decode(raw)) {
			if key, text, is := strings.Cut(strings.TrimSpace(line), "="); is {
				vars[key] = value{text: text}
			}
		}
		return vars.inFile(c.beside(name)), nil
	}
	return parseEnv(c.beside(name), decode(raw), c.lookup)
}

func (c compose) beside(name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(c.folder, name)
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
