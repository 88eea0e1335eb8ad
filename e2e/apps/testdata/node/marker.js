// Skips orders that it has seen. Unless fixed, the marker and the bill are two transactions.
const { Pool } = require('pg')
const { fixed, consume } = require('./common')

const log = error => console.error(error.message)
const pool = new Pool({ connectionString: process.argv.at(-1) })
pool.on('error', log).on('connect', db => db.on('error', log))

async function bill(db, id) {
  const marker = await db.query('insert into seen values ($1) on conflict do nothing', [id])
  if (marker.rowCount > 0) await db.query('insert into ledger values ($1)', [id])
}

async function eachMessage({ message }) {
  const { id } = JSON.parse(message.value)
  const db = await pool.connect()
  try {
    if (fixed) await db.query('begin')
    await bill(db, id)
    if (fixed) await db.query('commit')
    db.release()
  } catch (error) {
    db.release(error) // closes the connection, which rolls back
    throw error
  }
}

consume({ eachMessage })
