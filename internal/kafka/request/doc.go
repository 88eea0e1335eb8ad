// Package request builds the requests of the Kafka protocol, and reads their responses. Workloads,
// faults, drivers and the probe call it, in real and in virtual time. It must send nothing: the
// caller chooses the broker and the version, waits, and retries.
//
//	req := request.CreateTopics(5000, request.NewTopic("orders", 3, 2))
//	req.ValidateOnly = true
//	err := request.Err(client.Request(ctx, req))
//
// Each request has one file, named by its key. The file has:
//
//   - a builder with the request's name. Its comment says what the request does, and which versions
//     matter to Soak. It fills in the fields of all versions, so that the caller can choose any.
//     Callers set rare fields on the result.
//   - readers, if several callers need the same part of the response.
//
// [Err] and [Codes] find the error codes of any response.
package request
