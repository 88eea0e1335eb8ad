# Kafka first checks retention 30 s after its start.
name: scripted
election_interval: 2s
session_timeout: 3s
intervals: 18
topics: [{name: orders, partitions: 1}]
workloads: {produce: {rate: 2, producers: 1, batch: 1}, retries: {every: 1500ms}, retention: {every: 2s}, census: {partitions: 2}}
