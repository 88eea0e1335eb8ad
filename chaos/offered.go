package chaos

import "errors"

// ErrNotOffered is wrapped by an Inject's error that says: the server lacks a request that the
// fault needs, and nothing was done. The run leaves the fault out.
var ErrNotOffered = errors.New("the server does not offer it")
