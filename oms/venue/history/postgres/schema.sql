-- The tables and views that `oms report export` creates. docs/postgresql.md describes them.
-- cash_views.sql has two more views. A change needs a new SCHEMA_VERSION in tables.py,
-- and a migration.

-- The single row is updated in the transaction that adds the rows up to its log index.
CREATE TABLE quorate.progress (
  schema_version integer PRIMARY KEY,
  log_index bigint NOT NULL,
  lineage text  -- The venue and its restores, as JSON (lineage.py).
);

CREATE TABLE quorate.fill_rows (
  event_seq bigint PRIMARY KEY,
  log_index bigint NOT NULL,
  time_ns bigint NOT NULL,
  time timestamptz NOT NULL,
  match_id bigint NOT NULL,
  order_seq bigint NOT NULL,
  order_id bigint NOT NULL,
  trading_date date,
  line integer NOT NULL,  -- The trade's cash movement. Those of its fee are 2 and 3 lines later.
  client_order_id text NOT NULL,
  account text NOT NULL,
  user_name text NOT NULL,
  symbol text NOT NULL,
  currency text NOT NULL,
  side text NOT NULL,
  liquidity text NOT NULL,
  quantity numeric NOT NULL,
  price numeric NOT NULL,
  value numeric NOT NULL,
  fee numeric NOT NULL,
  balance numeric NOT NULL,  -- The account's cash after the trade and before the fee.
  fee_account text,  -- NULL if no fee was paid.
  fee_account_balance numeric
);
CREATE INDEX ON quorate.fill_rows USING brin (time, trading_date) WITH (autosummarize = on);

-- The cash movements that do not follow from a fill.
CREATE TABLE quorate.cash_rows (
  log_index bigint,
  line integer,
  trading_date date,
  time_ns bigint NOT NULL,
  time timestamptz NOT NULL,
  account text NOT NULL,
  currency text NOT NULL,
  what text NOT NULL,
  amount numeric NOT NULL,
  balance numeric NOT NULL,
  match_id bigint,
  posting_key text NOT NULL,
  symbol text,  -- This column and the next three are NULL except for a dividend or delisting.
  quantity numeric,
  position numeric,
  per_share numeric,
  PRIMARY KEY (log_index, line)
);

CREATE TABLE quorate.busts (
  match_id bigint PRIMARY KEY,
  log_index bigint NOT NULL,
  time_ns bigint NOT NULL,
  time timestamptz NOT NULL
);

CREATE TABLE quorate.gaps (
  log_index bigint PRIMARY KEY,
  from_date date,
  to_date date
);

-- A restored venue uses event numbers and log indexes again, so these keys include the time.
CREATE TABLE quorate.lost_fill_rows (LIKE quorate.fill_rows, PRIMARY KEY (event_seq, time_ns));
CREATE TABLE quorate.lost_cash_rows (LIKE quorate.cash_rows, PRIMARY KEY (log_index, line, time_ns));

-- The codes are those of Side (54) in FIX.
CREATE FUNCTION quorate.exec_id(match_id bigint, side text) RETURNS text
LANGUAGE sql IMMUTABLE PARALLEL SAFE AS $$
  SELECT match_id::text || CASE side WHEN 'BUY' THEN '-1' WHEN 'SELL' THEN '-2'
    WHEN 'SELL_SHORT' THEN '-5' WHEN 'SELL_SHORT_EXEMPT' THEN '-6' END
$$;

CREATE VIEW quorate.fills AS
SELECT trading_date, f.time, account, user_name, symbol, side, quantity, price, value, currency,
  fee, liquidity, match_id, order_id, client_order_id, b.match_id IS NOT NULL AS busted,
  quorate.exec_id(match_id, side), order_seq, event_seq, f.log_index, f.time_ns
FROM quorate.fill_rows AS f LEFT JOIN quorate.busts AS b USING (match_id);

-- A second restore, from a later backup, can bring lost rows back. This view omits them.
CREATE VIEW quorate.lost_fills AS
SELECT trading_date, time, account, user_name, symbol, side, quantity, price, value, currency,
  fee, liquidity, match_id, order_id, client_order_id,
  match_id IN (SELECT match_id FROM quorate.lost_cash_rows WHERE what = 'BUST') AS busted,
  quorate.exec_id(match_id, side), order_seq, event_seq, log_index, time_ns
FROM quorate.lost_fill_rows AS l WHERE NOT EXISTS (
  SELECT FROM quorate.fill_rows AS f WHERE (f.event_seq, f.time_ns) = (l.event_seq, l.time_ns)
);
