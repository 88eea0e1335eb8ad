package apps_test

const (
	py      = "testdata/python/"
	samples = "testdata/samples/"

	databaseExample = "../../examples/app-database/"

	sink        = "--input orders"
	priced      = " --sample " + samples + "order.json"
	avro        = sink + " --sample " + samples + "order.avro"
	ordered     = copies + " --keys 6 --ordered"
	twice       = copies + " --instances 2"
	deadLetters = copies + priced + " --invalid " + samples + "invalid.json --dead-letters orders-dlq"
	joins       = "--input orders,payments --output shipments --join --key {token}" +
		" --sample orders=" + samples + "order.json --sample payments=" + samples + "payment.json"
)

// pairs are ordinary services, most as a faulty program and its correct twin. The flags describe
// the application, and never name a fault: Soak must find the bug without a hint.
var pairs = []row{
	{"shutdown", copies, kafkajs("shutdown.js"), lost, "at shutdown"},
	{"shutdown-fixed", copies, kafkajs("shutdown.js", "fixed"), holds, ""},
	{"error-handler", sink, withDatabase("bills", spring("Sink")), lost, "error handler that gives up"},
	{"error-handler-fixed", sink, withDatabase("bills", spring("Sink", "fixed")), holds, ""},
	{"workers", copies, golang("workers"), lost, "lowest unfinished offset"},
	{"workers-fixed", copies, golang("workers", "fixed"), holds, ""},
	{"read-message", sink, withDatabase("bills", golang("read-message")), lost, "commits automatically"},
	{"read-message-fixed", sink, withDatabase("bills", golang("read-message", "fixed")), holds, ""},
	{"marker", sink + once, withDatabase("ledger", kafkajs("marker.js")), lost, "marker .* in one transaction"},
	{"marker-fixed", sink + once, withDatabase("ledger", kafkajs("marker.js", "fixed")), holds, ""},
	{"dual-write", copies, withDatabase("bills", confluent(py+"dual_write.py")), lost, "use an outbox"},
	{"dual-write-fixed", copies, withDatabase("bills", confluent(py+"dual_write.py", "fixed")), holds, ""},
	{"batcher", twice, confluent(py + "batcher.py"), lost, "revoke callback, flush"},
	{"batcher-fixed", twice, confluent(py+"batcher.py", "fixed"), holds, ""},
	{"dead-letters", deadLetters, confluent(py + "dead_letters.py"), lost, "also of those to orders-dlq"},
	{"dead-letters-fixed", deadLetters, confluent(py+"dead_letters.py", "fixed"), holds, ""},
	{"own-offsets", sink + once, withDatabase("ledger", confluent(py+"own_offsets.py")), repeated, "the sink's own transaction"},
	{"own-offsets-fixed", sink + once, withDatabase("ledger", confluent(py+"own_offsets.py", "fixed")), holds, ""},
	{"concurrent", ordered, kafkajs("concurrent.js"), reordered, "one after another|await each write of a key"},
	{"concurrent-fixed", ordered, kafkajs("concurrent.js", "fixed"), holds, ""},
	{"avro-sink", avro, withDatabase("bills", confluent(py+"avro_sink.py")), lost, "commits automatically"},
	{"avro-sink-fixed", avro, withDatabase("bills", confluent(py+"avro_sink.py", "fixed")), holds, ""},
	{"charge", sink + once, withPayments(golang("charge")), repeated, "make the write idempotent"},
	{"charge-fixed", sink + once, withPayments(golang("charge", "fixed")), holds, ""},
	{"database-example", sink, withDatabase("bills", confluent(databaseExample+"faulty.py")), lost, "retry until the write succeeds"},
	{"database-example-fixed", sink, withDatabase("bills", confluent(databaseExample+"fixed.py")), holds, ""},

	// Each of these programs cites the report that it follows.
	{"uncommitted", sink, withDatabase("bills", golang("uncommitted")), lost, "retry until the write succeeds"},
	{"uncommitted-fixed", sink, withDatabase("bills", golang("uncommitted", "fixed")), holds, ""},
	{"off-by-one", copies + once, confluent(py + "off_by_one.py"), repeated, "plus one"},
	{"off-by-one-fixed", copies + once, confluent(py+"off_by_one.py", "fixed"), holds, ""},
	{"cursor", twice, withDatabase("", confluent(py+"cursor.py")), lost, ""},
	{"cursor-fixed", twice, withDatabase("", confluent(py+"cursor.py", "fixed")), holds, ""},
	{"retries", ordered, confluent(py + "retries.py"), reordered, "idempotent producer"},
	{"retries-fixed", ordered, confluent(py+"retries.py", "fixed"), holds, ""},
	{"unfenced", twice + once, spring("Unfenced"), repeated, "group metadata"},
	{"unfenced-fixed", twice + once, spring("Unfenced", "fixed"), holds, ""},

	// These do what the usual remedy asks for.
	{"seldom-commits", copies + once + " --faults zombie", golang("checkpoints"), repeated, "abort the open transaction"},
	{"writes-outside", copies + once, golang("checkpoints", "outside"),
		`(?s)no write in a transaction.*no further fault follows.*VIOLATED  app-no-duplicates`, "the producer that has the transaction"},

	// These are correct, but easy to accuse or hard to feed.
	{"leases", copies, withDatabase("bills", confluent(py+"dual_write.py", "fixed", "leases")), holds, ""},
	{"two-phase", copies + once, withFolder(golang("two-phase")), holds, ""},
	{"uuid", sink + once + " --sample " + samples + "event.json", withDatabase("events", confluent(py+"uuid_sink.py")), holds, ""},
	{"join", joins, withDatabase("", confluent(py+"join.py")), holds, ""},
	{"type-header", copies + priced + " --header __TypeId__=order", spring("Typed"), holds, ""},
	{"health-port", twice, golang("health", "127.0.0.1:{port}"), holds, ""},
}
