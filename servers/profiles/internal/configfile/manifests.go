package configfile

import (
	"slices"

	"soak/internal/input/yamlfile"
)

// This file combines the Kubernetes resources of several files, as kubectl apply does.

const kustomizeHint = "kubectl kustomize DIR > whole.yaml writes one file with everything"

// manifest has the resources of all files.
type manifest struct {
	path   string // of all files, for messages
	byKind map[string][]yamlfile.Node
	fileOf map[yamlfile.Node]string
}

// resources are the Kubernetes resources of a file.
func (f inputFile) resources() (all []yamlfile.Node) {
	for _, d := range f.docs {
		for _, resource := range append(d.At("items").Items(), d) { // kubectl prints several as a list
			if kind := resource.At("kind").Text(); kind != "" && kind != "List" {
				all = append(all, resource)
			}
		}
	}
	return all
}

func (r Reader) manifestNodes(files []inputFile) ([]Node, error) {
	if files == nil {
		return nil, nil
	}
	m := manifest{path: pathsOf(files), byKind: map[string][]yamlfile.Node{}, fileOf: map[yamlfile.Node]string{}}
	read := []string{r.Kind, "KafkaNodePool", "KafkaTopic", "ConfigMap", "StatefulSet", "Deployment", "Pod"}
	replacesImages := false
	for _, f := range files {
		earlier := m.byKind
		m.byKind = map[string][]yamlfile.Node{}
		for _, resource := range f.resources() {
			kind := resource.At("kind").Text()
			if kind == "Kustomization" && changesResources(resource) {
				return nil, problem(f.path, kustomizeHint, "this Kustomization changes resources, which --config does not do")
			}
			replacesImages = replacesImages || (kind == "Kustomization" && resource.Has("images"))
			at := slices.IndexFunc(earlier[kind], func(old yamlfile.Node) bool { return sameResource(old, resource) })
			if at >= 0 && slices.Contains(read, kind) {
				if old := earlier[kind][at]; !covers(resource.At("spec"), old.At("spec")) || !covers(resource.At("data"), old.At("data")) {
					return nil, problem(f.path, "leave one of them; or "+kustomizeHint, "its %s %s lacks fields of the one in %s, so it may patch that or replace it", kind, resourceName(old), m.fileOf[old])
				}
				earlier[kind] = slices.Delete(earlier[kind], at, at+1)
			}
			m.byKind[kind], m.fileOf[resource] = append(m.byKind[kind], resource), f.path
		}
		for kind, resources := range earlier {
			m.byKind[kind] = append(resources, m.byKind[kind]...)
		}
	}
	nodes, err := r.kubernetes(m)
	if err != nil {
		return nil, err
	}
	for _, f := range files {
		if f.remark != "" {
			nodes[0].assume("%s", f.remark)
		}
	}
	if replacesImages {
		nodes[0].assume("the images that the Kustomization names start with these settings")
		for i := range nodes {
			nodes[i].forgetImage()
		}
	}
	return nodes, plausible(m.path, nodes, r.mayBeBroken)
}

func changesResources(kustomization yamlfile.Node) bool {
	return slices.ContainsFunc([]string{
		"patches", "patchesStrategicMerge", "patchesJson6902", "replicas", "replacements", "configMapGenerator", "components", "transformers",
	}, kustomization.Has)
}

// sameResource compares two of one kind.
func sameResource(a, b yamlfile.Node) bool {
	return a.Has("metadata.name") && resourceName(a) == resourceName(b) && mayShareNamespace(a, b)
}

// mayShareNamespace is true for a resource without a namespace, as it may be applied to any.
func mayShareNamespace(a, b yamlfile.Node) bool {
	const namespace = "metadata.namespace"
	return !a.Has(namespace) || !b.Has(namespace) || a.At(namespace).Text() == b.At(namespace).Text()
}

// covers reports whether a later resource has every field of an earlier one. Then patching and
// replacing give the same.
func covers(later, earlier yamlfile.Node) bool {
	fields, items := later.Fields(), later.Items()
	for name, field := range earlier.Fields() {
		if !covers(fields[name], field) {
			return false
		}
	}
	for i, item := range earlier.Items() {
		if i >= len(items) || items[i].At("name").Text() != item.At("name").Text() || !covers(items[i], item) {
			return false
		}
	}
	return earlier.Null() || !later.Null()
}
