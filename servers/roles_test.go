package servers

import "testing"

func TestAProfileHasRolesIfItsTextsAskForThem(t *testing.T) {
	for text, want := range map[string]bool{
		"{{if .Broker}}broker{{end}}": true, "{{range $n := .Controllers}}{{end}}": true,
		"{{range .Nodes}}{{.Peer.controller}}{{end}}": false, "{{.ID}} org.example.Broker": false,
	} {
		if got := (Profile{Files: map[string]string{"f": text}}).HasRoles(); got != want {
			t.Errorf("%s: %v", text, got)
		}
	}
}
