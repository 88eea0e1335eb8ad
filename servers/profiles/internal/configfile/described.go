package configfile

import (
	"regexp"
	"slices"
	"strings"
)

// Lines that kafka-configs --describe prints.
var (
	describedHead  = regexp.MustCompile(`(?m)^[ \t]*(All|Dynamic|Default) configs for ([\w-]+) (.*) are:`)
	describedEntry = regexp.MustCompile(`(?m)^[ \t]*([^\s=#]+)=(.*?)[ \t]+sensitive=(?:true|false)(?:[ \t]+synonyms=\{(\w*))?`)
	describedPlain = regexp.MustCompile(`^[ \t]*([a-z][\w.-]*)[ \t]*=(.*)()`)
)

func isDescribed(text string) bool {
	return describedHead.MatchString(text) || describedEntry.MatchString(text)
}

// described reads the output of kafka-configs --describe, with or without --all and its headings.
func (r Reader) described(path, text string) ([]Node, error) {
	var nodes []Node
	// Lines without a heading, and the cluster's defaults, count for each broker that has no value.
	common := Node{Name: path, Settings: map[string]string{}, Live: true}
	into := common.Settings
	for i, line := range strings.Split(text, "\n") {
		switch head := describedHead.FindStringSubmatch(line); {
		case head == nil:
			if key, value, counts := r.describedSetting(line); counts {
				into[key] = value
			} else if key == "" && safetySettingIn(line) != "" {
				return nil, problemAt(path, i+1, onePerLine, "this line sets "+safetySettingIn(line)+", but not as kafka-configs prints it")
			}
		case head[2] != "broker" && head[2] != "brokers":
			return nil, problemAt(path, i+1, "a scenario's topics take theirs as configs; for the brokers': "+describeHint, "these are the settings of a "+head[2]+", not of a broker")
		case head[1] == "Default":
			into, common.DynamicOnly = common.Settings, true
		default:
			into = map[string]string{}
			nodes = append(nodes, Node{Name: "broker " + head[3], Settings: into, Live: true, DynamicOnly: head[1] == "Dynamic"})
		}
		if len(nodes) > mostNodes || len(into) > mostSettings {
			return nil, problemAt(path, i+1, "", "these are more brokers or settings than a cluster has")
		}
	}
	if nodes == nil {
		nodes = []Node{common}
	}
	for _, n := range nodes {
		for key, value := range common.Settings {
			if _, own := n.Settings[key]; !own {
				n.Settings[key] = value
			}
		}
	}
	if !slices.ContainsFunc(nodes, func(n Node) bool { return len(n.Settings) > 0 }) {
		return nil, problem(path, describeHint, "this output of kafka-configs lists no settings")
	}
	for i, n := range nodes {
		nodes[i] = nodeWith(n.Name, path, n.Settings)
		nodes[i].Live, nodes[i].DynamicOnly = true, n.DynamicOnly
		nodes[i].Listed = len(nodes) > 1
	}
	return nodes, nil
}

// describedSetting reads one line. Defaults do not count: nobody chose them, and another release
// may refuse them. The first synonym is the source of the value.
func (r Reader) describedSetting(line string) (key, value string, counts bool) {
	m := describedEntry.FindStringSubmatch(line)
	if m == nil {
		m = describedPlain.FindStringSubmatch(line) // added by hand
	}
	if m == nil {
		return "", "", false
	}
	key, value = m[1], strings.TrimSpace(m[2])
	return key, value, value != "null" && (m[3] != "DEFAULT_CONFIG" || slices.Contains(r.Always, key))
}
