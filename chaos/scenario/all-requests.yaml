# Every node is a controller too, so that voters can change. docs/families.md has the rules.
name: all-requests
description: requests with freely drawn fields, also for quotas, voters and streams groups, with a kill and a restart
nodes: 3
election_interval: 1s
session_timeout: 3s
search: {families: true}
