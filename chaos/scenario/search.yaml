# What soak probe --search runs. Without topics there is no load, and no fault.
name: search
description: generated sequences of requests, compared with a second server; --duration says for how long
nodes: 3
controllers: 1
election_interval: 2s
session_timeout: 3s
search: {for: 2m}
