package checkers

// transactionRules are the checkers of transactions.
func transactionRules() []RuleEntry { return nil }
