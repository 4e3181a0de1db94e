SELECT current_setting('transaction_read_only')::boolean AS is_read_only,
    current_setting('synchronous_standby_names') <> '' AS is_synchronous
