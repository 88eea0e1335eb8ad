package configfile

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"soak/internal/yamlfile"
	"soak/workloads/connect/properties"
)

var (
	// safetyName finds a setting that decides about safety, however a script or a variable spells it.
	safetyName   = regexp.MustCompile(`(?im)^(?:[^#\n]|\S#+)*?(min[._]insync[._]replicas|unclean[._]leader[._]election[._]enable|[a-z._]+[._]replication[._]factor|transaction[._]state[._]log[._]min[._]isr)`)
	podReference = regexp.MustCompile(`\$\((\w+)\)`)
)

const podHint = "give the brokers' file of properties; or in a broker's pod: " + describeHint

// pod is the template of a StatefulSet or a Deployment, or a Pod.
type pod struct {
	path, name  string
	owner, spec yamlfile.Node
	configMaps  map[string]yamlfile.Node // of the whole file: their data, by name
}

// brokerPods returns the containers of a manifest that are brokers or controllers.
func brokerPods(path string, byKind map[string][]yamlfile.Node) (all []Node, err error) {
	configMaps := map[string]yamlfile.Node{}
	for _, m := range byKind["ConfigMap"] {
		if _, twice := configMaps[resourceName(m)]; twice && len(podOwners(byKind)) > 0 {
			return nil, problem(path, "leave one of them", "it holds two ConfigMaps %s", resourceName(m))
		}
		configMaps[resourceName(m)] = m.At("data")
	}
	count := 0
	for _, owner := range podOwners(byKind) {
		p := pod{path, resourceName(owner), owner, cmp.Or(owner.At("spec.template.spec"), owner.At("spec")), configMaps}
		for _, container := range p.spec.At("containers").Items() {
			if count++; count > mostNodes {
				return nil, problem(path, "leave those of the brokers", "it has more than %d containers", mostNodes)
			}
			nodes, err := p.nodes(container)
			if err != nil {
				return nil, err
			}
			if all = append(all, nodes...); nodes != nil {
				break // the others are sidecars
			}
		}
	}
	return all, nil
}

// podOwners are the resources that have pods. kubectl also lists the pods of a StatefulSet.
func podOwners(byKind map[string][]yamlfile.Node) []yamlfile.Node {
	return slices.DeleteFunc(slices.Concat(byKind["StatefulSet"], byKind["Deployment"], byKind["Pod"]), func(r yamlfile.Node) bool {
		owned := r.At("kind").Text() == "Pod" && r.Has("metadata.ownerReferences") && len(byKind["StatefulSet"])+len(byKind["Deployment"]) > 0
		return owned || r.At("spec.replicas").Text() == "0"
	})
}

// nodes reads a container; nil if it is no node of Kafka. With several files of settings, a script
// chooses, so each is a node.
func (p pod) nodes(container yamlfile.Node) (nodes []Node, err error) {
	image, command := container.At("image").Text(), commandOf(container)
	vars, secrets, unread := p.environment(container)
	own, files := vars.node(p.name, image), p.mounted()
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(files)), func(name string) bool { return !settingsFile.MatchString(name) })
	stateful := p.owner.At("kind").Text() == "StatefulSet"
	likely := stateful && brokerImage.MatchString(image) || files["server.properties"] != "" &&
		strings.Contains(p.name+image, "kafka") && len(p.spec.At("containers").Items()) == 1
	if !isNode(own, image, command) && !likely || strings.Contains(command, "zookeeper-server-start") {
		return nil, nil
	}
	if err := cmp.Or(unread, p.checkScripts(command, files), p.checkMounts(container, names)); err != nil {
		return nil, err
	}
	own.Secrets, own.volumes = append(secrets, p.secretVolumes()...), p.lastingMounts(container)
	for _, name := range names {
		n, err := p.withFile(own, name, files[name])
		if err != nil {
			return nil, err
		}
		nodes = append(nodes, n)
	}
	if nodes == nil {
		nodes = []Node{own}
	}
	for _, n := range nodes {
		for _, m := range override.FindAllStringSubmatch(command, -1) {
			v := interpolate(podReference.ReplaceAllString(m[2], "$${$1}"), vars.lookup)
			n.Settings[m[1]], n.Unresolved[m[1]], n.From[m[1]] = v.text, v.err, v.from
		}
	}
	if len(nodes) == 1 {
		nodes[0].Pools = nodes[0].pool(cmp.Or(p.owner.At("spec.replicas").Text(), "1"), p.storage(nodes[0]))
	}
	return nodes, nil
}

func commandOf(container yamlfile.Node) string {
	return strings.Join(slices.Concat(texts(container.At("command"), ""), texts(container.At("args"), "")), " ")
}

// environment reads envFrom, and env over it. It also returns the Secrets under envFrom.
func (p pod) environment(container yamlfile.Node) (vars variables, secrets []string, unread error) {
	vars = variables{}
	for _, from := range container.At("envFrom").Items() {
		name := from.At("configMapRef.name").Text()
		data, given := p.configMaps[name]
		if name == "" {
			secrets = append(secrets, from.At("secretRef.name").Text())
		} else if !given {
			unread = problem(p.path, "add it to the file", "%s takes variables from the ConfigMap %s, which is missing", p.name, name)
		}
		for key, field := range data.Fields() {
			vars[from.At("prefix").Text()+key] = value{text: field.Text()}
		}
		if len(vars) > mostSettings {
			return vars, secrets, problem(p.path, "", "%s has more than %d variables", p.name, mostSettings)
		}
	}
	for _, entry := range container.At("env").Items() {
		name, ref := entry.At("name").Text(), entry.At("valueFrom.configMapKeyRef")
		switch field := p.configMaps[ref.At("name").Text()].Fields()[ref.At("key").Text()]; {
		case !entry.Has("valueFrom"): // Kubernetes knows only $(NAME)
			text := strings.NewReplacer("$(", "$(", "$", "$$").Replace(entry.At("value").Text())
			vars[name] = interpolate(podReference.ReplaceAllString(text, "$${$1}"), vars.lookup)
		case field.Null():
			vars[name] = value{err: Unset(name + " is set only in the running pod")}
		default:
			vars[name] = value{text: field.Text()}
		}
	}
	return vars, secrets, unread
}

// mounted returns the files of the pod's ConfigMaps. An init container often copies them, so it
// does not matter which container mounts them.
func (p pod) mounted() map[string]string {
	files := map[string]string{}
	for _, volume := range p.spec.At("volumes").Items() {
		for _, source := range append(volume.At("projected.sources").Items(), volume) {
			data, items := p.configMaps[source.At("configMap.name").Text()].Fields(), source.At("configMap.items").Items()
			add := func(name, key string) {
				if old, twice := files[name]; twice && old != data[key].Text() {
					name = volume.At("name").Text() + "/" + name // checked as a script is
				}
				files[name] = data[key].Text()
			}
			for _, item := range items {
				if key := item.At("key").Text(); !data[key].Null() {
					add(item.At("path").Text(), key)
				}
			}
			for key := range data {
				if items == nil {
					add(key, key)
				}
			}
		}
	}
	return files
}

// checkScripts refuses a pod that may change a safety setting where it cannot be read.
func (p pod) checkScripts(command string, files map[string]string) error {
	scripts := maps.Clone(files)
	maps.DeleteFunc(scripts, func(name, _ string) bool { return settingsFile.MatchString(name) })
	scripts["the command"] = override.ReplaceAllString(command, "")
	for _, c := range p.spec.At("initContainers").Items() {
		scripts["the init container "+c.At("name").Text()] = commandOf(c) + "\n" + strings.Join(texts(c.At("env"), "name"), "\n")
	}
	for _, name := range slices.Sorted(maps.Keys(scripts)) {
		if m := safetyName.FindStringSubmatch(scripts[name]); m != nil {
			return problem(p.path, podHint, "%s of %s may set %s in a way that cannot be read", name, p.name, m[1])
		}
	}
	return nil
}

// checkMounts refuses a container whose file of settings is not in the manifest.
func (p pod) checkMounts(container yamlfile.Node, found []string) error {
	for _, mount := range container.At("volumeMounts").Items() {
		if len(found) > 0 || !mountsSettings([]string{mount.At("mountPath").Text()}, commandOf(container)) {
			continue
		}
		// Without an init container, only the image's own script fills an empty folder.
		empty := slices.ContainsFunc(p.spec.At("volumes").Items(), func(v yamlfile.Node) bool {
			return v.At("name").Text() == mount.At("name").Text() && v.Has("emptyDir")
		})
		if !empty || p.spec.Has("initContainers") {
			return problem(p.path, podHint, "%s takes settings from the volume %s, and the file has no server.properties for it", p.name, mount.At("name").Text())
		}
	}
	return nil
}

// secretVolumes are the Secrets that are mounted as settings, by their names. Most hold keys.
func (p pod) secretVolumes() (names []string) {
	for _, v := range p.spec.At("volumes").Items() {
		if name := v.At("secret.secretName").Text(); name != "" && strings.Contains(name+v.At("name").Text(), "config") {
			names = append(names, name)
		}
	}
	return names
}

// withFile lays a node's variables over a file. Some images ignore them then, so the two must agree
// about safety.
func (p pod) withFile(n Node, name, text string) (Node, error) {
	settings, err := properties.Parse([]byte(text))
	if err != nil {
		return n, problem(p.path, "", "%s of %s: %v", name, p.name, err)
	}
	for _, key := range slices.Sorted(maps.Keys(n.Settings)) {
		if safetyName.MatchString(key) && !strings.EqualFold(settings[key], n.Settings[key]) {
			return n, problem(p.path, podHint, "the variables of %s and its %s differ in %s, and only the image says which counts", p.name, name, key)
		}
	}
	maps.Copy(settings, n.Settings)
	n.Settings, n.Unresolved = settings, maps.Clone(n.Unresolved)
	return n, nil
}

// storage is ephemeral if no volume outlives the pod, or if the node's data is on none that does.
func (p pod) storage(n Node) Storage {
	has := p.owner.At("spec.volumeClaimTemplates").Items() != nil || slices.ContainsFunc(p.spec.At("volumes").Items(), lasts)
	if has && n.Unmounted() == nil {
		return Persistent
	}
	return Ephemeral
}

// lasts reports whether a volume outlives its pod.
func lasts(volume yamlfile.Node) bool {
	for kind := range volume.Fields() {
		if !slices.Contains([]string{"name", "emptyDir", "ephemeral", "configMap", "secret", "projected", "downwardAPI"}, kind) {
			return true
		}
	}
	return false
}

// lastingMounts are the folders of a container that outlive its pod.
func (p pod) lastingMounts(container yamlfile.Node) (targets []string) {
	lasting := map[string]bool{}
	for _, volume := range p.spec.At("volumes").Items() {
		lasting[volume.At("name").Text()] = lasts(volume)
	}
	for _, claim := range p.owner.At("spec.volumeClaimTemplates").Items() {
		lasting[resourceName(claim)] = true
	}
	for _, mount := range container.At("volumeMounts").Items() {
		if lasting[mount.At("name").Text()] {
			targets = append(targets, mount.At("mountPath").Text())
		}
	}
	return targets
}
