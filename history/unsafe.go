package history

import "strings"

// UnsafeSetting is what the rules of `soak inspect` find in a user's settings of the server.
type UnsafeSetting struct {
	Kind     string `json:"kind"`               // of the finding, as soak inspect names it
	Setting  string `json:"setting"`            // KEY=VALUE
	Default  bool   `json:"default,omitempty"`  // the file does not name it, and this is the server's default
	Harm     string `json:"harm"`               // "can lose acknowledged records"
	Fix      string `json:"fix"`                // the value to set
	Scenario string `json:"scenario,omitempty"` // that shows the harm; "": no built-in one does
	From     string `json:"from,omitempty"`     // the file or the image that has the value
}

// Brief names the setting and its harm.
func (u UnsafeSetting) Brief() string {
	if u.Default {
		return "the default " + u.Setting + " " + u.Harm
	}
	return u.Setting + " " + u.Harm
}

// String adds the scenario that shows the harm, and the fix.
func (u UnsafeSetting) String() string {
	shown := "no built-in scenario shows that"
	if u.Scenario != "" {
		shown = "the scenario " + u.Scenario + " shows that"
	}
	if u.Default && u.Kind == "one-replica" { // such a run has a replica on every broker
		shown += " once the file names the setting"
	}
	return u.Brief() + "; " + shown + "; " + u.Remedy()
}

// Remedy is the fix, and where the value came from.
func (u UnsafeSetting) Remedy() string {
	if u.From == "" {
		return u.Fix
	}
	return u.Fix + " (it is from " + u.From + ")"
}

// Unexercised are settings of a user's file that could have no effect on a run.
type Unexercised struct {
	Keys     []string `json:"keys"`
	Lacks    string   `json:"lacks"`              // what the run did not have: "no transactions"
	Scenario string   `json:"scenario,omitempty"` // that has it; "": no built-in one does
}

// String names the settings, and the scenario that exercises them.
func (u Unexercised) String() string {
	text := strings.Join(u.Keys, ", ") + ": the run had " + u.Lacks
	if u.Scenario != "" {
		text += "; try the scenario " + u.Scenario
	}
	return text
}
