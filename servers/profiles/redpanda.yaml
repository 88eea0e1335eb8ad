# UNTESTED: Redpanda 24.3, written from its source. Tell us whether it works.
# Texts are Go templates; docs/profiles.md says what they may name.
name: redpanda
description: "untested: Redpanda 24.3, from an image or an executable"
image: redpandadata/redpanda:v24.3.1
data: /var/lib/redpanda/data
set: {binary: "", memory: 1G}
image_set: {binary: /opt/redpanda/bin/redpanda}
needs: ["{{.Set.binary}}"]
ports: {client: 9092, peer: 33145, admin: 9644}
groups: true
transactions: true
files:
  redpanda.yaml: |
    redpanda:
      node_id: {{.ID}}
      data_directory: {{.Data}}/log
      kafka_api: {address: {{host .Listen.client}}, port: {{port .Listen.client}}}
      advertised_kafka_api: {address: {{host .Clients}}, port: {{port .Clients}}}
      rpc_server: {address: {{host .Listen.peer}}, port: {{port .Listen.peer}}}
      advertised_rpc_api: {address: {{host .Peer.peer}}, port: {{port .Peer.peer}}}
      admin: {address: {{host .Listen.admin}}, port: {{port .Listen.admin}}}
      empty_seed_starts_cluster: false
      seed_servers:
      {{- range .Nodes}}
        - {address: {{host .Peer.peer}}, port: {{port .Peer.peer}}}
      {{- end}}
      developer_mode: true      # starts on any file system. It syncs as ever: only --unsafe-bypass-fsync changes that
      crash_loop_limit: 1000    # else it refuses to start after five kills
      storage_min_free_bytes: 10485760   # else it refuses all writes below 5 GiB of free disk
command: ["{{.Set.binary}}", --redpanda-cfg, "{{.Files}}/redpanda.yaml", --smp=1, "--memory={{.Set.memory}}", --reserve-memory=0M, --overprovisioned]
log:
  - {is: started, match: 'Successfully started Redpanda!'}
  - {is: leader, match: 'redpanda/controller/0\}.* became the leader term: (?P<term>\d+)'}
  - {is: resigned, match: 'redpanda/controller/0\}.* Stepping down as leader in term'}
  - {is: fatal, match: 'Assert failure:'}
