// Leaves its batch at SIGTERM. With eachBatchAutoResolve, kafkajs then commits the whole batch.
const { setTimeout: sleep } = require('node:timers/promises')
const { fixed, producer, consume } = require('./common')

async function eachBatch({ batch, resolveOffset, heartbeat, isRunning, isStale }) {
  for (const message of batch.messages) {
    if (!isRunning() || isStale()) break
    await sleep(20) // stands for looking up the price
    await producer.send({ topic: 'invoices', messages: [{ value: message.value }] })
    resolveOffset(message.offset)
    await heartbeat()
  }
}

producer.connect().then(() => consume({ eachBatch, eachBatchAutoResolve: !fixed }))
