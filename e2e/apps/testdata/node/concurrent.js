// Handles the records of a batch concurrently. Fixed, those of one key take turns.
const { setTimeout: sleep } = require('node:timers/promises')
const { fixed, producer, consume } = require('./common')

async function forward({ key, value }) {
  await sleep(Math.random() * 20) // stands for looking up the customer
  await producer.send({ topic: 'invoices', messages: [{ key, value }] })
}

async function eachBatch({ batch }) {
  if (!fixed) return Promise.all(batch.messages.map(forward))
  const last = new Map()
  for (const message of batch.messages) {
    const key = String(message.key)
    last.set(key, (last.get(key) ?? Promise.resolve()).then(() => forward(message)))
  }
  return Promise.all(last.values())
}

producer.connect().then(() => consume({ eachBatch }))
