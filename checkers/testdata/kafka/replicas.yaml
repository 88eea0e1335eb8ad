name: replicas
election_interval: 2s
session_timeout: 3s
intervals: 12
topics: [{name: orders, partitions: 1}]
workloads: {produce: {rate: 2, producers: 1, batch: 1}, replicas: {every: 1s}}
