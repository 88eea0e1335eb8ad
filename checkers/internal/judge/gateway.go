package judge

import "regexp"

// gatewayNode is history.GatewayNode as a word of its own, and not the beginning of "n0-1".
var gatewayNode = regexp.MustCompile(`(^|[ (\[])n0($|[ ,:;')\]]|\.( |$))`)

// callGateway names the gateway in a verdict. Checkers take it for a node, and number it.
func (v *Verdict) callGateway() {
	call := func(text *string) { *text = gatewayNode.ReplaceAllString(*text, "${1}the gateway${2}") }
	call(&v.Reason)
	for _, list := range [][]string{v.Missing, v.Situations} {
		for i := range list {
			call(&list[i])
		}
	}
	for i := range v.Excused {
		call(&v.Excused[i].Place)
		call(&v.Excused[i].Why)
		call(&v.Excused[i].Example)
	}
	for i := range v.Violations {
		call(&v.Violations[i].Sentence)
		v.Violations[i].Facts.Gateway = true
	}
}
