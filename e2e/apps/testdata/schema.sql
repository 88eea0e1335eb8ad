-- Each run has a database of its own, with these tables.
create table bills (id text primary key);
create table events (id uuid primary key);
-- Nothing is unique here, so a repeated write shows.
create table ledger (order_id text not null);
create table seen (id text primary key);
create table offsets (partition int primary key, next bigint not null);
create table outbox (position bigserial primary key, order_id text not null, leased_until timestamptz);
create table halves (id text primary key, ordered boolean not null, paid boolean not null);
create table relay as select 0::bigint as position;
