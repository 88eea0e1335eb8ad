kill:   docker kill shop-kafka-{{.ID}}
start:  docker start shop-kafka-{{.ID}}
pause:  docker pause shop-kafka-{{.ID}}
resume: docker unpause shop-kafka-{{.ID}}
brokers:
  3: {stop: docker stop shop-kafka-3}
