package configfile

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
)

// This file finds the nodes among the services of a loaded Compose project.

var (
	override = regexp.MustCompile(`--override[\s=]+["']?([\w.-]+)=["']?([^\s"';]*)`)
	// toolCommand and serverCommand tell setup jobs from nodes. Both may have the same variables.
	toolCommand   = regexp.MustCompile(`kafka-(storage|topics|configs|acls|console)[\w.-]*`)
	serverCommand = regexp.MustCompile(`server-start|docker/(run|launch)|kafka\.Kafka|\.sh\b|\bexec\b`)
	// internalCopies finds the counts of replicas for Kafka's own topics.
	internalCopies = regexp.MustCompile(`[a-z.]+\.(replication\.factor|min\.isr)=\d`)
	topicCommand   = regexp.MustCompile(`kafka-topics(\\\n|[^\n;&|])*`)
)

// service is one of a project, as its container gets it.
type service struct {
	composeService
	name    string
	command string // with its entrypoint, and the mounted scripts that these name
	vars    variables
	mounts  []mount
	unread  error // of an env file
}

func (p *project) service(name string) service {
	s := service{composeService: p.Services[name], name: name}
	s.vars, s.unread = p.variablesOf(s)
	s.mounts = p.mountsOf(s.composeService)
	s.command = p.withScripts(strings.Join(slices.Concat(s.Entrypoint, s.Command), " "), s.mounts)
	return s
}

// nodes returns the services that start, and are brokers or controllers.
func (p *project) nodes() (nodes []Node, err error) {
	var servers, others []service
	for _, name := range slices.Sorted(maps.Keys(p.Services)) {
		if s := p.service(name); p.isServer(s) {
			servers = append(servers, s)
		} else {
			others = append(others, s)
		}
	}
	profiles, notes, err := p.chooseProfiles(servers)
	if err != nil {
		return nil, err
	}
	staysOff := func(s service) bool { return !s.startsWith(profiles) }
	servers, others = slices.DeleteFunc(servers, staysOff), slices.DeleteFunc(others, staysOff)
	written := map[string]bool{} // the volumes of the other services
	var ensemble *Ensemble
	for _, s := range others {
		for _, m := range s.mounts {
			written[m.source] = m.source != ""
		}
		container := Node{Name: s.name, mounts: s.mounts, network: s.network()}
		ensemble = ensemble.with(zooKeeperPool(container, s.Image, s.command, s.replicas(), s.vars, 0))
	}
	for _, s := range servers {
		n, err := p.node(s, written)
		if err != nil {
			return nil, err
		}
		n.Assumed = append(n.Assumed, notes...)
		nodes = append(nodes, n)
	}
	nodes = onlyServers(nodes)
	for i := range nodes {
		nodes[i].Listed, nodes[i].ZooKeeper = len(nodes) > 1, ensemble
	}
	markSharedFolders(nodes)
	return nodes, nil
}

// network is not isolated if the container has another one's, or host names of its own.
func (s service) network() network {
	names := []string{s.name, s.Hostname, s.ContainerName}
	for _, joined := range s.Networks {
		names = append(names, joined.Aliases...)
	}
	return network{isolated: s.NetworkMode == "" && s.ExtraHosts == nil, names: strings.Fields(strings.ToLower(strings.Join(names, " ")))}
}

func (s service) startsWith(profiles []string) bool {
	return types.ServiceConfig{Profiles: s.Profiles}.HasProfile(profiles) && s.replicas() != "0"
}

func (s service) replicas() string { return fmt.Sprint(cmp.Or(s.Deploy.Replicas, s.Scale, any(1))) }

// chooseProfiles takes those of COMPOSE_PROFILES. If these start no node, the user names others on
// the command line, and they are known only if all nodes have one in common.
func (p *project) chooseProfiles(servers []service) (profiles, notes []string, err error) {
	chosen, _ := p.lookup("COMPOSE_PROFILES")
	profiles = strings.Fields(strings.ReplaceAll(chosen, ",", " "))
	var off, offered []string
	for _, s := range servers {
		if !s.startsWith(profiles) && s.replicas() != "0" {
			off, offered = append(off, s.name), append(offered, s.Profiles...)
		}
	}
	if off == nil {
		return profiles, nil, nil
	}
	if len(off) < len(servers) {
		return profiles, []string{"COMPOSE_PROFILES does not start " + strings.Join(off, ", ")}, nil
	}
	slices.Sort(offered)
	offered = slices.Compact(offered)
	for _, name := range offered {
		if !slices.ContainsFunc(servers, func(s service) bool { return !slices.Contains(s.Profiles, name) }) {
			return append(profiles, name), []string{"Compose starts the profile " + name}, nil
		}
	}
	return nil, nil, problem(p.paths[0], "name those that you start in COMPOSE_PROFILES, as a variable or in .env",
		"no broker starts without a profile, and the brokers have different ones: %s", strings.Join(offered, ", "))
}

func (p *project) isServer(s service) bool {
	// The missing env file of an application is no obstacle, but that of a possible broker is.
	mayBe := s.unread != nil && strings.Contains(s.name+s.Image, "kafka")
	hasFile := slices.ContainsFunc(s.mounts, holdsNodeFile)
	return isNode(s.vars.node(s.name, imageOf(s.Image, "")), s.Image, s.command) || (mayBe || hasFile) && !isOtherProgram(s.Image, s.command)
}

// isNode tells brokers and controllers from user interfaces, clients and setup jobs, which also
// have KAFKA_* variables or a broker's image.
func isNode(n Node, image, command string) bool {
	if isOtherProgram(image, command) {
		return false
	}
	return n.has(roles, "listeners", "advertised.listeners", "advertised.host.name", "min.insync.replicas", "unclean.leader.election.enable") ||
		strings.Contains(command, "kafka-server-start") ||
		command == "" && (brokerImage.MatchString(image) || n.has("node.id", "broker.id"))
}

// isOtherProgram reports whether a container starts ZooKeeper or a tool, and no node of Kafka.
func isOtherProgram(image, command string) bool {
	ofZooKeeper := zooKeeperImage.MatchString(image) && !strings.Contains(path.Base(image), "kafka")
	onlyZooKeeper := (ofZooKeeper || strings.Contains(command, "zookeeper-server-start")) && !strings.Contains(command, "kafka-server-start")
	return onlyZooKeeper || toolCommand.MatchString(command) && !serverCommand.MatchString(toolCommand.ReplaceAllString(command, ""))
}

// node reads a service that is a node of Kafka.
func (p *project) node(s service, written map[string]bool) (Node, error) {
	if s.unread != nil {
		return Node{}, s.unread
	}
	unreadable := topicCommand.ReplaceAllString(override.ReplaceAllString(s.command, ""), "")
	if key := cmp.Or(safetySettingIn(unreadable), internalCopies.FindString(unreadable)); key != "" {
		key, _, _ = strings.Cut(key, "=")
		return Node{}, problem(p.paths[0], "move it to environment; or "+describeHint, "the command of the service %s sets %s in a way that cannot be read", s.name, key)
	}
	img := imageOf(s.Image, s.command).withBareFile(s.vars, s.mounts)
	file, notes, err := p.settingsOf(s, img, written)
	if err != nil {
		return Node{}, err
	}
	n, err := img.node(s.name, s.vars, file)
	if err != nil {
		return n, err
	}
	n.Assumed = append(n.Assumed, notes...)
	p.applyOverrides(n, s)
	n.sourced = sourcedFile(s.command, nil)
	n.useImage(img, file != nil, s.vars, s.mounts)
	n.Refusals = img.refusalsOf(n, s.vars)
	if s.Build != nil {
		n.forgetImage()
	}
	if folderName.MatchString(s.command) { // it may move the data
		n.defaultFolder = value{}
	}
	n.Pools = n.pool(s.replicas(), n.storage(0))
	n.Sample = n.Settings[roles] == "" // only a quorum shows whether other hosts have more nodes
	n.Scripted, n.runnable = s.command != "" || s.vars.computeID(), s.Image != "" || s.Build != nil
	n.placed, n.network = s.Deploy.Placement != nil, s.network()
	n.dropMistyped()
	return n, nil
}

// applyOverrides gives a node the values of --override in its service's command.
func (p *project) applyOverrides(n Node, s service) {
	for _, m := range override.FindAllStringSubmatch(s.command, -1) {
		v := filledValue(m[2], nil)
		if v.err == nil { // the container's shell resolves what Compose leaves
			v = interpolate(v.text, s.vars.lookup)
		}
		for name, text := range p.inCommands {
			if text != "" && strings.Contains(m[2], text) {
				v.from = append(v.from, name)
			}
		}
		v.file = p.fileWith(s.name, m[1])
		n.set(m[1], v)
	}
}

// variablesOf lays a service's environment over its env files. A name alone passes on the
// project's variable.
func (p *project) variablesOf(s service) (variables, error) {
	own := variables{}
	for written, given := range s.Environment {
		name, _, _ := strings.Cut(written, usedMark)
		text, isSet := p.lookup(name)
		used := name
		if given != nil {
			text, used, _ = strings.Cut(*given, usedMark)
		} else if !isSet {
			text = markUnset(name)
		}
		v := filledValue(text, strings.FieldsFunc(used, func(r rune) bool { return r == ',' }))
		if strings.HasPrefix(name, plainPrefix) {
			v.file = p.fileWith(s.name, name)
		}
		own[name] = v
	}
	all, texts := variables{}, types.Mapping{}
	for _, f := range s.EnvFiles {
		if name := filledValue(f.Path, nil); name.err != nil {
			return own, problem(p.paths[0], "", "env_file: %v", name.err)
		}
		named, err := p.readEnvFile(f, texts, either(p.lookup, own.lookup))
		if err != nil {
			return own, err
		}
		for name, text := range texts {
			from, assigned := named[name]
			if _, known := all[name]; assigned || !known {
				v := filledValue(text, from)
				v.file = p.shown(f.Path)
				all[name] = v
			}
		}
	}
	maps.Copy(all, own)
	if len(all) > mostSettings {
		return own, problem(p.paths[0], "", "the service %s has more than %d variables", s.name, mostSettings)
	}
	return all, nil
}
