-- The venue's history: the log as tables that any tool may read. Each table and column is explained
-- here for users, who find the columns' words in the file itself, too. docs/reports.md lists the tables.
--
-- Names that end in _e4 are whole numbers of 0.0001: prices, quantities, shares and money alike, so
-- that sums are exact. Names that end in _ns are nanoseconds since 1970, UTC. Keys are positions in
-- the log: tables that are made anew have the same ones. trading_date is yyyymmdd.
--
-- Each database stores the comments inside a statement, so their text does not change. The files
-- that they name in oms/history are in oms/venue/history.

-- How far the tables are: one row.
CREATE TABLE progress (
  one INTEGER PRIMARY KEY CHECK (one = 1),  -- always 1
  cluster_id TEXT NOT NULL,  -- the venue whose log it is
  log_index INTEGER NOT NULL,  -- every entry up to this one is in the tables
  event_seq INTEGER NOT NULL,  -- the last event up to there
  digest TEXT NOT NULL,  -- the engine's, as every node has it behind that entry
  time_ns INTEGER NOT NULL,  -- the log's time of that entry
  trading_date INTEGER NOT NULL,  -- the day that runs; 0: none does
  entry_hash TEXT NOT NULL  -- of that entry: tells whether a log is the same one; empty after a gap
) STRICT;

-- How far this release has written the tables: one row. An older release does not update it.
CREATE TABLE recorded (
  one INTEGER PRIMARY KEY CHECK (one = 1),  -- always 1
  event_seq INTEGER NOT NULL  -- the last event
) STRICT;

-- Rows of an older release, which lack the parties and the former states of orders.
CREATE TABLE migrations (
  event_seq INTEGER PRIMARY KEY,  -- the last event that the older release has written
  from_date INTEGER NOT NULL,  -- the first day that lacks an order's state at its end; 0: none
  to_date INTEGER NOT NULL,  -- the last such day
  is_tried INTEGER NOT NULL  -- 1: the log could not supply what is missing
) STRICT;

-- A part of the engine's snapshot, with which a report need not replay the whole log.
CREATE TABLE state_rows (
  part INTEGER PRIMARY KEY,  -- its place in the snapshot, from 1
  log_index INTEGER NOT NULL,  -- the last entry that the snapshot includes
  data BLOB NOT NULL  -- its bytes, as in the nodes' snapshots
) STRICT;

-- An instrument.
CREATE TABLE instruments (
  instrument_id INTEGER PRIMARY KEY,  -- its number in all tables
  symbol TEXT NOT NULL,  -- its name
  currency TEXT NOT NULL,  -- code of the currency it trades in; empty: the venue's only one
  reference_price_e4 INTEGER NOT NULL  -- the one that its price limits go by
) STRICT;

-- The ISIN that an instrument has from a day on.
CREATE TABLE isins (
  instrument_id INTEGER NOT NULL,  -- the instrument
  day INTEGER NOT NULL,  -- which of days
  isin TEXT NOT NULL,  -- its ISIN at the end of that day; empty: it has none
  PRIMARY KEY (instrument_id, day)
) STRICT, WITHOUT ROWID;

-- An account.
CREATE TABLE accounts (
  account_id INTEGER PRIMARY KEY,  -- its number in all tables
  account TEXT NOT NULL,  -- its name, or its firm if it has none
  participant_id INTEGER NOT NULL  -- the member of the venue that has it
) STRICT;

-- A session: one user by one protocol.
CREATE TABLE sessions (
  session_id INTEGER PRIMARY KEY,  -- its number in all tables
  user_name TEXT NOT NULL,  -- who logs in
  protocol TEXT NOT NULL,  -- OUCH, FIX, HTTP, ADMIN and others
  session_name TEXT NOT NULL  -- its own name, where one user has several
) STRICT;

-- A currency.
CREATE TABLE currencies (
  currency_id INTEGER PRIMARY KEY,  -- its number in all tables, from 1
  code TEXT NOT NULL  -- such as EUR; empty: the venue has one without a code
) STRICT;

-- A stretch of the log that is one trading day's, from the end of the one before.
CREATE TABLE days (
  day INTEGER PRIMARY KEY,  -- its number in the tables behind the views, from 1
  trading_date INTEGER NOT NULL,  -- 0: it has not begun
  first_seq INTEGER NOT NULL,  -- its first event
  last_seq INTEGER NOT NULL  -- its last event; of the last day: the highest number there is
) STRICT;

-- A part of the log that no longer existed. The tables continue from a snapshot after it.
CREATE TABLE gaps (
  log_index INTEGER PRIMARY KEY,  -- the last missing entry
  from_date INTEGER NOT NULL,  -- the first date that is missing or incomplete; 0: the venue's first
  to_date INTEGER NOT NULL,  -- the last such date
  history INTEGER NOT NULL  -- the number of the last restore before the snapshot; 0: none
) STRICT;

-- An order that was open at the start or the end of a gap.
CREATE TABLE gap_orders (
  first_seq INTEGER PRIMARY KEY,  -- the order
  lacks_entry INTEGER NOT NULL,  -- 1: its date and time of entry are those of the snapshot
  lacks_fills INTEGER NOT NULL,  -- 1: fills may be missing, so its fee is incomplete
  lacks_value INTEGER NOT NULL  -- 1: its value is incomplete too
) STRICT;

-- An entry of the log with events of orders.
CREATE TABLE entries (
  event_seq INTEGER PRIMARY KEY,  -- its first event
  log_index INTEGER NOT NULL,  -- its number; `oms log inspect --index` shows its commands
  time_ns INTEGER NOT NULL  -- the log's time of all its events
) STRICT;

-- What many orders, or many fills, have in common.
CREATE TABLE kinds (
  kind INTEGER PRIMARY KEY,  -- its number in order_rows and fill_rows
  side TEXT NOT NULL,  -- BUY, SELL, SELL_SHORT or SELL_SHORT_EXEMPT
  ord_type TEXT NOT NULL,  -- of orders, as are the next three
  time_in_force TEXT NOT NULL,  -- DAY, IOC, GTC and others
  status TEXT NOT NULL,  -- NEW, FILLED and others
  reason TEXT NOT NULL,  -- why it was refused, or why something of it was canceled last
  liquidity TEXT NOT NULL,  -- of fills
  is_asked_for INTEGER NOT NULL,  -- of fills: 1: by a request of the order's own session
  has_entry INTEGER NOT NULL,  -- 1: the order's row tells its acceptance, event_rows does not
  has_end INTEGER NOT NULL,  -- 1: the order's row tells its cancel, event_rows does not
  standing BLOB NOT NULL  -- all else of the order, for programs: oms/history/standings.py
) STRICT;

-- The capacity and the parties of the orders of one kind.
CREATE TABLE party_rows (
  kind INTEGER PRIMARY KEY,  -- which of kinds
  capacity TEXT NOT NULL,  -- AGENCY, PRINCIPAL, RISKLESS_PRINCIPAL or OTHER
  parties TEXT NOT NULL  -- their FIX fields, separated by bars
) STRICT;

-- What the view `orders` is made of.
CREATE TABLE order_rows (
  first_seq INTEGER PRIMARY KEY,  -- as in the view, as are all that have the same name there
  order_id INTEGER NOT NULL,  -- the last one
  place INTEGER NOT NULL,  -- so many events of its entry come before that one
  day INTEGER NOT NULL,  -- which of days
  account_id INTEGER NOT NULL,  -- whose
  instrument_id INTEGER NOT NULL,  -- what
  session_id INTEGER NOT NULL,  -- by whom
  user_ref_num INTEGER NOT NULL,  -- the session's number for it
  client_order_id TEXT NOT NULL,  -- the client's name for it
  kind INTEGER NOT NULL,  -- which of kinds
  price_e4 INTEGER,  -- its limit
  filled_e4 INTEGER NOT NULL,  -- has traded
  canceled_e4 INTEGER NOT NULL,  -- is gone
  open_e4 INTEGER NOT NULL,  -- may trade
  busted_e4 INTEGER NOT NULL,  -- was taken back
  value_e4 INTEGER NOT NULL,  -- money for what has traded
  fee_e4 INTEGER NOT NULL,  -- what that cost
  entered_seq INTEGER,  -- first event of the entry that gave it its terms, if it was replaced
  last_seq INTEGER NOT NULL,  -- the event that changed it last
  last_place INTEGER NOT NULL,  -- so many events of its entry come before that one
  fee_account_id INTEGER NOT NULL,  -- who gets its fees
  public_id INTEGER NOT NULL  -- its number in market data
) STRICT;
CREATE INDEX orders_of_account ON order_rows (account_id, day);
CREATE INDEX live_orders ON order_rows (open_e4) WHERE open_e4 > 0;
CREATE INDEX order_numbers ON order_rows (order_id);
-- oms/venue/history/reading/positions.py explains the blocks of 2^15 events.
CREATE INDEX orders_of_instrument ON order_rows (first_seq >> 15, instrument_id, account_id);
CREATE INDEX order_names ON order_rows (first_seq >> 15, client_order_id) WHERE client_order_id <> '';

-- The row of order_rows that an order had until a later day first changed the order.
CREATE TABLE former_order_rows (
  first_seq INTEGER NOT NULL,  -- as in order_rows, as are all but the last column
  order_id INTEGER NOT NULL,  -- its ID at that time
  place INTEGER NOT NULL,  -- the place of its first event
  day INTEGER NOT NULL,  -- the day of its entry
  account_id INTEGER NOT NULL,  -- its account
  instrument_id INTEGER NOT NULL,  -- its instrument
  session_id INTEGER NOT NULL,  -- its session
  user_ref_num INTEGER NOT NULL,  -- the session's number for it
  client_order_id TEXT NOT NULL,  -- its client order ID
  kind INTEGER NOT NULL,  -- which of kinds
  price_e4 INTEGER,  -- its limit
  filled_e4 INTEGER NOT NULL,  -- the filled quantity
  canceled_e4 INTEGER NOT NULL,  -- the canceled quantity
  open_e4 INTEGER NOT NULL,  -- the open quantity
  busted_e4 INTEGER NOT NULL,  -- the busted quantity
  value_e4 INTEGER NOT NULL,  -- the value of its fills
  fee_e4 INTEGER NOT NULL,  -- the fees of its fills
  entered_seq INTEGER,  -- the first event of the entry that replaced it last
  last_seq INTEGER NOT NULL,  -- its last event
  last_place INTEGER NOT NULL,  -- the place of that event
  fee_account_id INTEGER NOT NULL,  -- the account that gets its fees
  public_id INTEGER NOT NULL,  -- its number in market data
  changed_day INTEGER NOT NULL,  -- the day that changed it
  PRIMARY KEY (first_seq, changed_day)
) STRICT;

-- A rejected order whose sender was not permitted to enter orders for its account.
CREATE TABLE foreign_orders (
  first_seq INTEGER PRIMARY KEY  -- the order, which reports hide from the account's readers
) STRICT;

-- What the view `executions` is made of, and with it `trades` and the movements of trades.
CREATE TABLE fill_rows (
  event_seq INTEGER PRIMARY KEY,  -- as in the view, as are all that have the same name there
  place INTEGER NOT NULL,  -- so many events of its entry come before it
  match_id INTEGER NOT NULL,  -- the trade
  pair INTEGER NOT NULL,  -- the trade's other fill is so many events before it; 0: behind it
  first_seq INTEGER NOT NULL,  -- the order
  day INTEGER NOT NULL,  -- which of days
  account_id INTEGER NOT NULL,  -- whose
  instrument_id INTEGER NOT NULL,  -- what
  currency_id INTEGER NOT NULL,  -- for which money
  kind INTEGER NOT NULL,  -- which of kinds
  price_e4 INTEGER NOT NULL,  -- for one
  quantity_e4 INTEGER NOT NULL,  -- how many
  value_e4 INTEGER NOT NULL,  -- price by quantity
  open_e4 INTEGER NOT NULL,  -- what the order has left to trade
  fee_e4 INTEGER NOT NULL,  -- what it cost
  fee_account_id INTEGER NOT NULL,  -- who got that
  line INTEGER NOT NULL,  -- of its first movement: money, shares, the fee twice
  cash_e4 INTEGER NOT NULL,  -- what the account had behind it
  shares_e4 INTEGER NOT NULL,  -- the same of shares
  payee_e4 INTEGER NOT NULL,  -- what the fee's account had behind that; 0: there is none
  busted_seq INTEGER  -- the event that took it back
) STRICT;
CREATE INDEX fills_of_account ON fill_rows (account_id, day);
-- From 3.47 on, SQLite builds no automatic index for a join on a column that leads any index. A
-- partial index therefore must not begin with a column on which fills are joined with each other.
CREATE INDEX fills_of_match ON fill_rows (match_id, pair);
CREATE INDEX fees_of_account ON fill_rows (fee_account_id) WHERE fee_account_id > 0 AND fee_e4 <> 0;
CREATE INDEX fills_of_instrument ON fill_rows (event_seq >> 15, instrument_id, account_id, first_seq);
CREATE INDEX busted_fills ON fill_rows (first_seq + 0, busted_seq) WHERE busted_seq IS NOT NULL;

-- The IDs that an order had until an event changed them.
CREATE TABLE former_id_rows (
  first_seq INTEGER NOT NULL,  -- the order
  event_seq INTEGER NOT NULL,  -- the event, which is usually a replace
  order_id INTEGER NOT NULL,  -- the order ID before the event
  client_order_id TEXT NOT NULL,  -- the client order ID before the event
  PRIMARY KEY (first_seq, event_seq)
) STRICT, WITHOUT ROWID;
CREATE INDEX former_names ON former_id_rows (first_seq >> 15, client_order_id)
  WHERE client_order_id <> '';

-- The session and the parties that an order had until an event changed them.
CREATE TABLE former_party_rows (
  first_seq INTEGER NOT NULL,  -- the order
  event_seq INTEGER NOT NULL,  -- the event, which is usually a replace
  session_id INTEGER NOT NULL,  -- the session before the event
  parties TEXT NOT NULL,  -- the parties before the event
  PRIMARY KEY (first_seq, event_seq)
) STRICT, WITHOUT ROWID;

-- The session whose request caused an order's event, if `is_asked_for` does not show that session.
CREATE TABLE asker_rows (
  event_seq INTEGER PRIMARY KEY,  -- the replace, fill or cancel
  session_id INTEGER NOT NULL  -- the session
) STRICT;

-- A rejected replace or cancel of an open order. Its row in event_rows has 0 for all amounts.
CREATE TABLE rejected_change_rows (
  event_seq INTEGER PRIMARY KEY,  -- the event CANCEL_REJECTED
  session_id INTEGER NOT NULL,  -- the session whose request it was
  client_order_id TEXT NOT NULL,  -- the ID of the request, or else that of the order
  price_e4 INTEGER,  -- the requested limit; none: the request has none
  quantity_e4 INTEGER,  -- the requested total quantity; none: the request has none
  open_e4 INTEGER NOT NULL  -- the open quantity of the order
) STRICT;

-- An order that changed on a later day than that of its entry.
CREATE TABLE overnight_rows (
  day INTEGER NOT NULL,  -- the day on which it traded
  first_seq INTEGER NOT NULL,  -- the order
  account_id INTEGER NOT NULL,  -- its account
  instrument_id INTEGER NOT NULL,  -- its instrument
  PRIMARY KEY (day, first_seq)
) STRICT, WITHOUT ROWID;
CREATE INDEX overnight_of_account ON overnight_rows (day, account_id, first_seq);
CREATE INDEX overnight_of_instrument ON overnight_rows (day, instrument_id, first_seq);

-- The totals of an instrument's trading day, without the trades that were busted on that day.
CREATE TABLE market_rows (
  trading_date INTEGER NOT NULL,  -- the day
  instrument_id INTEGER NOT NULL,  -- the instrument
  open_seq INTEGER NOT NULL,  -- the second fill of the first trade
  close_seq INTEGER NOT NULL,  -- the second fill of the last trade
  high_e4 INTEGER NOT NULL,  -- the highest price
  low_e4 INTEGER NOT NULL,  -- the lowest price
  volume_e4 INTEGER,  -- the total quantity; none: it exceeds 64 bits
  value_e4 INTEGER,  -- the total value; none: it exceeds 64 bits
  trades INTEGER NOT NULL,  -- the number of trades
  PRIMARY KEY (trading_date, instrument_id)
) STRICT, WITHOUT ROWID;

-- What happened to an order besides: neither its row nor its fills tell it.
CREATE TABLE event_rows (
  first_seq INTEGER NOT NULL,  -- as in `order_events`, as are all others
  event_seq INTEGER NOT NULL,  -- the event
  place INTEGER NOT NULL,  -- so many events of its entry come before it
  order_id INTEGER NOT NULL,  -- the order's number at that moment
  what TEXT NOT NULL,  -- ACCEPTED, REPLACED and others
  reason TEXT NOT NULL,  -- why
  price_e4 INTEGER NOT NULL,  -- the order's limit
  quantity_e4 INTEGER NOT NULL,  -- how much
  open_e4 INTEGER NOT NULL,  -- what is left to trade
  is_asked_for INTEGER NOT NULL,  -- 1: by its own session
  explanation TEXT NOT NULL,  -- why, in a sentence; or its other terms
  PRIMARY KEY (first_seq, event_seq)
) STRICT, WITHOUT ROWID;
CREATE INDEX later_order_numbers ON event_rows (order_id) WHERE what IN ('ACCEPTED', 'REPLACED');
CREATE INDEX gap_order_numbers ON event_rows (order_id) WHERE what = 'GAP';

-- A movement of money or shares that is of no trade, or takes one back.
CREATE TABLE move_rows (
  log_index INTEGER NOT NULL,  -- as in `movements`, as are all that have the same name there
  line INTEGER NOT NULL,  -- which movement of that entry
  day INTEGER NOT NULL,  -- which of days
  time_ns INTEGER NOT NULL,  -- when
  account_id INTEGER NOT NULL,  -- whose
  currency_id INTEGER NOT NULL,  -- which money; 0: it is shares
  instrument_id INTEGER NOT NULL,  -- which shares; 0: it is money
  amount_e4 INTEGER NOT NULL,  -- how much
  balance_e4 INTEGER NOT NULL,  -- what is there behind it
  what TEXT NOT NULL,  -- DEPOSIT and others
  match_id INTEGER NOT NULL,  -- the trade that is taken back
  posting_key TEXT NOT NULL,  -- the administrator's
  PRIMARY KEY (log_index, line)
) STRICT, WITHOUT ROWID;
CREATE INDEX moves_of_account ON move_rows (account_id);
CREATE INDEX moves_of_day ON move_rows (account_id, day);

-- What the view `phases` is made of.
CREATE TABLE phase_rows (
  event_seq INTEGER PRIMARY KEY,  -- as in the view, as are all others
  instrument_id INTEGER NOT NULL,  -- which one
  time_ns INTEGER NOT NULL,  -- when
  phase TEXT NOT NULL  -- which phase
) STRICT;

-- What an account has of a currency, by trading days.
CREATE TABLE balances (
  trading_date INTEGER NOT NULL,  -- a day that is over; 0: now
  account_id INTEGER NOT NULL,  -- whose
  currency_id INTEGER NOT NULL,  -- which money
  opening_e4 INTEGER NOT NULL,  -- as the day began
  cash_e4 INTEGER NOT NULL,  -- as the day ended
  hold_e4 INTEGER NOT NULL,  -- how much of that is kept for live orders
  PRIMARY KEY (trading_date, account_id, currency_id)
) STRICT, WITHOUT ROWID;

-- The rows behind the view `positions`.
CREATE TABLE position_rows (
  trading_date INTEGER NOT NULL,  -- a day that is over; 0: now
  account_id INTEGER NOT NULL,  -- whose
  instrument_id INTEGER NOT NULL,  -- which shares
  opening_e4 INTEGER NOT NULL,  -- shares as the day began
  quantity_e4 INTEGER NOT NULL,  -- shares as the day ended
  cost_e4 INTEGER NOT NULL,  -- what these shares have cost
  realised_e4 INTEGER NOT NULL,  -- profit of what was sold
  unrealised_e4 INTEGER NOT NULL,  -- of a day that is over; the view computes the present one
  PRIMARY KEY (trading_date, account_id, instrument_id)
) STRICT, WITHOUT ROWID;

-- The price at which an instrument's present positions are valued.
CREATE TABLE mark_rows (
  instrument_id INTEGER PRIMARY KEY,  -- the instrument
  unit_e4 INTEGER NOT NULL,  -- its smallest quantity
  value_e4 INTEGER NOT NULL  -- the value of that quantity; 0: there is no price
) STRICT;

-- What all accounts together must have, by the engine's own count: deposits less withdrawals.
CREATE TABLE issued (
  currency_id INTEGER NOT NULL,  -- which money; 0: it is shares
  instrument_id INTEGER NOT NULL,  -- which shares; 0: it is money
  issued_e4 INTEGER NOT NULL,  -- how much
  PRIMARY KEY (currency_id, instrument_id)
) STRICT, WITHOUT ROWID;

-- An administrator's command.
CREATE TABLE admin (
  log_index INTEGER NOT NULL,  -- the entry that has it
  place INTEGER NOT NULL,  -- which command of that entry, from 0
  time_ns INTEGER NOT NULL,  -- when
  session_id INTEGER NOT NULL,  -- who gave it; 0: the configuration, as the venue was made
  command TEXT NOT NULL,  -- its name, such as DEPOSIT_CASH
  result TEXT NOT NULL,  -- APPLIED, why it was refused, or NOT_APPLIED: another one of its act was
  fields TEXT NOT NULL,  -- its values as JSON, without salts and hashes of passwords
  PRIMARY KEY (log_index, place)
) STRICT, WITHOUT ROWID;
CREATE INDEX admin_by_command ON admin (command);

-- An account that an administrator's command concerns, and that existed at that time.
CREATE TABLE admin_account_rows (
  position INTEGER NOT NULL,  -- the command's log index times 65,536, plus its place
  nth INTEGER NOT NULL,  -- the account's place in the command, from 0
  account_id INTEGER NOT NULL,  -- the account
  PRIMARY KEY (position, nth)
) STRICT, WITHOUT ROWID;
CREATE INDEX admin_of_account ON admin_account_rows (account_id, position);

-- The name that an ID in administrators' commands has from some command on.
CREATE TABLE admin_name_rows (
  field TEXT NOT NULL,  -- the kind of ID, such as user_id, or quantity_scale
  id INTEGER NOT NULL,  -- the ID
  log_index INTEGER NOT NULL,  -- the entry of the command that defined the name
  place INTEGER NOT NULL,  -- the command's place in that entry
  name TEXT NOT NULL,  -- the name, or an instrument's decimal places
  PRIMARY KEY (field, id, log_index, place)
) STRICT, WITHOUT ROWID;

-- A login.
CREATE TABLE logins (
  session_id INTEGER NOT NULL,  -- who
  conn_epoch INTEGER NOT NULL,  -- the session's connections, counted
  in_ns INTEGER NOT NULL,  -- when it began
  out_ns INTEGER,  -- when it ended; none: it lasts, or the next login took its place
  gateway_id TEXT NOT NULL,  -- by which gateway
  PRIMARY KEY (session_id, conn_epoch)
) STRICT, WITHOUT ROWID;

-- What the venue's processes said of themselves. The one table that the log does not make again.
CREATE TABLE process_log (
  process TEXT NOT NULL,  -- which one, such as n1
  file TEXT NOT NULL,  -- which of its files: a new one begins when the last is full
  ends_at INTEGER NOT NULL,  -- the line's end in that file, in bytes
  time_ns INTEGER NOT NULL,  -- when, by the machine's clock
  level TEXT NOT NULL,  -- info, warning or error; empty: the line is no record
  event TEXT NOT NULL,  -- what; text: the line is no record
  fields TEXT NOT NULL,  -- the rest of it as JSON
  PRIMARY KEY (process, file, ends_at)
) STRICT, WITHOUT ROWID;
CREATE INDEX process_log_by_time ON process_log (time_ns, process, ends_at);

-- What each table's rows add up to: `oms report check` finds one that was changed since.
CREATE TABLE sums (
  name TEXT PRIMARY KEY,  -- the table
  sum INTEGER NOT NULL  -- of each row's CRC-32, as oms/history/store.py reckons it
) STRICT, WITHOUT ROWID;
INSERT INTO sums SELECT name, 0 FROM sqlite_schema
  WHERE type = 'table' AND name NOT IN ('state_rows', 'sums');

-- An order from its entry to its end, replaces included; refused ones, too.
CREATE VIEW orders (
  first_seq,  -- the event that answered its entry: its number in all tables
  order_id,  -- the last one it had: some replaces give another; 0: it was refused
  trading_date,  -- of its entry
  account_id,  -- for whom it was entered
  instrument_id,  -- what it buys or sells
  session_id,  -- who entered it
  user_ref_num,  -- the session's own number for it, the last one it had
  client_order_id,  -- the client's name for it, the last one it had
  side,  -- BUY, SELL, SELL_SHORT or SELL_SHORT_EXEMPT
  ord_type,  -- LIMIT, MARKET, STOP and others
  time_in_force,  -- DAY, IOC, GTC and others
  price_e4,  -- its limit; none: it has no limit of its own
  ordered_e4,  -- quantity, and what the next three add up to
  filled_e4,  -- quantity that has traded
  canceled_e4,  -- quantity that was canceled, has expired or was refused
  open_e4,  -- quantity that may still trade
  busted_e4,  -- how much of what has traded was taken back
  value_e4,  -- money for what has traded, in the instrument's currency
  fee_e4,  -- what that cost; below zero: what the account was paid
  status,  -- NEW, PARTIALLY_FILLED, FILLED, CANCELED, EXPIRED, REJECTED or UNKNOWN
  reason,  -- why it was refused, or why something of it was canceled last
  entered_ns,  -- when the log had it
  changed_ns,  -- when something happened to it last
  fee_account_id,  -- the account that gets its fees; 0: it pays none
  public_id,  -- its number in market data; 0: that is order_id
  standing  -- what no other column tells, for programs: oms/history/standings.py
) AS
SELECT o.first_seq, o.order_id, d.trading_date, o.account_id, o.instrument_id, o.session_id,
  o.user_ref_num, o.client_order_id, k.side, k.ord_type, k.time_in_force, o.price_e4,
  o.filled_e4 + o.canceled_e4 + o.open_e4, o.filled_e4, o.canceled_e4, o.open_e4, o.busted_e4,
  o.value_e4, o.fee_e4, k.status, k.reason, e.time_ns, l.time_ns, o.fee_account_id, o.public_id,
  k.standing
FROM order_rows AS o JOIN kinds AS k USING (kind)
  JOIN days AS d ON d.day = o.day AND o.first_seq BETWEEN d.first_seq AND d.last_seq
  LEFT JOIN entries AS e ON e.event_seq = o.first_seq - o.place
  LEFT JOIN entries AS l ON l.event_seq = o.last_seq - o.last_place;

-- Something that happened to an order: its ticket, line by line.
CREATE VIEW order_events (
  first_seq,  -- the order
  event_seq,  -- the event's number in the log
  order_id,  -- the order's number at that moment
  log_index,  -- the entry; `oms log inspect --index` shows its commands
  time_ns,  -- when
  what,  -- ACCEPTED, REPLACED, EXECUTED, CANCELED and others
  reason,  -- why; empty where there is only one reason
  price_e4,  -- the order's limit, or the trade's price
  quantity_e4,  -- how much was ordered, traded, canceled or refused
  open_e4,  -- what the order has left to trade
  is_asked_for,  -- 1: by a request of its own session; 0: by somebody else
  explanation  -- of a refusal: a sentence with its figures; of an entry: stop price, shown part and other terms
) AS
SELECT o.first_seq, o.first_seq, o.order_id, e.log_index, e.time_ns, 'ACCEPTED', '',
  coalesce(o.price_e4, 0), o.filled_e4 + o.canceled_e4 + o.open_e4,
  o.filled_e4 + o.canceled_e4 + o.open_e4, 1, ''
FROM order_rows AS o JOIN kinds AS k USING (kind)
  LEFT JOIN entries AS e ON e.event_seq = o.first_seq - o.place
WHERE k.has_entry
UNION ALL SELECT o.first_seq, f.event_seq,
  coalesce((
    SELECT order_id FROM event_rows AS r WHERE r.first_seq = o.first_seq
      AND r.event_seq < f.event_seq AND what IN ('ACCEPTED', 'REPLACED', 'GAP')
    ORDER BY r.event_seq DESC LIMIT 1
  ), o.order_id),
  e.log_index, e.time_ns, 'EXECUTED', '', f.price_e4, f.quantity_e4, f.open_e4, k.is_asked_for, ''
FROM order_rows AS o JOIN fill_rows AS f ON f.first_seq = o.first_seq
    AND f.account_id = o.account_id AND f.event_seq BETWEEN o.first_seq AND o.last_seq
  JOIN kinds AS k ON k.kind = f.kind
  LEFT JOIN entries AS e ON e.event_seq = f.event_seq - f.place
UNION ALL SELECT o.first_seq, o.last_seq, o.order_id, e.log_index, e.time_ns, 'CANCELED', k.reason,
  coalesce(o.price_e4, 0), o.canceled_e4, 0, k.reason = 'USER', ''
FROM order_rows AS o JOIN kinds AS k USING (kind)
  LEFT JOIN entries AS e ON e.event_seq = o.last_seq - o.last_place
WHERE k.has_end
UNION ALL SELECT r.first_seq, r.event_seq, r.order_id, e.log_index, e.time_ns, r.what, r.reason,
  r.price_e4, r.quantity_e4, r.open_e4, r.is_asked_for, r.explanation
FROM event_rows AS r
  LEFT JOIN entries AS e ON e.event_seq = r.event_seq - r.place;

-- One side of a trade: a fill.
CREATE VIEW executions (
  event_seq,  -- the event's number in the log
  match_id,  -- the trade
  first_seq,  -- the order
  trading_date,  -- of the trade
  account_id,  -- whose side it is
  instrument_id,  -- what was traded
  side,  -- BUY, SELL, SELL_SHORT or SELL_SHORT_EXEMPT
  time_ns,  -- when
  price_e4,  -- for one
  quantity_e4,  -- how many
  value_e4,  -- price by quantity, in the instrument's currency
  fee_e4,  -- what it cost the account; below zero: what the account was paid
  fee_account_id,  -- the account that got the fee; 0: there is none
  liquidity,  -- ADDED, REMOVED, HIDDEN, or the call: OPENING, CLOSING, HALT
  busted_seq  -- the event that took it back; none: it stands
) AS
SELECT f.event_seq, f.match_id, f.first_seq, d.trading_date, f.account_id, f.instrument_id, k.side,
  e.time_ns, f.price_e4, f.quantity_e4, f.value_e4, f.fee_e4, f.fee_account_id, k.liquidity,
  f.busted_seq
FROM fill_rows AS f JOIN kinds AS k USING (kind)
  JOIN days AS d ON d.day = f.day AND f.event_seq BETWEEN d.first_seq AND d.last_seq
  LEFT JOIN entries AS e ON e.event_seq = f.event_seq - f.place;

-- A trade, with both sides.
CREATE VIEW trades (
  match_id,  -- its number in all tables
  event_seq,  -- of its second fill
  trading_date,  -- the day
  instrument_id,  -- what was traded
  time_ns,  -- when
  price_e4,  -- for one
  quantity_e4,  -- how many
  value_e4,  -- price by quantity, in the instrument's currency
  buyer_id,  -- the account that has bought
  seller_id,  -- the account that has sold
  buy_first_seq,  -- the order that has bought
  sell_first_seq,  -- the order that has sold
  busted_seq  -- the event that took it back; none: it stands
) AS
SELECT t.match_id, t.event_seq, d.trading_date, t.instrument_id, e.time_ns, t.price_e4,
  t.quantity_e4, t.value_e4,
  iif(k.side = 'BUY', t.account_id, f.account_id), iif(k.side = 'BUY', f.account_id, t.account_id),
  iif(k.side = 'BUY', t.first_seq, f.first_seq), iif(k.side = 'BUY', f.first_seq, t.first_seq),
  max(t.busted_seq, f.busted_seq)
FROM fill_rows AS t JOIN kinds AS k USING (kind)
  JOIN fill_rows AS f ON f.event_seq = t.event_seq - t.pair
  JOIN days AS d ON d.day = t.day AND t.event_seq BETWEEN d.first_seq AND d.last_seq
  LEFT JOIN entries AS e ON e.event_seq = t.event_seq - t.place
WHERE t.pair > 0;

-- Every movement of money or shares.
CREATE VIEW movements (
  log_index,  -- the entry
  line,  -- which movement of that entry
  trading_date,  -- the day; 0: it will be that of the next one
  time_ns,  -- when
  account_id,  -- whose
  currency_id,  -- which money; 0: it is shares
  instrument_id,  -- which shares; 0: it is money
  amount_e4,  -- below zero: the account has paid or given
  balance_e4,  -- what it had behind it
  what,  -- TRADE, FEE, DEPOSIT, WITHDRAWAL, TRANSFER, BUST, SPLIT, DIVIDEND, DELISTING or GAP
  match_id,  -- the trade; 0: it is of none
  posting_key  -- the key that the administrator gave the command
) AS
SELECT m.log_index, m.line, d.trading_date, m.time_ns, m.account_id, m.currency_id, m.instrument_id,
  m.amount_e4, m.balance_e4, m.what, m.match_id, m.posting_key
FROM move_rows AS m JOIN days AS d USING (day)
UNION ALL SELECT e.log_index, f.line, d.trading_date, e.time_ns, f.account_id, f.currency_id, 0,
  iif(k.side = 'BUY', -f.value_e4, f.value_e4), f.cash_e4, 'TRADE', f.match_id, ''
FROM fill_rows AS f JOIN kinds AS k USING (kind)
  JOIN days AS d ON d.day = f.day AND f.event_seq BETWEEN d.first_seq AND d.last_seq
  LEFT JOIN entries AS e ON e.event_seq = f.event_seq - f.place
UNION ALL SELECT e.log_index, f.line + 1, d.trading_date, e.time_ns, f.account_id, 0,
  f.instrument_id, iif(k.side = 'BUY', f.quantity_e4, -f.quantity_e4), f.shares_e4, 'TRADE',
  f.match_id, ''
FROM fill_rows AS f JOIN kinds AS k USING (kind)
  JOIN days AS d ON d.day = f.day AND f.event_seq BETWEEN d.first_seq AND d.last_seq
  LEFT JOIN entries AS e ON e.event_seq = f.event_seq - f.place
UNION ALL SELECT e.log_index, f.line + 2, d.trading_date, e.time_ns, f.account_id, f.currency_id, 0,
  -f.fee_e4, f.cash_e4 - f.fee_e4, 'FEE', f.match_id, ''
FROM fill_rows AS f JOIN kinds AS k USING (kind)
  JOIN days AS d ON d.day = f.day AND f.event_seq BETWEEN d.first_seq AND d.last_seq
  LEFT JOIN entries AS e ON e.event_seq = f.event_seq - f.place
WHERE f.fee_e4 <> 0 AND f.fee_account_id > 0
UNION ALL SELECT e.log_index, f.line + 3, d.trading_date, e.time_ns, f.fee_account_id,
  f.currency_id, 0, f.fee_e4, f.payee_e4, 'FEE', f.match_id, ''
FROM fill_rows AS f JOIN kinds AS k USING (kind)
  JOIN days AS d ON d.day = f.day AND f.event_seq BETWEEN d.first_seq AND d.last_seq
  LEFT JOIN entries AS e ON e.event_seq = f.event_seq - f.place
WHERE f.fee_e4 <> 0 AND f.fee_account_id > 0;

-- A movement of money on one account.
CREATE VIEW cash_moves (
  log_index,  -- the entry that moved it
  line,  -- which movement of that entry, of money and shares together
  trading_date,  -- the day; 0: it will be that of the next one
  time_ns,  -- when
  account_id,  -- whose
  currency_id,  -- which money
  amount_e4,  -- below zero: the account has paid
  balance_e4,  -- what it had behind it
  what,  -- TRADE, FEE, DEPOSIT, WITHDRAWAL, TRANSFER, BUST, SPLIT, DIVIDEND, DELISTING or GAP
  match_id,  -- the trade; 0: it is of none
  posting_key  -- the key that the administrator gave the command
) AS
SELECT log_index, line, trading_date, time_ns, account_id, currency_id, amount_e4, balance_e4, what, match_id,
  posting_key
FROM movements WHERE currency_id > 0;

-- A movement of shares on one account.
CREATE VIEW share_moves (
  log_index,  -- the entry that moved them
  line,  -- which movement of that entry, of money and shares together
  trading_date,  -- the day; 0: it will be that of the next one
  time_ns,  -- when
  account_id,  -- whose
  instrument_id,  -- which shares
  amount_e4,  -- below zero: the account has given
  balance_e4,  -- what it had behind it
  what,  -- TRADE, DEPOSIT, WITHDRAWAL, TRANSFER, BUST, SPLIT, DIVIDEND, DELISTING or GAP
  match_id,  -- the trade; 0: it is of none
  posting_key  -- the key that the administrator gave the command
) AS
SELECT log_index, line, trading_date, time_ns, account_id, instrument_id, amount_e4, balance_e4, what, match_id,
  posting_key
FROM movements WHERE instrument_id > 0;

-- An instrument comes into another phase.
CREATE VIEW phases (
  event_seq,  -- the event's number in the log
  trading_date,  -- the day
  instrument_id,  -- which one
  time_ns,  -- when
  phase  -- PRE_OPEN, OPENING_AUCTION, CONTINUOUS, HALTED, CLOSED and others
) AS
SELECT p.event_seq, d.trading_date, p.instrument_id, p.time_ns, p.phase
FROM phase_rows AS p JOIN days AS d ON p.event_seq BETWEEN d.first_seq AND d.last_seq;

-- What an account has of an instrument, by trading days.
CREATE VIEW positions (
  trading_date,  -- a day that is over; 0: now
  account_id,  -- whose
  instrument_id,  -- which shares
  opening_e4,  -- shares as the day began
  quantity_e4,  -- shares as the day ended; below zero: sold short
  cost_e4,  -- what these shares have cost
  realised_e4,  -- profit of what was sold, since the account began
  unrealised_e4  -- profit if all were sold at the reference price
) AS
SELECT trading_date, account_id, instrument_id, opening_e4, quantity_e4, cost_e4, realised_e4,
  CAST(coalesce((
    -- The profit is quantity * price - cost, but that product can exceed 64 bits. The two terms of
    -- `profit` have the same sign instead, so SQLite makes it REAL only if the result is too large.
    SELECT CASE
      WHEN price = 0 THEN 0
      WHEN typeof(profit) = 'real' THEN sign(profit) * 9223372036854775807
      ELSE max(profit, -9223372036854775807) END
    FROM (
      SELECT price, (units - sign(units)) * price + (sign(units) * price - cost_e4 % price) AS profit
      FROM (
        SELECT value_e4 AS price, quantity_e4 / unit_e4 - cost_e4 / value_e4 AS units
        FROM mark_rows AS m WHERE trading_date = 0 AND m.instrument_id = p.instrument_id
      )
    )
  ), unrealised_e4) AS INTEGER)
FROM position_rows AS p;

-- balances and positions as one.
CREATE VIEW holdings (
  trading_date,  -- a day that is over; 0: now
  account_id,  -- whose
  currency_id,  -- which money; 0: it is shares
  instrument_id,  -- which shares; 0: it is money
  opening_e4,  -- as the day began
  closing_e4  -- as the day ended
) AS
SELECT trading_date, account_id, currency_id, 0, opening_e4, cash_e4 FROM balances
UNION ALL SELECT trading_date, account_id, 0, instrument_id, opening_e4, quantity_e4 FROM positions;

-- Open, high, low and close of a second, a minute or a trading day in which something traded.
CREATE VIEW bars (
  length,  -- second, minute or day
  instrument_id,  -- which one
  symbol,  -- its name
  start_ns,  -- when it begins; of a day: its trading date
  trading_date,  -- the day
  open_e4,  -- the first price
  high_e4,  -- the highest
  low_e4,  -- the lowest
  close_e4,  -- the last
  volume_e4,  -- how many were traded
  value_e4,  -- for how much money, in the instrument's currency
  trades  -- how many trades that were; what was taken back is in no column
) AS
WITH last_fills AS NOT MATERIALIZED (  -- of each trade
  SELECT t.*, d.trading_date, e.time_ns FROM fill_rows AS t
    JOIN days AS d ON d.day = t.day AND t.event_seq BETWEEN d.first_seq AND d.last_seq
    LEFT JOIN entries AS e ON e.event_seq = t.event_seq - t.place
  WHERE t.pair > 0 AND t.busted_seq IS NULL
)
SELECT b.length, b.instrument_id, i.symbol, b.start_ns, b.trading_date, f.price_e4, b.high, b.low,
  l.price_e4, b.volume, b.value, b.trades
FROM (
  SELECT length, instrument_id, start_ns, trading_date, min(event_seq) AS first,
    max(event_seq) AS last, max(price_e4) AS high, min(price_e4) AS low,
    sum(quantity_e4) AS volume, sum(value_e4) AS value, count(*) AS trades
  FROM (
    SELECT 'second' AS length, time_ns - time_ns % 1000000000 AS start_ns, trading_date,
      instrument_id, event_seq, price_e4, quantity_e4, value_e4 FROM last_fills
    UNION ALL SELECT 'minute', time_ns - time_ns % 60000000000, trading_date,
      instrument_id, event_seq, price_e4, quantity_e4, value_e4 FROM last_fills
    UNION ALL SELECT 'day', trading_date, trading_date,
      instrument_id, event_seq, price_e4, quantity_e4, value_e4 FROM last_fills
  )
  GROUP BY length, instrument_id, trading_date, start_ns
) AS b JOIN instruments AS i USING (instrument_id)
  JOIN fill_rows AS f ON f.event_seq = b.first JOIN fill_rows AS l ON l.event_seq = b.last;

-- How SQLite is to look for rows: a year's, without counting them.
ANALYZE sqlite_schema;
INSERT INTO sqlite_stat1 VALUES
  ('days', NULL, '10'), ('accounts', NULL, '100'), ('instruments', NULL, '100'),
  ('sessions', NULL, '100'), ('currencies', NULL, '3'), ('kinds', NULL, '1000'),
  ('entries', NULL, '10000000'), ('balances', 'balances', '25000 100 1 1'),
  ('position_rows', 'position_rows', '25000 100 10 1'),
  ('order_rows', 'orders_of_account', '10000000 100000 400 noskipscan'),
  ('order_rows', 'order_numbers', '10000000 1'),
  ('fill_rows', 'fills_of_account', '10000000 100000 400 noskipscan'),
  ('fill_rows', 'fills_of_match', '10000000 2 1'),
  ('fill_rows', 'fees_of_account', '10000000 1000'),
  ('order_rows', 'orders_of_instrument', '10000000 10000 1000 100 noskipscan'),
  ('fill_rows', 'fills_of_instrument', '10000000 10000 1000 100 2 noskipscan'),
  ('event_rows', 'event_rows', '1000000 2 1'), ('event_rows', 'later_order_numbers', '100000 1'),
  ('move_rows', 'move_rows', '1000 1 1'), ('move_rows', 'moves_of_account', '1000 10');
