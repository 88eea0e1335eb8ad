package configfile

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"soak/internal/yamlfile"
)

var (
	// safetyName finds a setting that decides about safety, however a script or a variable spells it.
	safetyName   = regexp.MustCompile(`(?im)^(?:[^#\n]|\S#+)*?(min[._]insync[._]replicas|unclean[._]leader[._]election[._]enable|[a-z._]+[._]replication[._]factor|transaction[._]state[._]log[._]min[._]isr)`)
	folderName   = regexp.MustCompile(`log\.dir|KAFKA_(CFG_)?LOG_DIR`)
	podReference = regexp.MustCompile(`\$\((\w+)\)`)
)

const podHint = "give the brokers' file of properties; or in a broker's pod: " + describeHint

// pod is the template of a StatefulSet or a Deployment, or a Pod.
type pod struct {
	path, name  string
	owner, spec yamlfile.Node
	configMaps  map[string]*configMap // of all files, by name
}

// configMap is one that a pod may use.
type configMap struct {
	file string
	data map[string]yamlfile.Node
	used bool
}

// configMap finds one by its name, and notes that it is used. A missing one has no data.
func (p pod) configMap(name yamlfile.Node) configMap {
	found := p.configMaps[name.Text()]
	if found == nil {
		return configMap{}
	}
	found.used = true
	return *found
}

// brokerPods returns the containers of a manifest that are brokers or controllers.
func (m manifest) brokerPods() (all []Node, err error) {
	path, configMaps := m.path, map[string]*configMap{}
	for _, resource := range m.byKind["ConfigMap"] {
		name := resourceName(resource)
		if configMaps[name] != nil && len(podOwners(m.byKind)) > 0 {
			return nil, problem(path, "leave one of them", "it holds two ConfigMaps %s", name)
		}
		configMaps[name] = &configMap{file: m.fileOf[resource], data: resource.At("data").Fields()}
	}
	count := 0
	for _, owner := range podOwners(m.byKind) {
		p := pod{m.fileOf[owner], resourceName(owner), owner, cmp.Or(owner.At("spec.template.spec"), owner.At("spec")), configMaps}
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
	for _, name := range slices.Sorted(maps.Keys(configMaps)) {
		if all != nil && !configMaps[name].used && configMaps[name].setsSafety() {
			all[0].assume("the ConfigMap %s does not count, as no pod of the files uses it", name)
		}
	}
	return all, nil
}

func (m configMap) setsSafety() bool {
	for key, field := range m.data {
		if safetyName.MatchString(key + "\n" + field.Text()) {
			return true
		}
	}
	return false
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
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(files)), func(name string) bool { return !isSettingsFile(name, files[name].text) })
	stateful := p.owner.At("kind").Text() == "StatefulSet"
	named := files["server.properties"].text != "" && strings.Contains(p.name+image, "kafka")
	alone := len(p.spec.At("containers").Items()) == 1
	hasNodeFile := slices.ContainsFunc(names, func(name string) bool {
		return isNodeFile(name, files[name].text) && (alone || mountsVolume(container, files[name].volume))
	})
	likely := stateful && brokerImage.MatchString(image) || named && alone || hasNodeFile
	if !isNode(own, image, command) && !likely || strings.Contains(command, "zookeeper-server-start") {
		return nil, nil
	}
	if err := cmp.Or(unread, p.checkScripts(command, files), p.checkMounts(container, names)); err != nil {
		return nil, err
	}
	own.Secrets, own.volumes = append(secrets, p.secretVolumes()...), p.lastingMounts(container)
	for _, name := range names {
		n, err := own.overFile(files[name].file, name, []byte(files[name].text), false)
		if err != nil {
			return nil, err
		}
		nodes = append(nodes, n)
	}
	if nodes == nil {
		nodes = []Node{own}
	}
	for i, n := range nodes {
		for _, m := range override.FindAllStringSubmatch(command, -1) {
			v := interpolate(podReference.ReplaceAllString(m[2], "$${$1}"), vars.lookup)
			v.file = p.path
			n.set(m[1], v)
		}
		nodes[i].sourced = sourcedFile(command, files)
		nodes[i].useImageDefaults(image, command, len(names) > 0)
		if p.mayMoveData(command, files) {
			nodes[i].defaultFolder = value{}
		}
	}
	if len(nodes) == 1 {
		nodes[0].Pools = nodes[0].pool(cmp.Or(p.owner.At("spec.replicas").Text(), "1"), p.storage(nodes[0]))
	}
	return nodes, nil
}

func mountsVolume(container yamlfile.Node, volume string) bool {
	return slices.Contains(texts(container.At("volumeMounts"), "name"), volume)
}

func commandOf(container yamlfile.Node) string {
	return strings.Join(slices.Concat(texts(container.At("command"), ""), texts(container.At("args"), "")), " ")
}

// environment reads envFrom, and env over it. It also returns the Secrets under envFrom.
func (p pod) environment(container yamlfile.Node) (vars variables, secrets []string, unread error) {
	vars = variables{}
	for _, from := range container.At("envFrom").Items() {
		name := from.At("configMapRef.name").Text()
		source := p.configMap(from.At("configMapRef.name"))
		if name == "" {
			secrets = append(secrets, from.At("secretRef.name").Text())
		} else if source.data == nil {
			unread = problem(p.path, "give its file too, with another --config", "%s takes variables from the ConfigMap %s, which is missing", p.name, name)
		}
		for key, field := range source.data {
			vars[from.At("prefix").Text()+key] = value{text: field.Text(), file: source.file}
		}
		if len(vars) > mostSettings {
			return vars, secrets, problem(p.path, "", "%s has more than %d variables", p.name, mostSettings)
		}
	}
	for _, entry := range container.At("env").Items() {
		name, ref := entry.At("name").Text(), entry.At("valueFrom.configMapKeyRef")
		source := p.configMap(ref.At("name"))
		switch field := source.data[ref.At("key").Text()]; {
		case !entry.Has("valueFrom"): // Kubernetes knows only $(NAME)
			text := strings.NewReplacer("$(", "$(", "$", "$$").Replace(entry.At("value").Text())
			vars[name] = interpolate(podReference.ReplaceAllString(text, "$${$1}"), vars.lookup)
		case field.Null():
			vars[name] = value{err: Unset(name + " is set only in the running pod")}
		default:
			vars[name] = value{text: field.Text(), file: source.file}
		}
	}
	return vars.inFile(p.path), secrets, unread
}

// mountedFile is an entry of a ConfigMap, as a file in a volume.
type mountedFile struct{ text, volume, file string }

// mounted returns the files of the pod's ConfigMaps. An init container often copies them, so it
// does not matter which container mounts them.
func (p pod) mounted() map[string]mountedFile {
	files := map[string]mountedFile{}
	for _, volume := range p.spec.At("volumes").Items() {
		for _, source := range append(volume.At("projected.sources").Items(), volume) {
			from := p.configMap(source.At("configMap.name"))
			data, items := from.data, source.At("configMap.items").Items()
			add := func(name, key string) {
				if old, twice := files[name]; twice && old.text != data[key].Text() {
					name = volume.At("name").Text() + "/" + name // checked as a script is
				}
				files[name] = mountedFile{text: data[key].Text(), volume: volume.At("name").Text(), file: from.file}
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

// scripts are the texts of a pod that may change settings when it starts, by their names.
func (p pod) scripts(command string, files map[string]mountedFile) map[string]string {
	scripts := map[string]string{}
	for name, f := range files {
		if !isSettingsFile(name, f.text) {
			scripts[name] = f.text
		}
	}
	scripts["the command"] = override.ReplaceAllString(command, "")
	for _, c := range p.spec.At("initContainers").Items() {
		scripts["the init container "+c.At("name").Text()] = commandOf(c) + "\n" + strings.Join(texts(c.At("env"), "name"), "\n")
	}
	return scripts
}

// mayMoveData reports whether a script of the pod names the setting for the folders of data.
func (p pod) mayMoveData(command string, files map[string]mountedFile) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(p.scripts(command, files))), folderName.MatchString)
}

// checkScripts refuses a pod that may change a safety setting where it cannot be read.
func (p pod) checkScripts(command string, files map[string]mountedFile) error {
	scripts := p.scripts(command, files)
	for _, name := range slices.Sorted(maps.Keys(scripts)) {
		if m := safetyName.FindStringSubmatch(scripts[name]); m != nil {
			return problem(p.path, podHint, "%s of %s may set %s in a way that cannot be read", name, p.name, m[1])
		}
	}
	return nil
}

// checkMounts refuses a container whose file of settings is not in the manifest.
func (p pod) checkMounts(container yamlfile.Node, found []string) error {
	for _, entry := range container.At("volumeMounts").Items() {
		if len(found) > 0 || !mountsSettings(mount{target: entry.At("mountPath").Text()}, commandOf(container)) {
			continue
		}
		// Without an init container, only the image's own script fills an empty folder.
		empty := slices.ContainsFunc(p.spec.At("volumes").Items(), func(v yamlfile.Node) bool {
			return v.At("name").Text() == entry.At("name").Text() && v.Has("emptyDir")
		})
		if !empty || p.spec.Has("initContainers") {
			return problem(p.path, podHint, "%s takes settings from the volume %s, and the file has no server.properties for it", p.name, entry.At("name").Text())
		}
	}
	return nil
}

// secretVolumes are the Secrets that are mounted as settings, by their names. Most hold keys.
func (p pod) secretVolumes() (names []string) {
	for _, v := range p.spec.At("volumes").Items() {
		for _, name := range append(texts(v.At("projected.sources"), "secret.name"), v.At("secret.secretName").Text()) {
			if name != "" && strings.Contains(name+v.At("name").Text(), "config") {
				names = append(names, name)
			}
		}
	}
	return names
}

// storage is ephemeral if no volume outlives the pod, or if the node's data is on none that does.
func (p pod) storage(n Node) Storage {
	has := p.owner.At("spec.volumeClaimTemplates").Items() != nil || slices.ContainsFunc(p.spec.At("volumes").Items(), lasts)
	switch {
	case !has || len(n.Unmounted()) > 0:
		return Ephemeral
	case n.persists():
		return Persistent
	}
	return 0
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
