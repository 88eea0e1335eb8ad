// Package logline reads single lines of a server's log: their level, and whether a pattern matches.
// The drivers call it while a node runs, and the reports afterwards. It knows the formats of log4j,
// slog, zap, tracing and Seastar.
package logline
