// Package wire is the only place where the reference broker turns bytes into values and back:
// Kafka's framing around kmsg for clients, and the frames of one broker's messages to another. The
// core and the shell see typed values only.
//
// Everything read here comes from outside, so nothing is trusted. A length is checked before
// anything is allocated by it. A body is walked along its layout (package schema) before kmsg
// decodes it: kmsg alone believes a count of tagged fields up to 2³², and takes an array's length
// for its number of structs. Malformed bytes are an error and end the connection, as in Kafka.
//
// Files: request.go and response.go (clients), walk.go (the limits), tags.go (operation ids),
// peer.go and hello.go (brokers), body.go (kmsg values within peer frames).
package wire
