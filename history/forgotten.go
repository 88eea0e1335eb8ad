package history

// ForgottenClient is the name of the client whose group and transactional id no coordinator knows,
// as after their expiry. Its refusals are not recorded.
const ForgottenClient = "forgotten"

// Forgotten reports whether the operation is of that client. None of them may succeed.
func (op *Operation) Forgotten() bool { return op.Client == ForgottenClient }
