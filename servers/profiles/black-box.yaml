# Soak's reference broker, seen like any other server: by its responses and its log's text.
# soak selftest --black-box measures with it what Soak finds from outside.
name: black-box
software: black-box broker
description: Soak's reference broker without audit events; it takes --bug and --driver sim
set:
  soak: soak   # the program; the command line gives its own
  bug: none
ports: {client: 9092, peer: 9093}
command: ["{{.Set.soak}}", broker, --black-box, --id, "{{.ID}}", --data, "{{.Data}}", --admin-listen, "",
  --listen, "{{.Listen.client}}", --advertise, "{{.Clients}}", --peer-listen, "{{.Listen.peer}}",
  --peers, "{{range $i, $n := .Nodes}}{{if $i}},{{end}}{{$n.ID}}={{$n.Peer.peer}}{{end}}",
  --session-timeout, "{{.Session}}", --election-interval=500ms, --retention-check=500ms, --snapshot-entries=100,
  --raft-segment-bytes=4096, --cache-bytes=4096, '--bug={{if ne .Set.bug "none"}}{{.Set.bug}}{{end}}']
log:
  - {is: started, match: 'started version'}
  - {is: leader, match: 'raft role is leader in term (?P<term>\d+)'}
  - {is: resigned, match: 'raft role is follower in term (?P<term>\d+)'}
  - {is: refused, match: 'Cannot propose'}
  - {is: fatal, match: '"msg":"fatal"'}
disk:
  logs: ["logs/*/*.log", "raft/*.snap"]
  votes: [node.json, raft]
  synced: true
times: {failover: 5s, in_sync: 5s, lag: 3s, retention: 5s}
memory_growth_mib: 64
replication: 3
idempotence: true
groups: true
transactions: true
exact: true
prompt_compaction: true
side_by_side: true   # two clusters share no port, file or store
