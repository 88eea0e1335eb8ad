# Every node is a controller too, so that voters can change. docs/hunt-parts.md has the rules.
name: all-requests
description: requests with freely drawn fields, also for quotas, voters and streams groups, while a broker is unavailable, and after a restart
nodes: 3
election_interval: 1s
session_timeout: 3s
draw: [thresholds]   # so that segments have rolled and were compacted before a node loads them again
search: {families: true}
