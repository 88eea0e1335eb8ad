package profiles

import (
	"encoding/json"
	"slices"

	"soak/history"
	"soak/internal/input/yamlfile"
	"soak/servers/profiles/internal/configfile"
)

// differencesText keeps, as comments, what the merged settings no longer show of the user's files.
// Without it, a run from the stored settings could hold where the first one could not.
func (l *Laid) differencesText() string {
	_, lacking := l.storedPlan()
	differences := slices.Concat(l.Differences, lacking)
	if len(differences) == 0 {
		return ""
	}
	text := "\n# How these settings differ from the files that they came from. soak run --config reads this.\n"
	for _, d := range differences {
		line, _ := json.Marshal(d) // strings and booleans cannot fail
		text += configfile.RemarkPrefix + string(line) + "\n"
	}
	return text
}

func (l *Laid) readDifferences(n configfile.Node) error {
	for _, remark := range n.Remarks {
		var d history.SettingDifference
		if json.Unmarshal([]byte(remark), &d) != nil || d.Kind == "" {
			return &yamlfile.Error{File: n.Name, Msg: "a line that begins with " + configfile.RemarkPrefix + " is damaged", Hint: "restore the file, or give --config your own settings"}
		}
		l.differ(d)
	}
	return nil
}
