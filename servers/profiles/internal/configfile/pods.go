package configfile

import (
	"cmp"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"soak/internal/input/yamlfile"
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
	services    []yamlfile.Node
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
	var ensemble *Ensemble
	for _, owner := range podOwners(m.byKind) {
		p := pod{m.fileOf[owner], resourceName(owner), owner, cmp.Or(owner.At("spec.template.spec"), owner.At("spec")), configMaps, m.byKind["Service"]}
		for _, container := range p.spec.At("containers").Items() {
			if count++; count > mostNodes {
				return nil, problem(path, "leave those of the brokers", "it has more than %d containers", mostNodes)
			}
			ensemble = ensemble.with(p.zooKeeper(container))
			nodes, err := p.nodes(container)
			if err != nil {
				return nil, err
			}
			if all = append(all, nodes...); nodes != nil {
				break // the others are sidecars
			}
		}
	}
	all = onlyServers(all)
	for i := range all {
		all[i].ZooKeeper = ensemble
	}
	markSharedFolders(all)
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
	own, files := vars.node(p.name, imageOf(image, "")), p.mounted()
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(files)), func(name string) bool { return !isSettingsFile(name, files[name].text) })
	stateful := p.owner.At("kind").Text() == "StatefulSet"
	named := files["server.properties"].text != "" && strings.Contains(p.name+image, "kafka")
	alone := len(p.spec.At("containers").Items()) == 1
	hasNodeFile := slices.ContainsFunc(names, func(name string) bool {
		return isNodeFile(name, files[name].text) && (alone || mountsVolume(container, files[name].volume))
	})
	likely := stateful && brokerImage.MatchString(image) || named && alone || hasNodeFile
	if !isNode(own, image, command) && !likely || isOtherProgram(image, command) {
		return nil, nil
	}
	img := imageOf(image, withNamedScripts(command, files)).withBareFile(vars, p.mountsOf(container))
	img.copied = p.mayCopySettings(container, img)
	read, notes := p.filesRead(container, img, names, files)
	if err := cmp.Or(unread, p.checkScripts(command, files), p.checkMounts(container, img, names)); err != nil {
		return nil, err
	}
	if len(read) == 0 {
		read = []*containerFile{nil}
	}
	for _, file := range read {
		n, err := img.node(p.name, vars, file)
		if err != nil {
			return nil, err
		}
		for _, m := range override.FindAllStringSubmatch(command, -1) {
			v := interpolate(podReference.ReplaceAllString(m[2], "$${$1}"), vars.lookup)
			v.file = p.path
			n.set(m[1], v)
		}
		n.Secrets, n.sourced = slices.Concat(secrets, p.secretVolumes()), sourcedFile(command, files)
		n.Assumed = append(n.Assumed, notes...)
		n.Scripted = command != "" || img.copied || img.pattern == nil || vars.computeID()
		n.useImage(img, file != nil, vars, p.mountsOf(container))
		all := p.serviceLinks()
		maps.Copy(all, vars)
		n.Refusals, n.UnsetHint = img.refusalsOf(n, all), "write the value into a copy of the file; or in a broker's pod: "+describeHint
		if err := p.checkIDs(container, img, n); err != nil && n.sourced == "" && !vars.computeID() {
			return nil, err
		}
		n.readdressed = n.readdressed || (file != nil && n.Scripted)
		n.network.isolated = p.spec.At("hostNetwork").Text() != "true"
		n.dropMistyped()
		if p.mayMoveData(command, files) {
			n.defaultFolder = value{}
		}
		nodes = append(nodes, n)
	}
	if len(nodes) == 1 {
		nodes[0].Pools = nodes[0].pool(p.replicas(), nodes[0].storage(Ephemeral))
	}
	return nodes, nil
}

func (p pod) replicas() string { return cmp.Or(p.owner.At("spec.replicas").Text(), "1") }

// zooKeeper describes a container that runs ZooKeeper; nil for any other.
func (p pod) zooKeeper(container yamlfile.Node) *Ensemble {
	vars, _, _ := p.environment(container)
	n := Node{Name: p.name, mounts: p.mountsOf(container)}
	return zooKeeperPool(n, container.At("image").Text(), commandOf(container), p.replicas(), vars, Ephemeral)
}

// withNamedScripts appends the scripts of ConfigMaps that a command names.
func withNamedScripts(command string, files map[string]mountedFile) string {
	whole := command
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if !isSettingsFile(name, files[name].text) && strings.Contains(command, "/"+name) {
			whole += "\n" + scriptComment.ReplaceAllString(files[name].text, "")
		}
	}
	return whole
}

// mayCopySettings reports whether an init container can put a file where the image reads one.
func (p pod) mayCopySettings(container yamlfile.Node, img image) bool {
	mounts := p.mountsOf(container)
	return p.spec.Has("initContainers") && slices.ContainsFunc(mounts, func(m mount) bool { return img.placesIn(m, mounts) != nil })
}

// filesRead picks the files that may reach Kafka from those of the pod. The notes name the others.
func (p pod) filesRead(container yamlfile.Node, img image, names []string, files map[string]mountedFile) (read []*containerFile, notes []string) {
	var exact, named, possible []*containerFile
	for _, name := range names {
		f := &containerFile{name: pathOf(container, name, files[name]), origin: files[name].file, raw: []byte(files[name].text)}
		switch {
		case slices.ContainsFunc(img.files, func(own imageFile) bool { return own.path == f.name }):
			exact = append(exact, f)
		case path.IsAbs(f.name) && strings.Contains(formatCommand.ReplaceAllString(img.command, ""), f.name):
			named = append(named, f)
		case img.copied || img.mayRead(f.name) || namesFolder(img.command, path.Dir(f.name)):
			possible = append(possible, f)
		}
	}
	if len(possible) > 1 { // one may be only for kafka-storage.sh format
		possible = slices.DeleteFunc(possible, func(f *containerFile) bool { return strings.Contains(path.Base(f.name), "format") })
	}
	for _, read = range [][]*containerFile{exact, named, possible} {
		if len(read) > 0 {
			break
		}
	}
	for _, name := range names {
		inside := pathOf(container, name, files[name])
		if !slices.ContainsFunc(read, func(f *containerFile) bool { return f.name == inside }) {
			notes = append(notes, img.ignores(inside))
		}
	}
	return read, notes
}

var formatCommand = regexp.MustCompile(`kafka-storage(\\\n|[^\n;&|])*`)

// namesFolder reports whether a command names a folder itself, or any of its files by a pattern.
func namesFolder(command, folder string) bool {
	return slices.ContainsFunc([]string{" ", ";", `"`, "\n", "/ ", "/.", "/*", "/$"}, func(next string) bool {
		return path.IsAbs(folder) && strings.Contains(command, folder+next)
	})
}

// pathOf is where a container has a file of a ConfigMap; the file's name if it does not mount it.
func pathOf(container yamlfile.Node, name string, f mountedFile) string {
	for _, m := range container.At("volumeMounts").Items() {
		switch sub := m.At("subPath").Text(); {
		case m.At("name").Text() != f.volume:
		case sub == "":
			return path.Join(m.At("mountPath").Text(), name)
		case sub == name:
			return m.At("mountPath").Text()
		}
	}
	return name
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
func (p pod) checkMounts(container yamlfile.Node, img image, found []string) error {
	for _, entry := range container.At("volumeMounts").Items() {
		m := mount{target: entry.At("mountPath").Text()}
		isRead := img.placesIn(m, []mount{m}) != nil
		looksSo := mountedSettings.MatchString(m.target)
		if len(found) > 0 || !(isRead && img.direct || looksSo && (isRead || img.mayRead(m.target))) {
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

// lasts reports whether a volume outlives its pod.
func lasts(volume yamlfile.Node) bool {
	for kind := range volume.Fields() {
		if !slices.Contains([]string{"name", "emptyDir", "ephemeral", "configMap", "secret", "projected", "downwardAPI"}, kind) {
			return true
		}
	}
	return false
}

// mountsOf lists the volumes of a container, the deepest first.
func (p pod) mountsOf(container yamlfile.Node) (mounts []mount) {
	volumes := map[string]mount{}
	for _, volume := range p.spec.At("volumes").Items() {
		m := mount{kind: scratchVolume}
		if volume.Has("hostPath") {
			m = mount{kind: hostVolume, source: volume.At("hostPath.path").Text(), outside: true}
		} else if lasts(volume) {
			m = mount{source: volume.At("persistentVolumeClaim.claimName").Text()}
		}
		volumes[volume.At("name").Text()] = m
	}
	for _, claim := range p.owner.At("spec.volumeClaimTemplates").Items() {
		volumes[resourceName(claim)] = mount{}
	}
	for _, entry := range container.At("volumeMounts").Items() {
		m, declared := volumes[entry.At("name").Text()]
		m.target = entry.At("mountPath").Text()
		if m.source == "" || entry.Has("subPathExpr") { // each pod may have a path of its own
			m.source, m.outside = "", false
		} else if m.kind != hostVolume {
			m.source = path.Join(p.owner.At("metadata.namespace").Text(), m.source, entry.At("subPath").Text())
		}
		if declared {
			mounts = append(mounts, m)
		}
	}
	if mounts == nil { // nothing shows where they belong
		mounts = slices.Collect(maps.Values(volumes))
	}
	return deepestFirst(mounts)
}

// texts returns a single value or the items of a list. Of items that are mappings it returns a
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
