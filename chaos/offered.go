package chaos

import "errors"

// ErrNotOffered is wrapped by an Inject's error that says: the server lacks a request that the
// fault needs, and nothing was done. The run leaves the fault out.
var ErrNotOffered = errors.New("the server does not offer it")

// ErrIdle is wrapped by an Inject's error that says: the fault was in place, but the server sent
// nothing over its links, although it uses others. The fault must be healed.
var ErrIdle = errors.New("the server had nothing to send over these links")
