#!/bin/sh
# connect.sh JARS DIR: Kafka Connect's file sink, which writes the topic orders to DIR/sink.
# It commits every 10 s instead of every 60 s, which only shortens the test.
cat >"$2/worker.properties" <<END
bootstrap.servers=$SOAK_BOOTSTRAP
key.converter=org.apache.kafka.connect.storage.StringConverter
value.converter=org.apache.kafka.connect.storage.StringConverter
offset.storage.file.filename=$2/offsets
offset.flush.interval.ms=10000
listeners=http://127.0.0.1:0
plugin.discovery=service_load
END
cat >"$2/sink.properties" <<END
name=sink
connector.class=org.apache.kafka.connect.file.FileStreamSinkConnector
topics=orders
file=$2/sink
END
exec java -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Dorg.slf4j.simpleLogger.defaultLogLevel=warn -cp "$1/*" \
  org.apache.kafka.connect.cli.ConnectStandalone "$2/worker.properties" "$2/sink.properties"
