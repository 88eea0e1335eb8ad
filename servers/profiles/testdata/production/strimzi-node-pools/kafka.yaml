# Model-written after lsst-sqre/phalanx, applications/sasquatch/charts/strimzi-kafka/templates/kafka.yaml.
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaNodePool
metadata:
  name: controllers
  labels:
    strimzi.io/cluster: orders
  annotations:
    strimzi.io/next-node-ids: "[0-9]"
spec:
  roles:
    - controller
  replicas: 3
  resources:
    requests:
      cpu: "2"
      memory: 8Gi
  storage:
    type: jbod
    volumes:
    - id: 0
      type: persistent-claim
      class: fast-ssd
      size: 30Gi
      deleteClaim: false
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaNodePool
metadata:
  name: brokers
  labels:
    strimzi.io/cluster: orders
  annotations:
    strimzi.io/next-node-ids: "[10-99]"
spec:
  roles:
    - broker
  replicas: 3
  resources:
    requests:
      cpu: "2"
      memory: 8Gi
  storage:
    type: jbod
    volumes:
    - id: 0
      type: persistent-claim
      class: fast-ssd
      size: 800Gi
      deleteClaim: false
    - id: 1
      type: persistent-claim
      class: fast-ssd
      size: 800Gi
      deleteClaim: false
---
apiVersion: kafka.strimzi.io/v1beta2
kind: Kafka
metadata:
  name: orders
  annotations:
    strimzi.io/node-pools: enabled
    strimzi.io/kraft: enabled
spec:
  kafka:
    version: "3.9.0"
    metadataVersion: 3.9-IV0
    rack:
      topologyKey: topology.kubernetes.io/zone
    authorization:
      type: simple
      superUsers:
        - orders-ops
    listeners:
      - name: plain
        type: internal
        port: 9092
        tls: false
        authentication:
          type: scram-sha-512
      - name: tls
        type: internal
        port: 9093
        tls: true
        authentication:
          type: tls
      - name: external
        type: loadbalancer
        port: 9094
        tls: true
        authentication:
          type: scram-sha-512
        configuration:
          brokerCertChainAndKey:
            secretName: orders-public
            certificate: chain.crt
            key: private.key
          brokers:
            - broker: 10
              advertisedHost: orders-10.example.com
              advertisedPort: 9094
            - broker: 11
              advertisedHost: orders-11.example.com
              advertisedPort: 9094
            - broker: 12
              advertisedHost: orders-12.example.com
              advertisedPort: 9094
    config:
      default.replication.factor: 3
      min.insync.replicas: 2
      offsets.topic.replication.factor: 3
      transaction.state.log.replication.factor: 3
      transaction.state.log.min.isr: 2
      log.retention.hours: 96
      message.max.bytes: 8388608
      replica.fetch.max.bytes: 8388608
  entityOperator:
    userOperator: {}
    topicOperator: {}
