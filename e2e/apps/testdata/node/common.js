// What the programs in this folder share. Each takes "fixed" as an argument, and its database last.
const { Kafka, Partitioners, logLevel } = require('kafkajs')

const kafka = new Kafka({ brokers: process.env.SOAK_BOOTSTRAP.split(','), logLevel: logLevel.WARN })

exports.fixed = process.argv.includes('fixed')
exports.producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner })

// consume handles orders until SIGTERM. If a handler throws, kafkajs delivers its records again.
exports.consume = async handlers => {
  const consumer = kafka.consumer({ groupId: 'billing', maxWaitTimeInMs: 500 })
  consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || process.exit(1))
  process.once('SIGTERM', () => consumer.disconnect().finally(() => process.exit()))
  await consumer.connect()
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  await consumer.run(handlers)
}
