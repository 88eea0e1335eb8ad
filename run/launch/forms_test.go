package launch

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"soak/history"
	"soak/internal/testkit/longtest"
	"soak/servers/profiles"
)

type (
	settingValues = map[string]string
	yamlObject    = map[string]any
)

// drawnCluster has a volume at /data on each node.
type drawnCluster struct {
	common settingValues
	nodes  []settingValues // what each has of its own
}

func drawCluster(seed uint64) drawnCluster {
	r := rand.New(rand.NewPCG(seed, 0))
	pick := func(values ...string) string { return values[r.IntN(len(values))] }
	c := drawnCluster{common: settingValues{
		"min.insync.replicas":              pick("", "1", "2", "2", "3"),
		"default.replication.factor":       pick("", "2", "3", "3", "4"),
		"offsets.topic.replication.factor": pick("", "1", "3"),
		"unclean.leader.election.enable":   pick("", "true", "false"),
		"log.cleaner.enable":               pick("", "", "false"),
		"log.dirs":                         pick("", "/tmp/kafka", "/data/kafka", "/data/kafka"),
		"controller.listener.names":        "QUORUM",
	}}
	maps.DeleteFunc(c.common, func(_, value string) bool { return value == "" })
	roles := slices.Repeat([]string{"broker,controller"}, 2+r.IntN(4))
	if r.IntN(2) == 0 {
		roles = slices.Concat(slices.Repeat([]string{"broker"}, 2+r.IntN(3)), slices.Repeat([]string{"controller"}, 1+r.IntN(3)))
	}
	racked := r.IntN(3) > 0
	var voters []string
	for i, role := range roles {
		own := settingValues{"node.id": fmt.Sprint(i + 1), "process.roles": role}
		own["listeners"] = strings.NewReplacer("broker", "PLAINTEXT://:9092", "controller", "QUORUM://:9093").Replace(role)
		if racked {
			own["broker.rack"] = pick("a", "b", "c")
		}
		if role != "broker" {
			voters = append(voters, fmt.Sprintf("%d@k%[1]d:9093", i+1))
		}
		c.nodes = append(c.nodes, own)
	}
	c.common["controller.quorum.voters"] = strings.Join(voters, ",")
	return c
}

func (c drawnCluster) all(own settingValues) settingValues {
	all := maps.Clone(c.common)
	maps.Copy(all, own)
	return all
}

// outdated are the common settings with other values, for a file that a later one overrides.
func (c drawnCluster) outdated() settingValues {
	old := settingValues{}
	for key := range c.common {
		old[key] = "7"
	}
	return old
}

func asLines(s settingValues) (text string) {
	for _, key := range slices.Sorted(maps.Keys(s)) {
		text += key + "=" + s[key] + "\n"
	}
	return text
}

func asVariables(s settingValues) settingValues {
	vars := settingValues{}
	for key, value := range s {
		vars["KAFKA_"+strings.ToUpper(strings.ReplaceAll(key, ".", "_"))] = value
	}
	return vars
}

func asJSON(v any) string {
	text, _ := json.Marshal(v) // plain data cannot fail
	return string(text) + "\n"
}

func asService(s settingValues, volumes ...string) yamlObject {
	return yamlObject{"image": "apache/kafka:4.4.0", "environment": asVariables(s), "volumes": append(volumes, "./data"+s["node.id"]+":/data")}
}

func asStatefulSet(own settingValues) string {
	var env []yamlObject
	for name, value := range asVariables(own) {
		env = append(env, yamlObject{"name": name, "value": value})
	}
	return fmt.Sprintf(`kind: StatefulSet
metadata: {name: k%s}
spec:
  volumeClaimTemplates: [{metadata: {name: data}}]
  template:
    spec:
      containers:
        - image: apache/kafka:4.4.0
          volumeMounts: [{name: data, mountPath: /data}]
          envFrom: [{configMapRef: {name: common}}]
          env: %s`, own["node.id"], asJSON(env))
}

func asConfigMap(s settingValues) string {
	return asJSON(yamlObject{"kind": "ConfigMap", "metadata": yamlObject{"name": "common"}, "data": asVariables(s)})
}

// each returns a text for each node.
func (c drawnCluster) each(write func(own settingValues) string) (texts []string) {
	for _, own := range c.nodes {
		texts = append(texts, write(own))
	}
	return texts
}

func (c drawnCluster) compose(service func(own settingValues) yamlObject) string {
	services := yamlObject{}
	for _, own := range c.nodes {
		services["k"+own["node.id"]] = service(own)
	}
	return asJSON(yamlObject{"services": services})
}

// writtenForm is a cluster as the files for --config, with the rules that these cannot answer.
type writtenForm struct {
	files   []string
	unshown string
}

// forms writes the files that Compose files name with save, which returns their paths.
func (c drawnCluster) forms(save func(text string) string) map[string]writtenForm {
	const disks, places = "ephemeral-storage shared-folder", "ephemeral-storage shared-folder temporary-folder"
	// Variables alone do not show their image, and so not its defaults.
	const defaults = " unclean-default min-isr-default min-isr-topics one-replica new-topics none-to-spare two-replicas few-brokers rack-stops brokers-differ cleaner-off"
	common, outdated := asLines(c.common), asLines(c.outdated())
	oneService := func(s yamlObject) string { return asJSON(yamlObject{"services": yamlObject{"kafka": s}}) }
	sets := c.each(asStatefulSet)
	containers := ""
	if c.common["log.dirs"] != "/data/kafka" { // data in a container lasts as long as that does
		containers = disks
	}
	forms := map[string]writtenForm{
		"properties":         {c.each(func(own settingValues) string { return asLines(c.all(own)) }), disks},
		"layered properties": {slices.Concat([]string{outdated}, c.each(asLines), []string{common}), disks},
		"flat YAML":          {c.each(func(own settingValues) string { return asJSON(c.all(own)) }), places},
		"layered variables": {append(c.each(func(own settingValues) string { return asLines(asVariables(own)) }),
			asLines(asVariables(c.common))), places + defaults},
		"kafka-configs": {c.each(func(own settingValues) string {
			return "All configs for broker " + own["node.id"] + " are:\n" + strings.ReplaceAll(asLines(c.all(own)), "\n", " sensitive=false\n")
		}), disks},
		"Compose": {[]string{c.compose(func(own settingValues) yamlObject { return asService(c.all(own)) })}, containers},
		"Compose with overlays": {[]string{
			c.compose(func(own settingValues) yamlObject {
				old := c.outdated()
				old["node.id"] = own["node.id"]
				return asService(old)
			}),
			c.compose(func(own settingValues) yamlObject { return yamlObject{"environment": asVariables(own)} }),
			c.compose(func(settingValues) yamlObject { return yamlObject{"environment": asVariables(c.common)} }),
		}, containers},
		"Compose for each host": {c.each(func(own settingValues) string { return oneService(asService(c.all(own))) }), containers},
		"Compose with an overlay for each host": {append([]string{oneService(asService(c.common))}, c.each(func(own settingValues) string {
			return oneService(yamlObject{"environment": asVariables(own)})
		})...), containers},
		"Compose with a mounted file": {[]string{c.compose(func(own settingValues) yamlObject {
			return asService(own, save(common)+":/mnt/shared/config/server.properties:ro")
		})}, containers},
		"Kubernetes":       {[]string{strings.Join(append(sets, asConfigMap(c.common)), "---\n")}, ""},
		"Kubernetes split": {slices.Concat([]string{asConfigMap(c.outdated())}, sets, []string{asConfigMap(c.common)}), ""},
	}
	if containers == "" { // Strimzi chooses the folders itself
		config := maps.Clone(c.common)
		delete(config, "log.dirs")
		kafka := yamlObject{"config": config}
		if c.nodes[0]["broker.rack"] != "" {
			kafka["rack"] = yamlObject{"topologyKey": "zone"}
		}
		pools := c.each(func(own settingValues) string {
			return fmt.Sprintf("kind: KafkaNodePool\nmetadata: {name: p%s}\nspec: {replicas: 1, roles: [%s], storage: {type: persistent-claim}}", own["node.id"], own["process.roles"])
		})
		resource := asJSON(yamlObject{"apiVersion": "kafka.strimzi.io/v1", "kind": "Kafka", "spec": yamlObject{"kafka": kafka}})
		forms["Strimzi"] = writtenForm{append(pools, resource), "one-rack rack-stops rack-quorum"}
	}
	return forms
}

// expected has the outcomes of some rules, worked out without the code under test.
func (c drawnCluster) expected() map[string]bool {
	brokers, voters, inRack, racks := 0, 0, map[string]int{}, map[string]bool{}
	for _, own := range c.nodes {
		racks[own["broker.rack"]] = true
		if own["process.roles"] != "controller" {
			brokers++
		}
		if own["process.roles"] != "broker" {
			voters++
			inRack[own["broker.rack"]]++
		}
	}
	crowded := 2*slices.Max(slices.Collect(maps.Values(inRack))) >= voters
	return map[string]bool{
		"temporary-folder":  c.common["log.dirs"] != "/data/kafka",
		"ephemeral-storage": c.common["log.dirs"] != "/data/kafka",
		"min-isr-default":   c.common["min.insync.replicas"] < "2",
		"few-controllers":   voters < 3,
		"few-brokers":       brokers < 3 || brokers == 3 && c.common["default.replication.factor"] == "4",
		"rack-quorum":       crowded && voters >= 3 && len(racks) > 1,
	}
}

func TestEveryFormOfAClusterGivesTheSameFindings(t *testing.T) {
	longtest.Medium(t)
	for seed := range uint64(30) {
		dir, saved := t.TempDir(), 0
		save := func(text string) string {
			saved++
			path := filepath.Join(dir, fmt.Sprint(saved))
			if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
			return path
		}
		c := drawCluster(seed)
		unsafe, forms := c.expected(), c.forms(save)
		for _, name := range slices.Sorted(maps.Keys(forms)) {
			var paths []string
			for _, text := range forms[name].files {
				paths = append(paths, save(text))
			}
			r, err := InspectFiles(&profiles.Files{List: strings.Join(paths, ",")}, "")
			if err != nil {
				t.Fatalf("seed %d, %s: %v", seed, name, err)
			}
			for _, rule := range r.Rules {
				want, known := unsafe[rule.Kind]
				unshown := forms[name].unshown + " split-cluster wrong-address" // no cluster id or address is drawn
				mayBeOpen := rule.Missing == "the running cluster" || slices.Contains(strings.Fields(unshown), rule.Kind)
				switch open := rule.Outcome == history.RuleNotJudged; {
				case rule.Reason == "", open && !mayBeOpen, !open && known && want != (rule.Outcome == history.RuleUnsafe):
					t.Fatalf("seed %d, %s: %+v of\n%v", seed, name, rule, c)
				case !open:
					unsafe[rule.Kind] = rule.Outcome == history.RuleUnsafe
				}
			}
		}
	}
}
