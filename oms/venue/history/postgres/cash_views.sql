-- The views of cash movements, which are created after schema.sql and replaced after a migration.
-- A replaced view keeps its grants and the users' own views, but can only gain columns at its end.

-- corrections.py computes the same amounts.
CREATE OR REPLACE VIEW quorate.cash_movements AS
SELECT * FROM quorate.cash_rows
UNION ALL SELECT log_index, line, trading_date, time_ns, time, account, currency, 'TRADE',
  CASE side WHEN 'BUY' THEN -value ELSE value END, balance, match_id, '', NULL, NULL, NULL, NULL
FROM quorate.fill_rows
UNION ALL SELECT log_index, line + 2, trading_date, time_ns, time, account, currency, 'FEE',
  -fee, balance - fee, match_id, '', NULL, NULL, NULL, NULL
FROM quorate.fill_rows WHERE fee_account IS NOT NULL
UNION ALL SELECT log_index, line + 3, trading_date, time_ns, time, fee_account, currency, 'FEE',
  fee, fee_account_balance, match_id, '', NULL, NULL, NULL, NULL
FROM quorate.fill_rows WHERE fee_account IS NOT NULL;

-- Like `lost_fills`, this view omits the rows that a second restore has brought back.
CREATE OR REPLACE VIEW quorate.lost_cash_movements AS
SELECT * FROM quorate.lost_cash_rows AS l WHERE NOT EXISTS (
  SELECT FROM quorate.cash_rows AS c
  WHERE (c.log_index, c.line, c.time_ns) = (l.log_index, l.line, l.time_ns)
);
