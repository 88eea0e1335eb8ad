package checkers

// groupRules are the checkers of consumer groups.
func groupRules() []RuleEntry { return nil }
