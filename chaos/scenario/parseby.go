package scenario

// ParseBy is Parse for a server with other defaults.
func ParseBy(file string, src []byte, d Defaults) (*Scenario, error) { return parse(file, src, d) }
